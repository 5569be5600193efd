/**
 * Encodes an experiment (a run's settings and scenario steps) as a URL fragment, so that a shared
 * URL reproduces the same run:
 *
 *     #strategy=relay&versus=retry&nodes=25&…&steps=2s+cut+n1,n2+from+rest;+6s+heal
 *
 * A fragment spells out every setting, so it keeps its meaning if the defaults change. Parsing is
 * lenient: it keeps the valid parameters and reports the invalid ones.
 */

import { formatScenario, parseScenario, ScenarioError } from "../harness/run/faults/scenario.ts";
import { nodeNames } from "../harness/workloads/test-options.ts";
import { checkNodeNames } from "../harness/workloads/test-options.ts";
import {
  choice,
  DEFAULT_EXPERIMENT,
  nodesOf,
  number,
  SETTINGS,
  formatSettings,
  type Experiment,
  type Codec,
} from "./experiment.ts";
import { LESSONS, type Lesson } from "./lessons.ts";

/** The UI state that a fragment carries in addition to the experiment. */
interface ViewState {
  readonly lesson?: Lesson | undefined;
  /** The playback position. */
  readonly atMs?: number | undefined;
}

const LESSON = choice(LESSONS.map(({ name }) => name));

/**
 * The playback position in ms. Its upper bound is the maximum time limit plus the maximum recovery
 * period.
 */
const AT = number(0, 360_000);

const NAMES: Codec<readonly string[]> = {
  parse(text) {
    const names = text.split(",");
    return checkNodeNames(names) === undefined ? names : undefined;
  },
  expected: "a comma-separated list of distinct node names",
};

/** Formats the experiment, lesson and playback position as a fragment, without the leading `#`. */
export function formatPageFragment(experiment: Experiment, { lesson, atMs }: ViewState): string {
  return [
    ...(lesson === undefined ? [] : [`lesson=${lesson.name}`]),
    formatFragment(experiment),
    ...(atMs === undefined ? [] : [`at=${Math.round(atMs)}`]),
  ].join("&");
}

/**
 * Formats an experiment as a fragment, without the leading `#`. The result is canonical, so two
 * experiments can be compared by comparing their fragments.
 */
export function formatFragment(experiment: Experiment): string {
  const { steps, nodeCount } = experiment;
  const pairs = formatSettings(experiment).map(([{ key }, text]) => [key, text] as const);
  const names = nodesOf(experiment).join();
  if (names !== nodeNames(nodeCount).join()) pairs.push(["names", names]);
  if (steps.length > 0) pairs.push(["steps", formatScenario(steps)]);
  return pairs.map(([key, text]) => `${key}=${encodeValue(text)}`).join("&");
}

/** Percent-encodes a value. For readability, spaces become `+`, and `,` and `;` are not encoded. */
function encodeValue(text: string): string {
  return encodeURIComponent(text)
    .replaceAll("%20", "+")
    .replaceAll("%2C", ",")
    .replaceAll("%3B", ";");
}

interface ParsedFragment extends ViewState {
  readonly experiment: Experiment;
  /** An error message for each invalid parameter. */
  readonly problems: readonly string[];
}

/**
 * Parses a fragment. Missing or invalid settings take their default values. However, a fragment
 * that names a lesson and has no settings selects that lesson's experiment.
 */
export function parseFragment(fragment: string): ParsedFragment {
  // URLSearchParams decodes plus signs as spaces.
  const params = new Map(new URLSearchParams(fragment.replace(/^#/u, "")));
  const problems: string[] = [];

  function take<Value>(key: string, { parse, expected }: Codec<Value>): Value | undefined {
    const text = params.get(key);
    params.delete(key);
    if (text === undefined) return undefined;
    const value = parse(text);
    if (value === undefined) problems.push(`${key} must be ${expected}, not "${text}".`);
    return value;
  }

  const name = take("lesson", LESSON);
  const lesson = LESSONS.find((each) => each.name === name);
  const atMs = take("at", AT);
  let experiment = params.size === 0 && lesson ? lesson.experiment : DEFAULT_EXPERIMENT;
  for (const [field, codec] of Object.entries(SETTINGS)) {
    const value = take<unknown>(codec.key, codec);
    if (value !== undefined) experiment = { ...experiment, [field]: value };
  }
  const names = take("names", NAMES);
  if (names !== undefined) experiment = { ...experiment, names };
  const steps = params.get("steps");
  params.delete("steps");
  try {
    if (steps) {
      experiment = { ...experiment, steps: parseScenario(steps, nodesOf(experiment)) };
    }
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
    problems.push(`The steps were ignored. ${error.message}.`);
  }
  for (const key of params.keys()) problems.push(`Unknown parameter "${key}".`);
  return { experiment, lesson, atMs, problems };
}
