/**
 * The command line shared by the randomised test scripts. Each script runs one test case per seed,
 * and spreads the seeds across all cores.
 *
 *     --seeds 1000                 seeds 1 to 1000
 *     --seed 17                    one seed
 *     --seed 1000 --seconds 60     as many seeds as fit in 60 s, starting at 1000
 *     --cores 1                    one seed at a time
 */

import { relative } from "node:path";
import { parseArgs } from "node:util";
import { onAllCores } from "./cores.ts";

export interface SeedResult {
  /** One line describing the generated case and its result. */
  readonly text: string;
  /** Empty if the seed passed. */
  readonly failures: readonly string[];
}

/** Seeds that run longer than this are reported while they are still running. */
const SLOW_SECONDS = 60;

/** Option values by name. A flag's value is "true" for `--NAME` and "false" for `--no-NAME`. */
export type Settings = Readonly<Record<string, string>>;

/**
 * Parses the shared options plus the caller's own. `names` lists the caller's options that take a
 * value, and `flags` lists its boolean ones.
 */
export function parseSeedArgs(
  names: readonly string[] = [],
  flags: readonly string[] = [],
): Settings {
  const shared = ["seed", "seeds", "seconds", "cores"];
  const { values } = parseArgs({
    options: {
      ...Object.fromEntries(
        [...shared, ...names].map((name) => [name, { type: "string" } as const]),
      ),
      ...Object.fromEntries(flags.map((name) => [name, { type: "boolean" } as const])),
    },
    allowNegative: true,
  });
  const invalid = shared.find((name) => values[name] !== undefined && !(Number(values[name]) >= 0));
  if (invalid !== undefined)
    throw new Error(`--${invalid} must be a number, got ${values[invalid]}`);
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]));
}

/** Formats settings as command-line arguments. */
export function formatArgs(settings: Settings): string {
  const args = Object.entries(settings).map(([name, value]) =>
    value === "true" ? `--${name}` : value === "false" ? `--no-${name}` : `--${name} ${value}`,
  );
  return args.join(" ");
}

/**
 * Runs the seeds and then exits, with code 1 if any seed failed. The last line of output gives the
 * number of seeds that ran, followed by `unit`, as in "count: 1000 random clusters".
 */
export async function runSeeds(
  unit: string,
  settings: Settings,
  run: (seed: number) => SeedResult | Promise<SeedResult>,
): Promise<never> {
  const { seed, seeds, seconds, cores, ...others } = settings;
  const first = Number(seed ?? 1);
  const isSingleSeed = seed !== undefined && seconds === undefined;
  const count = Number(seeds ?? (isSingleSeed ? 1 : Infinity));
  const endMs = performance.now() + Number(seconds ?? Infinity) * 1000;
  let done = 0;
  let failed = 0;
  const startsMs = new Map<number, number>();
  const watch = setInterval(() => {
    for (const [each, startMs] of startsMs) {
      const tookSeconds = Math.round((performance.now() - startMs) / 1000);
      if (tookSeconds < SLOW_SECONDS) continue;
      console.log(`slow seed ${each}: ${tookSeconds} s so far`);
    }
  }, SLOW_SECONDS * 1000);
  await onAllCores<number, SeedResult>({
    jobs: seedsFrom(first, count, endMs, startsMs),
    run: async (each) => {
      try {
        return await run(each);
      } catch (error) {
        return { text: "threw an exception", failures: [Bun.inspect(error)] };
      }
    },
    done(each, { text, failures }) {
      done++;
      startsMs.delete(each);
      const passed = failures.length === 0;
      if (!passed || count === 1) console.log(`${passed ? "ok  " : "FAIL"} seed ${each}: ${text}`);
      if (passed) return;
      failed++;
      for (const failure of failures.slice(0, 10)) console.log(`     ${failure}`);
      const script = relative(process.cwd(), process.argv[1] ?? "");
      console.log(`repeat: bun ${script} ${formatArgs({ seed: String(each), ...others })}`);
    },
    cores: count === 1 ? 1 : cores === undefined ? undefined : Number(cores),
  });
  clearInterval(watch);
  console.log(`count: ${done} ${unit}`);
  process.exit(failed > 0 ? 1 : 0);
}

/** Yields seeds until the count or the deadline is reached, recording when each one starts. */
function* seedsFrom(
  first: number,
  count: number,
  endMs: number,
  startsMs: Map<number, number>,
): Generator<number> {
  for (let seed = first; seed < first + count && performance.now() < endMs; seed++) {
    startsMs.set(seed, performance.now());
    yield seed;
  }
}
