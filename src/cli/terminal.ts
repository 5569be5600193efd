/** Terminal output. Results go to stdout and diagnostics to stderr. */

import { writeSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { styleText } from "node:util";
import { getErrorCode } from "../node/errors.ts";
import { makeOutput } from "../node/stdio/output.ts";
import { printable } from "../harness/history/text.ts";
import { ExitCode } from "./exit.ts";
import { type Paint } from "./text.ts";
import { isatty } from "./tty.ts";

export interface Stream {
  readonly isTerminal: boolean;
  /**
   * Prints the text and a newline. The text may contain untrusted names and values, and a control
   * sequence in one of those could clear a terminal or change its title. On a terminal, every
   * control sequence except eddy's own colour codes is therefore escaped. Pipes and files get the
   * text unchanged.
   */
  print(this: void, text: string): void;
  /** Colours text on a terminal, unless NO_COLOR is set (https://no-color.org). */
  readonly paint: Paint;
}

function openStream(fd: number, onClosed: (error?: Error) => void): Stream {
  const stream = makeOutput(fd, onClosed);
  const isTerminal = isatty(fd);
  const isPlain = !isTerminal || isDumb() || (process.env["NO_COLOR"] ?? "") !== "";
  return {
    isTerminal,
    print(text) {
      stream.write(isTerminal ? escapeExceptColours(text) : text);
      stream.flush();
    },
    // Turn off styleText's own check for colour support. That check looks only at stdout, but this
    // stream may be stderr.
    paint: (tone, text) =>
      isPlain ? text : styleText(COLOURS[tone], text, { validateStream: false }),
  };
}

const COLOURS = { success: "green", failure: "red", warning: "yellow" } as const;

const ESC = "\u001b";
const COLOUR_CODE = new RegExp(`(${ESC}\\[3[1239]m)`, "u");

function escapeExceptColours(text: string): string {
  // The capture group puts the colour codes at the odd indexes.
  const parts = text.split(COLOUR_CODE);
  return parts.map((part, index) => (index % 2 === 0 ? printable(part) : part)).join("");
}

/** Dumb terminals, such as those embedded in editors, cannot redraw a line. */
function isDumb(): boolean {
  return process.env["TERM"] === "dumb";
}

export const stderr: Stream = openStream(2, () => {});
export const printErr: Stream["print"] = stderr.print;

/**
 * A closed pipe, as in `eddy test | head`, is ignored so that the exit code still reflects the
 * verdict. Any other write error, such as a full disk, loses the result, so the command then fails.
 */
export const stdout: Stream = openStream(1, (error) => {
  // `error` is undefined if the reader closed the pipe.
  if (error === undefined) return;
  printErr(`eddy: cannot write to stdout: ${error.message}`);
  process.exit(ExitCode.failed);
});
export const printOut: Stream["print"] = stdout.print;

/** True if stderr can show a status line. If it cannot, `redraw` does nothing. */
export function canRedraw(): boolean {
  return stderr.isTerminal && !isDumb();
}

/** Replaces the status line on stderr. An empty string clears it. */
export function redraw(text: string): void {
  if (!canRedraw()) return;
  // Truncate the text so that it does not wrap. The next redraw erases only the cursor's row.
  const { columns = 80 } = process.stderr;
  try {
    writeSync(2, `\r\u001b[K${text.slice(0, columns - 1)}`);
  } catch {
    // Best effort: the next redraw replaces the line anyway.
  }
}

/**
 * Returns the command that opens a file or URL in the browser. On Windows the command does not go
 * through `cmd`, which would execute whatever follows an & in a URL that someone else supplied.
 *
 * On Windows, a path is also converted to a URL, so that rundll32 receives it without quotes. An
 * argument is quoted if it contains spaces, and a URL never does.
 */
export function openCommand(target: string | URL, platform: string): string[] {
  if (platform !== "win32") return [platform === "darwin" ? "open" : "xdg-open", `${target}`];
  const url = target instanceof URL ? target : pathToFileURL(target);
  return ["rundll32", "url.dll,FileProtocolHandler", url.href];
}

/**
 * Opens a file or URL in the browser. Failure prints a warning and does not affect the exit code.
 */
export function openInBrowser(target: string | URL): void {
  const command = openCommand(target, process.platform);
  try {
    // In its own process group, the browser is out of reach of Ctrl+C.
    Bun.spawn(command, { stdio: ["ignore", "ignore", "ignore"], detached: true }).unref();
  } catch (error) {
    const reason = getErrorCode(error) === "ENOENT" ? `${command[0]} is not installed` : error;
    printErr(`Cannot open ${target}: ${reason}`);
  }
}
