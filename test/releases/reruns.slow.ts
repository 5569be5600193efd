/**
 * Reruns every stored run of every release. `make soak` uses this file, whereas `make test` reruns
 * only a few of the stored runs.
 */

import { afterAll } from "bun:test";
import { rmSync } from "node:fs";
import { testReruns } from "./reruns.ts";
import { unpackReleases } from "./workspace.ts";

const directory = unpackReleases();
afterAll(() => rmSync(directory, { recursive: true }));

testReruns(directory, () => true);
