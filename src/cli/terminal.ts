/** Where a command writes: results on standard output, everything else on standard error. */

import { writeSync } from "node:fs";
import { isatty } from "node:tty";
import { pathToFileURL } from "node:url";
import { styleText } from "node:util";
import { codeOf } from "../node/errors.ts";
import { makeOutput } from "../node/stdio/output.ts";
import { printable } from "../tester/tester.ts";
import { ExitCode } from "./exit.ts";
import { type Paint } from "./text.ts";

/** Standard output or standard error. */
export interface Stream {
  readonly isTerminal: boolean;
  /**
   * Prints a line, or several. Names and texts of others could clear a terminal, or call it by another
   * name: there all is escaped but colours. Programs get it whole.
   */
  print(this: void, text: string): void;
  /** Adds colours for a terminal, unless somebody asked for none (https://no-color.org). */
  readonly paint: Paint;
}

function openStream(fd: number, onClosed: (error?: Error) => void): Stream {
  const stream = makeOutput(fd, onClosed);
  const isTerminal = isatty(fd);
  const isPlain = !isTerminal || isDumb() || (process.env["NO_COLOR"] ?? "") !== "";
  return {
    isTerminal,
    print(text) {
      stream.write(isTerminal ? printable(text).replaceAll(ESCAPED_COLOUR, "\u001b") : text);
      stream.flush();
    },
    // Node's own check would look at its standard output only.
    paint: (tone, text) =>
      isPlain ? text : styleText(COLOURS[tone], text, { validateStream: false }),
  };
}

const COLOURS = { success: "green", failure: "red", warning: "yellow" } as const;

/** What begins and ends them, as `printable` shows it. */
const ESCAPED_COLOUR = /\\u001b(?=\[3[1239]m)/gu;

/** Whether the terminal cannot draw over a line, as in editors. */
function isDumb(): boolean {
  return process.env["TERM"] === "dumb";
}

/** For the person who watches. */
export const stderr: Stream = openStream(2, () => {});
export const printErr: Stream["print"] = stderr.print;

/**
 * For results. A reader that stops, as in `eddy test | head`, misses something, but the exit code stays
 * true. A result that cannot be written, as on a full disk, is lost, so the command has failed.
 */
export const stdout: Stream = openStream(1, (error) => {
  if (error === undefined) return;
  printErr(`eddy: cannot write to stdout: ${error.message}`);
  process.exit(ExitCode.failed);
});
export const printOut: Stream["print"] = stdout.print;

/** Whether `redraw` has something to draw on; without it does nothing. */
export function canRedraw(): boolean {
  return stderr.isTerminal && !isDumb();
}

/** Writes in place of what stands on the terminal's last line; the empty text clears it. */
export function redraw(text: string): void {
  if (!canRedraw()) return;
  // A line that the terminal breaks cannot be drawn over.
  const { columns = 80 } = process.stderr;
  try {
    writeSync(2, `\r\u001b[K${text.slice(0, columns - 1)}`);
  } catch {
    // The next drawing will do.
  }
}

/**
 * What opens a file or an address in the browser. No shell does: `cmd` would run what follows an & in
 * somebody's link. An address has no spaces, so Windows hands it on without quotes.
 */
export function openCommand(target: string | URL, platform: string): string[] {
  if (platform !== "win32") return [platform === "darwin" ? "open" : "xdg-open", `${target}`];
  const url = target instanceof URL ? target : pathToFileURL(target);
  return ["rundll32", "url.dll,FileProtocolHandler", url.href];
}

/** Opens a page in the person's browser. Where that cannot be done it says so, and nothing fails. */
export function openInBrowser(target: string | URL): void {
  const command = openCommand(target, process.platform);
  try {
    Bun.spawn(command, { stdio: ["ignore", "ignore", "ignore"] }).unref();
  } catch (error) {
    const reason = codeOf(error) === "ENOENT" ? `${command[0]} is not installed` : error;
    printErr(`Cannot open ${target}: ${reason}`);
  }
}
