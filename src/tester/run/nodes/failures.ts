/** Why a node did not start or failed, in words that say what to do about it. */

import {
  accessSync,
  appendFileSync,
  closeSync,
  constants,
  existsSync,
  fstatSync,
  lstatSync,
  openSync,
  readSync,
  realpathSync,
  statSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { codeOf, messageOf } from "../../../node/errors.ts";
import { quoted, shown } from "../../history/text.ts";

/** Longer than the first line of any script: systems read 127 to 255 bytes of it. */
const HEAD_BYTES = 256;

const PAGE_BYTES = 4096;

/** Why nodes cannot be processes on this platform; undefined where they can. */
export function whyNoProcesses(platform: NodeJS.Platform): string | undefined {
  if (platform !== "win32") return undefined;
  return (
    "cannot run nodes as processes on Windows (eddy needs process groups, SIGSTOP and a shell); " +
    "use WSL or --virtual"
  );
}

/** Why `path` cannot be the executable of a node; undefined if it can be. */
export function whyNotExecutable(path: string): string | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return `${path} does not exist${hintOfPath(path)}`;
  if (stats.isDirectory()) return `${path} is a directory, not an executable file`;
  const [, program] = PROGRAMS.find(([name]) => name.test(path)) ?? [];
  if (program !== undefined && isWithoutInterpreter(path)) {
    return (
      `${path} has no #! line, so neither eddy nor Maelstrom can run it directly. Save this wrapper ` +
      `script, make it executable with chmod +x, and pass it to --bin:\n${wrapperOf(`${program} ${quoted(path)}`)}`
    );
  }
  try {
    accessSync(path, constants.X_OK);
  } catch {
    if ((stats.mode & 0o111) === 0) return `${path} is not executable; try: chmod +x '${path}'`;
    return `${path} cannot be executed: its file system is mounted noexec, or it belongs to another user; copy it elsewhere`;
  }
  if (firstLine(path).endsWith("\r")) {
    return `${path} has Windows line endings, which break its #! line; try: sed -i 's/\\r$//' '${path}'`;
  }
  return whatHidesInterpreter(path);
}

/** What runs a script that does not say it itself, by the end of its name. */
const PROGRAMS: readonly (readonly [name: RegExp, program: string])[] = [
  [/\.[cm]?tsx?$/u, "bun"],
  [/\.[cm]?jsx?$/u, "node"],
  [/\.py$/u, "python3"],
  [/\.rb$/u, "ruby"],
];

function wrapperOf(command: string): string {
  return `    #!/bin/sh\n    exec ${command} "$@"`;
}

/**
 * Maelstrom runs what a link leads to. So it does not see a virtual environment, nor which of its
 * programs one that has several names should be. Undefined if there is no difference.
 */
export function whatLinkHides(path: string): string | undefined {
  if (!lstatSync(path).isSymbolicLink()) return undefined;
  const target = realpathSync(path);
  const isOfEnvironment = existsSync(join(dirname(path), "../pyvenv.cfg"));
  if (basename(target) === basename(path) && !isOfEnvironment) return undefined;
  return (
    `${path} is a symlink, and Maelstrom would run its target ${target} instead` +
    `${isOfEnvironment ? ", without the virtual environment's packages" : ""}. With Maelstrom, pass ` +
    `this wrapper script to --bin:\n${wrapperOf(quoted(path))}`
  );
}

/** What is run for this command: a text without `#!` is one for the shell, as in Maelstrom. */
export function withShell(command: readonly [string, ...string[]]): string[] {
  return isWithoutInterpreter(command[0]) ? ["/bin/sh", ...command] : [...command];
}

function isWithoutInterpreter(path: string): boolean {
  const head = headOf(path);
  return head !== "" && !head.includes("\0") && !/^[^\n]{0,3}\s*#!/u.test(head);
}

/** What the error of the system means that came when `path` was run. */
export function explainStartError(path: string, error: unknown): string {
  const code = codeOf(error);
  if (code === "ENOEXEC") {
    return `${path} is not a valid executable for this platform (${process.platform} ${process.arch})`;
  }
  if (code === "ENOENT") return whatIsMissing(path);
  return explainLimit(error) ?? `${path} cannot be executed: ${messageOf(error)}`;
}

/** What to do where the system gives no more files or processes; undefined for any other error. */
export function explainLimit(error: unknown): string | undefined {
  const problem = LIMITS[`${codeOf(error)}`];
  return problem && `too many ${problem} 65536, or a lower --node-count`;
}

const LIMITS: Readonly<Record<string, string>> = {
  EMFILE: "open files; try: ulimit -n",
  EAGAIN: "processes; try: ulimit -u",
};

/**
 * Why a node never started that wrote nothing and ended with this exit code: env found no interpreter.
 * Undefined for any other end. A script, too, may end with the 127 of env and shells for its own reasons.
 */
export function explainExitCode(path: string, exitCode: number | null): string | undefined {
  if (exitCode !== 0 && isWithoutInterpreter(path)) {
    return (
      `${path} has no #! line, so it was run by /bin/sh, as in Maelstrom. If it is not a shell script, ` +
      "add a first line such as #!/usr/bin/env python3"
    );
  }
  const script = firstLine(path);
  const [, interpreter] = FOUND_BY_ENV.exec(script) ?? [];
  if (exitCode !== 127 || interpreter === undefined) return undefined;
  if (Bun.which(interpreter) !== null) return undefined;
  return `${path} starts with ${script}, but ${interpreter} is not on the PATH`;
}

/** With other options or with variables env may look elsewhere. */
const FOUND_BY_ENV = /^#!\s*\S*\/env\s+(?:-S\s*)?([^\s=-][^\s=]*)(?:\s|$)/u;

/** Which file the system did not find when it was asked to run `path`, a script or a program. */
function whatIsMissing(path: string): string {
  const script = firstLine(path);
  if (script !== "") {
    const [interpreter = ""] = script.slice("#!".length).trim().split(/\s+/u);
    if (existsSync(interpreter)) return whatIsMissing(interpreter);
    return `${path} names an interpreter that does not exist: ${script}`;
  }
  // An ELF file names its loader near its beginning (PT_INTERP, elf(5)), before any other path.
  const loader = /\/[!-~]{3,}(?=\0)/u.exec(headOf(path, PAGE_BYTES))?.[0] ?? "";
  return `${path} needs a dynamic loader that does not exist: ${loader}. It was built for another system; rebuild it on this one or link it statically`;
}

/** Editors put a byte order mark before a text. Where the file is in UTF-16, `#!` has zeros around it. */
function whatHidesInterpreter(path: string): string | undefined {
  const [, mark, space] =
    /^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)?([\s\0]*)#\0?!/.exec(headOf(path)) ?? [];
  if (mark !== undefined) {
    return `${path} starts with a byte order mark, which hides its #! line; save it as UTF-8 without a BOM`;
  }
  if (space === undefined || space === "") return undefined;
  return `${path} has whitespace before its #! line; remove it so that the file starts with #!`;
}

/** A bare name is a file in the working directory, as in Maelstrom; shells mean the PATH by it. */
function hintOfPath(path: string): string {
  const found = Bun.which(basename(path));
  return found === null ? "" : `; did you mean ${found}?`;
}

/** The first line of a script; empty if it is none. */
function firstLine(path: string): string {
  const head = headOf(path);
  return head.startsWith("#!") ? (head.split("\n")[0] ?? "") : "";
}

/** The beginning of a file, a character a byte; empty if it may be executed but not read. */
function headOf(path: string, byteCount = HEAD_BYTES): string {
  const bytes = Buffer.alloc(byteCount);
  try {
    const file = openSync(path, "r");
    const length = readSync(file, bytes);
    closeSync(file);
    return bytes.toString("latin1", 0, length);
  } catch {
    return "";
  }
}

/** Maelstrom shows this many, too. */
export const LAST_LINES = 32;

const LAST_LOG_BYTES = 8192;

/** The last lines of a node's log, with its path; empty if there are none. */
export function describeLog(path: string): string {
  const file = openSync(path, "r");
  const { size } = fstatSync(file);
  const bytes = Buffer.alloc(Math.min(size, LAST_LOG_BYTES));
  readSync(file, bytes, 0, bytes.length, size - bytes.length);
  closeSync(file);
  const lines = bytes.toString().split("\n");
  const last = lines.filter((line) => line !== "").slice(-LAST_LINES);
  return last.length === 0 ? "" : shown(`Last lines of stderr (${path}):`, last);
}

/** In a faithful test a node may go on for as long as it likes. */
const CHARACTERS_AT_MOST = 1024 * 1024;

/** Enough to see whose output it is. */
const LINES_SHOWN = 8;

/**
 * What a node writes from its mistake on, which nobody hears: it is kept in a file, and its beginning is
 * shown. A logger may begin with an empty line, which is the mistake, and only then say what it is.
 */
export function makeUnheard(path: string): { keep(line: string): void; describe(): string } {
  const lines: string[] = [];
  let characterCount = 0;
  return {
    keep(line) {
      const kept = `${line}\n`.slice(0, CHARACTERS_AT_MOST - characterCount);
      if (kept !== "") appendFileSync(path, kept);
      characterCount += kept.length;
      if (lines.length <= LINES_SHOWN) lines.push(line);
    },
    /** The first lines that followed the mistake, for people; empty if none did. */
    describe() {
      const followed = lines.slice(1).filter((line) => line !== "");
      return followed.length === 0 ? "" : shown(`Output after that line (${path}):`, followed);
    },
  };
}
