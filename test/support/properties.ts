/**
 * Exports fast-check with a fixed seed, so that the property-based tests are deterministic.
 * `bun test/properties.ts` runs them with other seeds.
 */

import fc from "fast-check";

fc.configureGlobal({ seed: Number(process.env["PROPERTIES_SEED"] ?? 1) });

export default fc;
