/**
 * Overload and endurance measurements. `bun test/bench/node/overload.ts` runs all four, which takes
 * about 40 minutes. To run only some, pass their names: reader, flood, hour, half-hour.
 */

import { measureFlood } from "./overload/flood.ts";
import { measureHalfHour } from "./overload/half-hour.ts";
import { measureHour } from "./overload/hour.ts";
import { measureReader } from "./overload/reader.ts";

const PARTS = {
  reader: measureReader,
  flood: measureFlood,
  hour: measureHour,
  "half-hour": measureHalfHour,
};

const chosen = process.argv.slice(2);
for (const [name, measure] of Object.entries(PARTS)) {
  if (chosen.length === 0 || chosen.includes(name)) await measure();
}
