/**
 * Explains Kafka messages that a history lacks although the node returned them. A poll counts only
 * if its commit succeeds, but after a definite error the client moves on all the same.
 */

import { isObject } from "../../node/json.ts";
import { type Offset } from "../checkers/kafka/log.ts";
import { formatSeconds, type Call } from "../history/calls.ts";
import { historyTimeNs } from "../journal/calls.ts";
import { payloadOf, type Exchange } from "../journal/exchanges.ts";
import { toRequest } from "../plan/requests.ts";
import { INTEGER } from "../run/clients.ts";
import { FAILED_FINAL_READ } from "../workloads/failure.ts";
import { toOffset } from "../workloads/kafka.ts";
import { asArray, show } from "../workloads/requests.ts";
import { describeError } from "./describe.ts";
import { type LinkedRun } from "./operations.ts";
import { type Cause } from "./service-cause.ts";

interface SentMessage {
  readonly key: string;
  readonly msg: unknown;
}

/** The part of a poll that is about one key. */
interface Page {
  readonly call: Call;
  readonly poll: Exchange;
  readonly key: string;
  /** The offset that the client asked for. */
  readonly start: Offset;
  /** The offset of each message in the reply. */
  readonly offsets: ReadonlyMap<unknown, Offset>;
}

const SKIP = "poll-skip";
const LOSS = "lost-write";

/** The failures that cite the sends of the messages that a client missed. */
const MISSES: ReadonlySet<unknown> = new Set([SKIP, LOSS, FAILED_FINAL_READ]);

/** Returns a cause only if rejected commits account for every message that was missed. */
export function commitCause(run: LinkedRun): Cause | undefined {
  const { trial, failure, failed } = run;
  if (trial.spec.workload !== "kafka" || !MISSES.has(failure.type)) return undefined;
  const missed = citedMessages(run);
  const pages = findPages(run, missed);
  const skips = missed.map((message) => findSkip(pages.get(message.key) ?? [], message));
  const [skip] = skips;
  const commit = skip && failed.get(skip.call);
  if (!skip || !commit?.reply || skips.includes(undefined)) return undefined;
  const time = formatSeconds(historyTimeNs(trial, commit.request.timeMs));
  const others = missed.length > 1 ? " A rejected commit also hid each of the other messages." : "";
  const text =
    `The cause is a rejected commit. A poll returned message ${show(missed[0]?.msg)} of key ${show(skip.key)}, ` +
    `but ${commit.reply.src} answered its commit_offsets at ${time} s with ${describeError(payloadOf(commit.reply))}. ` +
    `That poll does not count, yet the client moved past the message. Maelstrom's client does the same.${others}`;
  return { title: failure.title, text, evidence: [skip.poll, commit] };
}

/** True for a lost message that the node did return, in a poll that did not count. */
export function isUncountedLoss(run: LinkedRun): boolean {
  if (run.failure.type !== LOSS) return false;
  const lost = citedMessages(run);
  const pages = findPages(run, lost);
  return lost.every(({ key, msg }) => pages.get(key)?.some(({ offsets }) => offsets.has(msg)));
}

function citedMessages({ atFault, proof }: LinkedRun): readonly SentMessage[] {
  return [...atFault, ...proof].flatMap(({ invocation }) => {
    const { type, key, msg } = toRequest("kafka", invocation);
    return type === "send" ? { key: `${key}`, msg } : [];
  });
}

/** The calls that should have returned the messages. A skip lies between two polls of one client. */
function callsThatMissed({
  failure,
  calls,
  atFault: [after],
  proof: [before],
}: LinkedRun): readonly Call[] {
  if (failure.type === LOSS) return calls;
  if (failure.type !== SKIP) return calls.filter(({ invocation }) => invocation.isFinal);
  if (before === undefined || after === undefined) return [];
  return calls
    .slice(calls.indexOf(before) + 1, calls.indexOf(after) + 1)
    .filter(({ process }) => process === after.process);
}

/** The pages that the node returned for the messages' keys, by key and in invocation order. */
function findPages(
  run: LinkedRun,
  messages: readonly SentMessage[],
): ReadonlyMap<string, readonly Page[]> {
  const keys = new Set(messages.map(({ key }) => key));
  const pages = callsThatMissed(run).flatMap((call) => {
    const poll = run.requests.get(call);
    const starts = poll && payloadOf(poll.request)["offsets"];
    const lists = poll?.reply && payloadOf(poll.reply)["msgs"];
    if (poll === undefined || !isObject(starts) || !isObject(lists)) return [];
    const asked = Object.entries(starts).filter(
      ([key, start]) => keys.has(key) && INTEGER.includes(start),
    );
    return asked.map(([key, start]): Page => {
      const pairs = asArray(lists[key]).map(asArray);
      const offsets = new Map(
        pairs.flatMap(([at, msg]) => (INTEGER.includes(at) ? [[msg, toOffset(at)]] : [])),
      );
      return { call, poll, key, start: toOffset(start), offsets };
    });
  });
  return Map.groupBy(pages, ({ key }) => key);
}

/**
 * Finds a page with the message whose commit was rejected, after which its client asked for later
 * offsets. Returns undefined if the node itself went on to leave the message out of a page.
 */
function findSkip(pages: readonly Page[], { msg }: SentMessage): Page | undefined {
  const rejected = pages.filter(({ call, offsets }) => call.type === "fail" && offsets.has(msg));
  const [first] = rejected;
  const offset = first?.offsets.get(msg);
  if (first === undefined || offset === undefined) return undefined;
  const after = (page: Page): readonly Page[] => pages.slice(pages.indexOf(page) + 1);
  const isLeftOut = after(first).some(({ start, offsets }) => {
    const endsBefore = offsets.size > 0 && offsets.values().every((other) => other < offset);
    return start <= offset && !offsets.has(msg) && !endsBefore;
  });
  if (isLeftOut) return undefined;
  return rejected.find((page) =>
    after(page).some(({ call, start }) => call.process === page.call.process && start > offset),
  );
}
