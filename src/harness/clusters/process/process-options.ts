/** Options for any cluster whose nodes are OS processes. */

import { tmpdir } from "node:os";

export interface ProcessOptions {
  /** The absolute path of the executable, and its arguments. */
  readonly command: readonly [path: string, ...args: string[]];
  /** The limit on a process's stderr output. Defaults to 512 MiB. */
  readonly maxLogBytes?: number;
  /** The nodes' working directory. Defaults to the system's temporary directory. */
  readonly workDir?: string | undefined;
  /** Variables that are added to eddy's own environment. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** The directory in which each node's stderr is saved as NODE.log. */
  readonly logDir: string;
  /** Called for each line that a node writes to stderr. */
  readonly onLogLine?: (name: string, line: string) => void;
}

export function workingDirectory(options: ProcessOptions): string {
  return options.workDir ?? tmpdir();
}
