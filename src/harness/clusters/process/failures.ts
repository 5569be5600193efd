/** Diagnoses why a node process cannot start or has exited, and suggests a fix. */

import {
  accessSync,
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
import { getErrorCode, getErrorMessage } from "../../../node/errors.ts";
import { shellQuote } from "../../history/text.ts";
import { excerptLog } from "../log-excerpt.ts";

/**
 * The number of bytes to read from the start of a file. This is enough for the #! line, because
 * kernels ignore anything beyond the first 127 to 255 bytes of that line.
 */
const HEAD_BYTES = 256;

const PAGE_BYTES = 4096;

/** Returns an error message if this platform cannot run nodes as processes. */
export function checkPlatform(platform: NodeJS.Platform): string | undefined {
  if (platform !== "win32") return undefined;
  return (
    "cannot run nodes as processes on Windows (eddy needs process groups, SIGSTOP and a shell); " +
    "use WSL or --virtual"
  );
}

/** Returns an error message if `path` cannot be run as a node. */
export function checkExecutable(path: string): string | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return `${path} does not exist${pathHint(path)}`;
  if (stats.isDirectory()) return `${path} is a directory, not an executable file`;
  const [, interpreter] = INTERPRETERS.find(([extension]) => extension.test(path)) ?? [];
  if (interpreter !== undefined && lacksShebang(path)) {
    return (
      `${path} has no #! line, so neither eddy nor Maelstrom can run it directly. Save this wrapper ` +
      `script, make it executable with chmod +x, and pass it to --bin:\n${wrapperScript(`${interpreter} ${shellQuote(path)}`)}`
    );
  }
  try {
    accessSync(path, constants.X_OK);
  } catch {
    if ((stats.mode & 0o111) === 0) return `${path} is not executable; try: chmod +x '${path}'`;
    return `${path} cannot be executed: its file system is mounted noexec, or it belongs to another user; copy it elsewhere`;
  }
  if (readShebang(path).endsWith("\r")) {
    return `${path} has Windows line endings, which break its #! line; try: perl -pi -e 's/\\r$//' '${path}'`;
  }
  return explainHiddenShebang(path);
}

/** Maps a file extension to the interpreter to suggest for a script that has no #! line. */
const INTERPRETERS: readonly (readonly [extension: RegExp, interpreter: string])[] = [
  [/\.[cm]?tsx?$/u, "bun"],
  [/\.[cm]?jsx?$/u, "node"],
  [/\.py$/u, "python3"],
  [/\.rb$/u, "ruby"],
];

function wrapperScript(command: string): string {
  return `    #!/bin/sh\n    exec ${command} "$@"`;
}

/**
 * Returns a warning if `path` is a symlink that would behave differently under Maelstrom. Maelstrom
 * resolves the symlink and runs the target. Running the target bypasses a Python virtual
 * environment, and changes the name that a multi-call binary sees in argv[0].
 */
export function checkSymlink(path: string): string | undefined {
  if (!lstatSync(path).isSymbolicLink()) return undefined;
  const target = realpathSync(path);
  const isInVirtualEnv = existsSync(join(dirname(path), "../pyvenv.cfg"));
  if (basename(target) === basename(path) && !isInVirtualEnv) return undefined;
  return (
    `${path} is a symlink, and Maelstrom would run its target ${target} instead` +
    `${isInVirtualEnv ? ", without the virtual environment's packages" : ""}. With Maelstrom, pass ` +
    `this wrapper script to --bin:\n${wrapperScript(shellQuote(path))}`
  );
}

/**
 * Returns the argv to spawn. As in Maelstrom, a text file without a #! line is run by the shell.
 */
export function withShell(command: readonly [string, ...string[]]): string[] {
  return lacksShebang(command[0]) ? ["/bin/sh", ...command] : [...command];
}

/**
 * True for a text file that has no #! line. A #! line still counts as present if a byte order mark
 * or whitespace precedes it.
 */
function lacksShebang(path: string): boolean {
  const head = readHead(path);
  return head !== "" && !head.includes("\0") && !/^[^\n]{0,3}\s*#!/u.test(head);
}

/**
 * Returns the words that make a node's command compile code before the node starts, such as
 * "go run". Searches the arguments and, if the executable is a shell script, that script.
 */
export function findCompiler([path, ...args]: readonly [string, ...string[]]): string | undefined {
  const isShellScript = lacksShebang(path) || /\b(?:ba|da|z)?sh\b/u.test(readShebang(path));
  const script = isShellScript ? readHead(path, PAGE_BYTES).replaceAll(/^\s*#.*/gmu, "") : "";
  return COMPILER.exec(`${[path, ...args].join(" ")}\n${script}`)?.[0].replaceAll(/\s+/gu, " ");
}

const COMPILING_COMMANDS = [
  String.raw`(?:go|cargo(?: +\+\S+)?|dotnet|zig|swift|stack|cabal|crystal|gleam) +(?:run|build)`,
  "dune +exec|mix +run|lein +run|nim +[cr]",
  String.raw`mvnw?|gradlew?|sbt|javac|kotlinc|rustc|ghc|gcc|g\+\+|clang(?:\+\+)?|tsc`,
];

/** Matches a compiling command as a whole word, which may end a path: `./gradlew`. */
const COMPILER = new RegExp(
  String.raw`(?<=^|[\s/;&|(])(?:${COMPILING_COMMANDS.join("|")})(?=$|\s)(?!.*--no-build)`,
  "u",
);

/** Explains an error thrown while spawning `path`. */
export function explainStartError(path: string, error: unknown): string {
  const code = getErrorCode(error);
  if (code === "ENOEXEC") {
    return `${path} is not a valid executable for this platform (${process.platform} ${process.arch})`;
  }
  if (code === "ENOENT") return explainMissingFile(path);
  return explainLimit(error) ?? `${path} cannot be executed: ${getErrorMessage(error)}`;
}

/** Suggests a fix if `error` comes from the limit on open files or processes. */
export function explainLimit(error: unknown): string | undefined {
  const problem = LIMITS[`${getErrorCode(error)}`];
  return problem && `too many ${problem} 65536, or a lower --node-count`;
}

const LIMITS: Readonly<Record<string, string>> = {
  EMFILE: "open files; try: ulimit -n",
  EAGAIN: "processes; try: ulimit -u",
};

/**
 * Diagnoses a node that exited without writing any output. Returns the reason if the program never
 * really started: either the program has no #! line, or its #! line runs `env` with an interpreter
 * that is not on the PATH. `env` then exits with 127, or with 126 if it was denied access to a
 * directory or file on the PATH. The code alone proves nothing, because a script can also exit with it.
 */
export function explainExitCode(path: string, exitCode: number | null): string | undefined {
  if (exitCode !== 0 && lacksShebang(path)) {
    return (
      `${path} has no #! line, so it was run by /bin/sh, as in Maelstrom. If it is not a shell script, ` +
      "add a first line such as #!/usr/bin/env python3"
    );
  }
  const shebang = readShebang(path);
  const [, interpreter] = ENV_SHEBANG.exec(shebang) ?? [];
  if ((exitCode !== 126 && exitCode !== 127) || interpreter === undefined) return undefined;
  if (Bun.which(interpreter) !== null) return undefined;
  const denied = exitCode === 126 ? ", or permission to run it was denied" : "";
  return `${path} starts with ${shebang}, but ${interpreter} is not on the PATH${denied}`;
}

/**
 * Captures the interpreter in a #! line of the form `env NAME` or `env -S NAME`. The pattern does
 * not match if `env` is given other options or variable assignments, because those may change the
 * PATH.
 */
const ENV_SHEBANG = /^#!\s*\S*\/env\s+(?:-S\s*)?([^\s=-][^\s=]*)(?:\s|$)/u;

/**
 * Explains why running a file failed with ENOENT although the file exists. In that case, the file's
 * interpreter or dynamic loader is missing.
 */
function explainMissingFile(path: string): string {
  const shebang = readShebang(path);
  if (shebang !== "") {
    const [interpreter = ""] = shebang.slice("#!".length).trim().split(/\s+/u);
    if (existsSync(interpreter)) return explainMissingFile(interpreter);
    return `${path} names an interpreter that does not exist: ${shebang}`;
  }
  // The loader (PT_INTERP, see elf(5)) is the first path in an ELF file.
  const loader = /\/[!-~]{3,}(?=\0)/u.exec(readHead(path, PAGE_BYTES))?.[0] ?? "";
  return `${path} needs a dynamic loader that does not exist: ${loader}. It was built for another system; rebuild it on this one or link it statically`;
}

/**
 * Returns an error message if a byte order mark or whitespace precedes `#!`. The pattern allows
 * NULs because in a UTF-16 file, each ASCII character is paired with a NUL byte.
 */
function explainHiddenShebang(path: string): string | undefined {
  const [, mark, space] =
    /^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)?([\s\0]*)#\0?!/.exec(readHead(path)) ?? [];
  if (mark !== undefined) {
    return `${path} starts with a byte order mark, which hides its #! line; save it as UTF-8 without a BOM`;
  }
  if (space === undefined || space === "") return undefined;
  return `${path} has whitespace before its #! line; remove it so that the file starts with #!`;
}

/**
 * Suggests the program of the same name on the PATH, if there is one. The user may have expected
 * eddy to search the PATH. Like Maelstrom, eddy instead looks for a bare name in the working
 * directory.
 */
function pathHint(path: string): string {
  const found = Bun.which(basename(path));
  return found === null ? "" : `; did you mean ${found}?`;
}

/** The file's #! line, or an empty string if it has none. */
function readShebang(path: string): string {
  const head = readHead(path);
  return head.startsWith("#!") ? (head.split("\n")[0] ?? "") : "";
}

/**
 * The first bytes of a file, as Latin-1. Returns "" if the file cannot be read, for example because
 * it is execute-only.
 */
function readHead(path: string, byteCount = HEAD_BYTES): string {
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

/**
 * The number of bytes at the end of a log that are searched for a stack trace. The number is large
 * because the trace can be far from the end: after a panic, Go prints about 300 bytes for every
 * goroutine.
 */
const SEARCHED_LOG_BYTES = 64 * 1024 * 1024;

/**
 * Formats the relevant part of a node's log, under a heading that gives the log's path. Returns ""
 * for an empty log.
 */
export function describeLog(path: string): string {
  const file = openSync(path, "r");
  const { size } = fstatSync(file);
  const bytes = Buffer.alloc(Math.min(size, SEARCHED_LOG_BYTES));
  readSync(file, bytes, 0, bytes.length, size - bytes.length);
  closeSync(file);
  return excerptLog(bytes.toString().split("\n"), path);
}
