/**
 * The ways a schedule can deviate from the fault-free one, in which every event happens as early as possible. A
 * schedule is written as its deviations, each with the step it applies to: `tree 3: 12 drop, 17 late`.
 */

import { type BeliefName, BELIEFS } from "./beliefs.ts";

/** A step delivers a message between nodes, delivers a client request, or fires a node's timers. */
export type StepKind = "message" | "request" | "timer";

type HarmKind =
  | "drop"
  | "twice"
  | "behind"
  | "late"
  | "cut"
  | "part"
  | "sever"
  | "kill"
  | "down"
  | "pause"
  | "freeze";

/** A fault, or a corruption of what the receiver believes about the sender. */
export type DeviationKind = HarmKind | BeliefName;

interface Harm {
  /** The kinds of step it can apply to. */
  readonly of: readonly StepKind[];
  readonly text: string;
}

const ANY: readonly StepKind[] = ["message", "request", "timer"];

const HARMS: Readonly<Record<HarmKind, Harm>> = {
  drop: { of: ["message"], text: "the message is lost" },
  twice: { of: ["message"], text: "the message is delivered again 150 ms later" },
  behind: { of: ["message", "request"], text: "reordered after the node's next step" },
  late: { of: ANY, text: "delayed by 700 ms, or 300 ms for a timer" },
  cut: { of: ["message"], text: "the link drops messages in this direction for 4 s" },
  part: { of: ["message"], text: "the link drops messages in both directions for 4 s" },
  sever: { of: ["message"], text: "the link fails permanently in both directions" },
  kill: { of: ANY, text: "the node is killed and restarts after 50 ms" },
  down: { of: ANY, text: "the node is killed and restarts after 4 s" },
  pause: { of: ANY, text: "the node is paused for 700 ms" },
  freeze: { of: ANY, text: "the node is paused for 4 s" },
};

export const TWICE_MS = 150;
export const LATE_MS = 700;
/** Short enough not to be detected as a stall. The `pause` deviation covers longer delays. */
export const LATE_TIMER_MS = 300;
export const CUT_MS = 4000;
export const KILL_MS = 50;
export const DOWN_MS = 4000;
export const PAUSE_MS = 700;
export const FREEZE_MS = 4000;

export interface Deviation {
  /** Zero-based step number, in the schedule that results from all earlier deviations. */
  readonly step: number;
  readonly kind: DeviationKind;
}

export function isBelief(name: string): name is BeliefName {
  return Object.hasOwn(BELIEFS, name);
}

function isHarm(name: string): name is HarmKind {
  return Object.hasOwn(HARMS, name);
}

/** A human-readable explanation of a deviation. */
export function deviationText(kind: DeviationKind): string {
  if (isBelief(kind)) return `the node now believes that the sender ${BELIEFS[kind].text}`;
  return HARMS[kind].text;
}

export const KINDS: readonly DeviationKind[] = [
  ...Object.keys(HARMS).filter(isHarm),
  ...Object.keys(BELIEFS).filter(isBelief),
];

export function isFor(kind: DeviationKind, step: StepKind): boolean {
  return isBelief(kind) ? step === "message" : HARMS[kind].of.includes(step);
}

/** Formats deviations as `12 drop, 17 late`, or "nothing" if there are none. */
export function deviationsText(deviations: readonly Deviation[]): string {
  if (deviations.length === 0) return "nothing";
  return deviations.map(({ step, kind }) => `${step} ${kind}`).join(", ");
}

/** The inverse of `formatDeviations`. Throws on invalid input. */
export function parseDeviations(text: string): Deviation[] {
  if (text.trim() === "nothing" || text.trim() === "") return [];
  return text.split(",").map((part) => {
    const [step = "", kind = "", ...rest] = part.trim().split(/\s+/u);
    if (!/^\d+$/u.test(step) || (!isHarm(kind) && !isBelief(kind)) || rest.length > 0) {
      throw new Error(`Invalid deviation ${JSON.stringify(part.trim())}`);
    }
    return { step: Number(step), kind };
  });
}
