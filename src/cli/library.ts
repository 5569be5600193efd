/** The modules that a user's program can import without installing eddy from npm. */

import * as eddy from "../index.ts";
import { type Library } from "../harness/clusters/in-process/library/program.ts";
import * as testing from "../testing.ts";

export const LIBRARY: Library = { eddy, "eddy/testing": testing };
