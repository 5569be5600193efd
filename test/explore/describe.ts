/** Formats a schedule as a list of steps, with the command that reproduces it. */

import { isRecord } from "../support/json.ts";
import { type Deviation, deviationsText, deviationText } from "./deviations.ts";
import { type Exploration } from "./explorer.ts";
import { runSchedule, type Shown } from "./schedule.ts";
import { type Scenario } from "./scenarios.ts";
import { shrink } from "./shrink.ts";

/** Number of steps shown after the last deviation. */
const STEPS_AFTERWARDS = 60;

/** The one-line form that `--repeat` accepts. */
function scheduleText(scenario: Scenario, deviations: readonly Deviation[]): string {
  return `${scenario.name}: ${deviationsText(deviations)}`;
}

export function repeatCommand(scenario: Scenario, deviations: readonly Deviation[]): string {
  return `bun test/explore.ts --repeat "${scheduleText(scenario, deviations)}"`;
}

/** Runs a schedule and describes each step, followed by the failure if there is one. */
export function describe(
  scenario: Scenario,
  deviations: readonly Deviation[],
  stepsAfterwards: number = STEPS_AFTERWARDS,
): string {
  const lines: string[] = [];
  const last = deviations.at(-1)?.step ?? 0;
  let left = 0;
  const { failure } = runSchedule(scenario, deviations, (shown) => {
    if (shown.step !== undefined && shown.step > last + stepsAfterwards) left++;
    else lines.push(stepText(shown));
  });
  if (left > 0) lines.push(`… and ${left} more steps`);
  const repeat = `repeat: ${repeatCommand(scenario, deviations)}`;
  return [...lines, failure ?? "No violations.", repeat].join("\n");
}

/** Shrinks and describes each failure. */
export function failuresOf({ failures }: Pick<Exploration, "failures">): string[] {
  return failures.map(({ scenario, deviations }) =>
    describe(scenario, shrink(scenario, deviations)),
  );
}

function stepText({ timeMs, step, kind, node, source, line, deviation }: Shown): string {
  const number = step === undefined ? "" : String(step);
  const time = `${Math.round(timeMs)} ms`.padStart(9);
  const done = deviation === undefined ? "" : `  (${deviation}: ${deviationText(deviation)})`;
  return `${number.padStart(5)} ${time}  ${whatText(kind, node, source, line)}${done}`;
}

function whatText(kind: Shown["kind"], node: string, source: string, line: string): string {
  if (kind === "start") return `${node} restarts`;
  if (kind === "timer") return `${node} runs its timers`;
  const message: unknown = JSON.parse(line);
  const body = isRecord(message) ? message["body"] : undefined;
  if (!isRecord(body)) return `${source} → ${node}  ${line}`;
  return `${source} → ${node}  ${bodyText(body)}`;
}

/** Formats any message body compactly: `broadcast 1`, `push runs [[n3,4711,0,[7]]], ask 300`. */
function bodyText(body: Readonly<Record<string, unknown>>): string {
  const { type, message, msg_id: _, ...others } = body;
  const members = Object.entries(others).map(
    ([name, value]) => `${name} ${JSON.stringify(value).replaceAll('"', "")}`,
  );
  const value = message === undefined ? [] : [JSON.stringify(message)];
  return `${String(type)} ${[...value, ...members].join(", ")}`.trimEnd();
}
