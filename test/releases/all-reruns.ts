/** Reruns every stored run of every release, for `make soak`. `make test` reruns only a few. */

import { afterAll } from "bun:test";
import { rmSync } from "node:fs";
import { testReruns } from "./reruns.ts";
import { unpackReleases } from "./workspace.ts";

const directory = unpackReleases();
afterAll(() => rmSync(directory, { recursive: true }));

testReruns(directory, () => true);
