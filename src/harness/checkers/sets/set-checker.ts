/**
 * Checks workloads in which clients add values to a set and read the whole set (broadcast, g-set).
 * Combines Jepsen's set-full checker with eddy's extra checks. Each value has one of four outcomes:
 *
 *     stable          from some point on, every read returned it
 *     lost            acknowledged or read, but absent from the read that began last
 *     lost with node  lost, and seen only on killed nodes; an error only if nodes must be durable
 *     never read      none of the above, for example because its broadcast failed
 *
 * A stable value can also be missing (absent from one node's final read) or vanished (a node
 * returned it and later omitted it).
 */

import { toMapKey, type Edn } from "../../history/edn.ts";
import { describeRest, formatValue, pluralize, formatRanges } from "../../history/text.ts";
import { formatNode, formatSeconds } from "../../history/calls.ts";
import { type ValuesVerdict, type WorkloadInput, type WorkloadVerdict } from "../checker.ts";
import { mergeValidity } from "../validity.ts";
import {
  areExtrasValid,
  findDuplicates,
  findMissingAtEnd,
  findPhantoms,
  findVanished,
  type VanishedValue,
} from "./extras.ts";
import { measureConvergence } from "./heals.ts";
import {
  survivingValues,
  makeKillLookup,
  groupByIncarnation,
  collectReads,
} from "./incarnations.ts";
import {
  getElements,
  checkSetFull,
  setFullToEdn,
  buildTimelines,
  type Timeline,
} from "./set-full.ts";

export function checkSet(input: WorkloadInput): WorkloadVerdict {
  const { calls, history, nodes, concurrency, net, isDurable } = input;
  const { store, reads } = collectReads(calls);
  const adds = calls.filter(({ invocation }) => invocation.f !== "read");
  const findKills = makeKillLookup(history);
  const incarnations = groupByIncarnation(reads, findKills);
  /** The reads grouped by node alone, as if no node had been killed. */
  const mergedNodes = groupByIncarnation(reads);
  const timelines = buildTimelines(adds, mergedNodes, store);
  const surviving = survivingValues(adds, incarnations, findKills, store);
  // `isDurable` is undefined for a run that Maelstrom recorded. Such a run follows Maelstrom's
  // rules, which treat a value that died with a node like any other lost value.
  const diedWithNode = ({ id }: Timeline): boolean => isDurable !== undefined && !surviving.has(id);
  const setFull = checkSetFull(
    timelines.flatMap((timeline) => timeline ?? []),
    (value) => isDurable === false && diedWithNode(value),
  );
  const { outcomes, neverRead } = setFull;
  const lostWithNode = outcomes.filter((value) => value.kind === "lost" && diedWithNode(value));
  const expected = new Set(outcomes.filter(({ known }) => known)).difference(new Set(lostWithNode));
  const values: ValuesVerdict = {
    ...setFull,
    phantoms: findPhantoms(mergedNodes, timelines, store),
    duplicates: findDuplicates(reads, store),
    // A durable node must still return its values after a restart, so its reads are compared across
    // restarts. Any other node's reads are compared only within one incarnation.
    vanished: findVanished(isDurable ? mergedNodes : incarnations, store),
    lostWithNode: getElements(lostWithNode),
    heals: measureConvergence(history, incarnations, [...expected], nodes?.length ?? concurrency),
    missing: findMissingAtEnd(mergedNodes, [...expected]),
    serverMessagesPerBroadcast:
      net && adds.length > 0 ? net.servers.messages / adds.length : undefined,
  };
  // set-full can classify a value as never-read even though a read returned it. That happens if a
  // second, concurrent read omitted the value and no later read followed. Count only the values
  // that no read returned.
  const unread = neverRead.filter(({ lastPresent }) => lastPresent === undefined);
  const verb = adds[0]?.invocation.f === "add" ? "added" : "broadcast";
  const counts = [`${outcomes.length} ${verb}`];
  if (unread.length > 0) counts.push(`${unread.length} never read`);
  const exception =
    lostWithNode.length === 0 ? "" : `, except ${lostWithNode.length} seen only on killed nodes`;
  return {
    validity: mergeValidity([setFull.validity, areExtrasValid(values)]),
    // Maelstrom rejects every loss, even if only killed nodes held the value.
    maelstromValidity: lostWithNode.length > 0 ? false : setFull.validity,
    validText: `no values lost${exception} (${counts.join(", ")})`,
    reasons: describeAnomalies(values, verb).map((text) => ({ text })),
    unknownText: "no value became stable, so there is nothing to check",
    stricterText: explainStricterVerdict(values, verb),
    values,
    toEdn: () => setFullToEdn(values),
  };
}

/** Explains why eddy rejects a run that Maelstrom accepts, naming only the most serious anomaly. */
function explainStricterVerdict({ phantoms, duplicates }: ValuesVerdict, verb: string): string {
  if (phantoms.length > 0) return `clients read values that had not been ${verb}`;
  if (duplicates.length > 0) return "a read returned the same value more than once";
  return "a value vanished from a node that had already returned it";
}

function describeAnomalies(values: ValuesVerdict, verb: string): string[] {
  const { outcomes, lost, duplicates, vanished } = values;
  const phantoms = getElements(values.phantoms);
  const sent = new Set(getElements(outcomes).map(toMapKey));
  const isStringified = (value: Edn): boolean =>
    typeof value === "string" && sent.has(Number(value));
  const stringified = new Set(phantoms.filter(isStringified));
  const reasons = [...stringified].slice(0, 1).map((text) => {
    const more =
      stringified.size > 1
        ? ` (and likewise for ${pluralize(stringified.size - 1, "more value")})`
        : "";
    return `reads returned the string ${formatValue(text)}, but the client sent the number ${Number(text)}${more}`;
  });
  // A number that came back as a string was reported above. Do not list it again as a lost value or
  // as a phantom.
  const lostValues = getElements(lost).filter((value) => !stringified.has(`${value}`));
  const phantomValues = phantoms.filter((value) => !stringified.has(value));
  const earlyValues = phantomValues.filter((value) => sent.has(toMapKey(value)));
  const unsentValues = phantomValues.filter((value) => !sent.has(toMapKey(value)));
  const duplicatedValues = getElements(duplicates);
  const lostCount =
    outcomes.length === 1 ? "1 value" : `${lostValues.length} of ${outcomes.length} values`;
  const findings: readonly (readonly [values: readonly Edn[], description: string])[] = [
    [lostValues, `${lostCount} lost (acknowledged or read, but missing from the last read)`],
    [unsentValues, `${pluralize(unsentValues.length, "value")} read but never ${verb}`],
    [earlyValues, `${pluralize(earlyValues.length, "value")} read before being ${verb}`],
    [
      duplicatedValues,
      `${pluralize(duplicatedValues.length, "value")} duplicated within a single read`,
    ],
  ];
  for (const [values, description] of findings) {
    if (values.length > 0) reasons.push(`${description}: ${formatRanges(values)}`);
  }
  const [first] = vanished;
  if (first !== undefined) reasons.push(describeVanished(first) + describeRest(vanished, "cases"));
  return reasons;
}

export function describeVanished({ element, node, presentIn, missingFrom }: VanishedValue): string {
  const [had, lacked] = [presentIn, missingFrom].map((read) =>
    formatSeconds(read.invocation.timeNs),
  );
  return `${formatNode(node)} returned value ${formatValue(element)} to a read at ${had} s, but not to a later read at ${lacked} s`;
}
