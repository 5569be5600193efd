/** The first row of a data file. It identifies the node, cluster and run that own the file. */

import { isObject } from "../json.ts";

export interface FileHeader {
  readonly node: string;
  /** All nodes in the cluster. */
  readonly nodes: readonly string[];
  /** The value of `--run-id`. It distinguishes this run from others with the same node names. */
  readonly run: string;
}

const FORMAT_VERSION = 2;

/** The version of the text format that legacy-file.ts reads. */
const LEGACY_FORMAT_VERSION = 1;

export function formatHeader({ node, nodes, run }: FileHeader): string {
  return JSON.stringify({ eddy: FORMAT_VERSION, node, nodes: nodes.toSorted(), run });
}

/** Throws unless `text` matches `expected`. `text` is the header stored in the file at `path`. */
export function checkHeader(path: string, text: string, expected: FileHeader): void {
  const header: unknown = JSON.parse(text);
  if (!isObject(header) || !isSupportedVersion(header["eddy"])) {
    throw new Error(
      `${path} was written by a newer version of eddy. Upgrade, or use another --data-dir`,
    );
  }
  if (JSON.stringify({ ...header, eddy: FORMAT_VERSION }) === formatHeader(expected)) return;
  const { run, node, nodes } = header;
  if (run === expected.run) {
    throw new Error(
      `${path} belongs to node ${JSON.stringify(node)} of cluster ${JSON.stringify(nodes)}`,
    );
  }
  throw new Error(
    `${path} belongs to run ${JSON.stringify(run)}, not ${JSON.stringify(expected.run)}. ` +
      "Use another --data-dir, or remove the file",
  );
}

function isSupportedVersion(version: unknown): boolean {
  return version === FORMAT_VERSION || version === LEGACY_FORMAT_VERSION;
}
