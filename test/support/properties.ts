/** fast-check with a fixed seed, so tests are deterministic. `bun test/properties.ts` tries others. */

import fc from "fast-check";

fc.configureGlobal({ seed: Number(process.env["PROPERTIES_SEED"] ?? 1) });

export default fc;
