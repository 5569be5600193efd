import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { type RunObserver } from "../run/observer.ts";
import { TextFile } from "./text-file.ts";

/** Writes each node's log lines to node-logs/NAME.log in a run's directory. */
export class LogFiles implements RunObserver, Disposable {
  readonly #files: ReadonlyMap<string, TextFile>;

  constructor(runDirectory: string, nodes: readonly string[]) {
    const directory = join(runDirectory, "node-logs");
    mkdirSync(directory);
    this.#files = new Map(
      nodes.map((name) => [name, new TextFile(join(directory, `${name}.log`))]),
    );
  }

  log(node: string, line: string): void {
    this.#files.get(node)?.add(line);
  }

  [Symbol.dispose](): void {
    for (const file of this.#files.values()) file.flush();
  }
}
