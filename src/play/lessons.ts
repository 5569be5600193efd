/**
 * The playground's lessons, which follow and extend the broadcast chapter of Maelstrom's guide.
 * Each lesson asks a question. The answer is measured from the lesson's run, and is never
 * hard-coded.
 */

import { computeMetrics } from "../view/run/metrics.ts";
import { type RunView } from "../view/run/run.ts";
import { DEFAULT_EXPERIMENT, type Experiment } from "./experiment.ts";
import {
  describeCost,
  countHolders,
  countMissing,
  describeMissing,
  type Answer,
} from "./answers.ts";
import { describeTrace } from "../view/run/descriptions.ts";
import { propagationMs } from "../view/run/trace.ts";
import { plural, formatTime } from "../view/run/format.ts";
import { findValue } from "../view/run/carried-values.ts";

export interface Lesson {
  /** Identifies the lesson in the playground's URLs. */
  readonly name: string;
  readonly title: string;
  /** The text that precedes the question, one string per paragraph. */
  readonly text: readonly string[];
  readonly question: string;
  /** The form of the guess: a number with a unit, or multiple choice. */
  readonly guess: { readonly unit: string } | { readonly choices: readonly string[] };
  readonly experiment: Experiment;
  /** The broadcast value, as JSON, whose path through the cluster the viewer highlights. */
  readonly tracedValue?: string;
  /** The challenge whose limits the latency chart should show. */
  readonly challenge?: string;
  /**
   * Computes the answer from the runs of the two strategies that the lesson compares. If the lesson
   * has only one strategy, `other` is the same as `run`.
   */
  readonly measure: (run: RunView, other: RunView) => Answer;
  /** Explains the result of the unmodified experiment. It is shown together with the answer. */
  readonly explanation: string;
  /** A follow-up exercise. Text between asterisks is shown in bold. */
  readonly exercise: string;
  /** A hyperlink to further reading. */
  readonly link: { readonly text: string; readonly url: string };
}

const CHAPTER = "https://github.com/jepsen-io/maelstrom/blob/main/doc/03-broadcast";

function chapter(text: string, path: string): Lesson["link"] {
  return { text: `Further reading in the Maelstrom guide: ${text}`, url: `${CHAPTER}/${path}` };
}

const LATE = "They arrive, but late";
const LOST = "Some nodes never get them";
const ON_TIME = "They arrive on time";
const SURVIVES = "Yes, on every node";
const DOES_NOT_SURVIVE = "No, it is lost";

/** The value that a client broadcasts in the lessons that follow a single value. */
export const VALUE = 1000;

/**
 * A single broadcast at n0 with no other load. The run is short because lessons play at one tenth
 * of real speed.
 */
const ONE_VALUE: Experiment = {
  ...DEFAULT_EXPERIMENT,
  nodeCount: 5,
  rate: 0,
  timeLimitSeconds: 1,
  recoverySeconds: 0.5,
  steps: [{ atMs: 100, action: "broadcast", value: VALUE, node: "n0" }],
};

/** Partitions the first row of a 3×3 grid from the rest. */
const PARTITION: Experiment = {
  ...DEFAULT_EXPERIMENT,
  strategy: "relay",
  timeLimitSeconds: 8,
  recoverySeconds: 3,
  steps: [
    { atMs: 2000, action: "cut", nodes: ["n0", "n1", "n2"], from: "rest" },
    { atMs: 5000, action: "heal" },
  ],
};

/** Describes how far VALUE spread. Empty if the user removed the step that broadcasts it. */
function describeSpread(run: RunView): string {
  const value = findValue(run, `${VALUE}`);
  return value === undefined ? "" : describeTrace(run, value);
}

/** Measures the number of messages it took to spread VALUE. */
function measureMessages(run: RunView): Answer {
  const { serverMessages } = computeMetrics(run);
  return {
    value: serverMessages,
    text: `${plural(serverMessages, "message")}. ${describeSpread(run)}`,
  };
}

export const LESSONS: readonly Lesson[] = [
  {
    name: "alone",
    title: "No communication",
    text: [
      "A cluster is a group of servers, called nodes. A client broadcasts a value by sending it to any " +
        "one node. Eventually, a read from any node should return every value.",
      "These five nodes store the values they receive from clients, but never talk to each other. Three " +
        "clients each broadcast one value, to three different nodes.",
    ],
    question: "How many of the three values end up on all five nodes?",
    guess: { unit: "values" },
    experiment: {
      ...ONE_VALUE,
      strategy: "local",
      timeLimitSeconds: 2,
      steps: [
        { atMs: 100, action: "broadcast", value: 1, node: "n0" },
        { atMs: 600, action: "broadcast", value: 2, node: "n2" },
        { atMs: 1100, action: "broadcast", value: 3, node: "n3" },
      ],
    },
    measure: (run) => {
      const { values } = computeMetrics(run);
      const everywhere = values - countMissing(run);
      return { value: everywhere, text: `${everywhere} of ${values} values reached every node.` };
    },
    explanation:
      "Each value stays on the node that received it. The final reads from the other nodes do not return " +
      "the value, so the checker counts it as lost and the verdict at the top is Invalid.",
    exercise:
      "Open Settings and choose the *flood* strategy. The map now shows links between the nodes, and the " +
      "verdict changes to Valid.",
    link: chapter("broadcast and read", "01-broadcast.md#broadcast-and-read"),
  },
  {
    name: "storm",
    title: "A message storm",
    text: [
      "So the nodes have to communicate. On the map, a link joins each pair of neighbours. The simplest " +
        "rule is to forward every value you receive to all of your neighbours.",
      "A client broadcasts a single value, 1000, to n0. Each message takes 100 ms to arrive.",
    ],
    question: "How many messages do the five nodes send each other in one second?",
    guess: { unit: "messages" },
    experiment: { ...ONE_VALUE, strategy: "storm", recoverySeconds: 0 },
    measure: measureMessages,
    explanation:
      "The rule has no stopping condition: every message triggers more messages, and many are still in " +
      "flight when the run ends. A number inside a dot shows how many messages that dot represents.",
    exercise:
      "Open Settings and raise the network latency to 200 ms, which leaves time for half as many rounds " +
      "of forwarding. The message count at the top falls by far more than half, because the count grows " +
      "exponentially with the number of rounds.",
    link: chapter("tell your neighbours", "01-broadcast.md#tell-your-friends-tell-your-neighbors"),
  },
  {
    name: "flood",
    title: "Flooding",
    text: [
      "The fix is deduplication. A node forwards a value to its neighbours only the first time it sees " +
        "that value, and ignores it after that.",
      "These five nodes are joined by five links. A client broadcasts the value 1000 to n0.",
    ],
    question: "How many messages does it take to flood one value through this grid?",
    guess: { unit: "messages" },
    experiment: ONE_VALUE,
    measure: measureMessages,
    explanation:
      "Each node sends the value to each neighbour once, so all five links carry it in both directions.",
    exercise:
      "Find an arrow in the diagram that carries the value back to the node that just sent it. That " +
      "message is wasted. Then click n4 on the map and broadcast another value there: the message count " +
      "doubles.",
    link: chapter("tell your neighbours", "01-broadcast.md#tell-your-friends-tell-your-neighbors"),
  },
  {
    name: "relay",
    title: "Skipping the sender",
    text: [
      "The node that sent you a value already has it, so there is no need to send it back. The relay " +
        "strategy forwards a new value to every neighbour except the sender.",
      "The grid is the same, and the value again starts at n0.",
    ],
    question: "How many messages does it take now?",
    guess: { unit: "messages" },
    experiment: { ...ONE_VALUE, strategy: "relay" },
    measure: measureMessages,
    explanation:
      "Four nodes need the value, so the minimum is four messages. The extra messages reach nodes that " +
      "have already received the value by another path.",
    exercise:
      "The topology determines which nodes are neighbours. Open Settings and choose the *line* topology. " +
      "The message count drops to the minimum, but the value takes longer to reach the last node.",
    link: chapter("how many messages?", "02-performance.md#how-many-messages"),
  },
  {
    name: "partition",
    title: "Network partitions",
    text: [
      "Networks fail. A partition splits the nodes into groups that cannot reach each other, and any " +
        "message between the groups is dropped. The diagram marks dropped messages with red crosses.",
      "Nine nodes use the relay strategy. The first row, n0 to n2, is cut off from the rest at 2 s. The " +
        "partition heals at 5 s.",
    ],
    question: "What happens to values that are broadcast during the partition?",
    guess: { choices: [ON_TIME, LATE, LOST] },
    experiment: PARTITION,
    tracedValue: "4",
    measure: (run) => {
      const { lost = 0 } = computeMetrics(run);
      const verdict = lost > 0 ? ` The checker reports ${lost} of the missing values as lost.` : "";
      return { value: classifyDelivery(run), text: `${describeMissing(run)}${verdict}` };
    },
    explanation:
      "Relay sends each value once and never checks that it arrived, so dropped messages are not resent " +
      "after the partition heals. A value can be missing from some nodes without counting as lost. That " +
      "is because the checker follows Maelstrom's rule: a value is lost only if the last read does not " +
      "return it.",
    exercise:
      "Click *All messages* and set the slider under the map to 3 s. On the map, draw a line between the " +
      "first and second columns of nodes to add another partition: more values are lost. Then open " +
      "Settings and click *Remove all steps*: nothing is lost.",
    link: chapter("dealing with failure", "02-performance.md#dealing-with-failure"),
  },
  {
    name: "retry",
    title: "The cost of retries",
    text: [
      "To be sure that a value arrives, a node needs an acknowledgement. The retry strategy resends each " +
        "value once per second until the neighbour acknowledges it. Acknowledgements count as messages too.",
      "Here the retry and relay strategies run side by side, on the same cluster and with the same " +
        "partition.",
    ],
    question: "Retry loses nothing. How many times as many messages as relay does it send?",
    guess: { unit: "times as many" },
    experiment: { ...PARTITION, strategy: "retry", versus: "relay" },
    measure: (retry, relay) => {
      const retryMessages = computeMetrics(retry).serverMessages;
      const relayMessages = computeMetrics(relay).serverMessages;
      const ratio = Number((retryMessages / relayMessages).toFixed(1));
      const sent = `${plural(retryMessages, "message")} versus ${relayMessages.toLocaleString("en")}`;
      const missing = `Retry: ${describeMissing(retry)} Relay: ${describeMissing(relay)}`;
      return { value: ratio, text: `${sent}, ${ratio} times as many. ${missing}` };
    },
    explanation:
      "Every message is now acknowledged, and during the partition the same values are resent every second.",
    exercise:
      "Open Settings, change the second step from *5s heal* to *7s heal*, and click *Run these steps*. The " +
      "table shows that the longer the partition lasts, the more messages retry sends.",
    link: chapter("dealing with failure", "02-performance.md#dealing-with-failure"),
  },
  {
    name: "latency",
    title: "Latency versus messages",
    text: [
      "Twenty-five nodes in a line use the relay strategy. Each value needs only 24 messages, which is " +
        "the minimum, but the value travels one hop at a time. A value's latency is the time from its " +
        "acknowledgement until the last read from which the value is missing.",
      "Gossip Glomers is a series of distributed systems challenges. Challenge 3d allows 30 messages per " +
        "operation (a client's broadcast or read), a median latency of 400 ms and a maximum latency of 600 ms.",
    ],
    question:
      "Each hop takes 100 ms. How long does a value take to travel from n0 to the far end of the line?",
    guess: { unit: "ms" },
    experiment: {
      ...DEFAULT_EXPERIMENT,
      strategy: "relay",
      nodeCount: 25,
      topology: "line",
      rate: 20,
      timeLimitSeconds: 5,
      recoverySeconds: 3,
      steps: [{ atMs: 100, action: "broadcast", value: VALUE, node: "n0" }],
    },
    tracedValue: `${VALUE}`,
    challenge: "3d",
    measure: (run) => ({
      value: propagationMs(run, findValue(run, `${VALUE}`)) ?? 0,
      text: `${describeSpread(run)} Over the whole run: ${describeCost(run)}.`,
    }),
    explanation:
      "It takes 24 hops to get from one end to the other, so a line is cheap but slow. The maximum latency " +
      "is slightly lower than this travel time, because no client happened to read from the last node just " +
      "before the value arrived.",
    exercise:
      "Open Settings and try the *grid*, *tree4* and *total* topologies. The new measurements appear here. " +
      "Only one of the three passes challenge 3d.",
    link: { text: "Gossip Glomers, challenge 3d", url: "https://fly.io/dist-sys/3d/" },
  },
  {
    name: "batching",
    title: "Batching",
    text: [
      "One message can carry many values. If a node waits briefly before forwarding, it can collect " +
        "several values into a single batch. The waiting time is called the batch window.",
      "The tree strategy sends values up to a root node, which sends them down to all the others. Here 25 " +
        "nodes handle the same load twice: once with a 500 ms batch window at the root, and once with no " +
        "batch window.",
    ],
    question: "What percentage of the messages does batching save?",
    guess: { unit: "%" },
    experiment: {
      ...DEFAULT_EXPERIMENT,
      strategy: "tree",
      flushMs: 500,
      versus: "tree",
      versusFlushMs: 0,
      nodeCount: 25,
      rate: 50,
      timeLimitSeconds: 6,
      recoverySeconds: 3,
    },
    challenge: "3e",
    measure: (batched, unbatched) => {
      const ratio =
        computeMetrics(batched).serverMessages / computeMetrics(unbatched).serverMessages;
      const saved = Math.round((1 - ratio) * 100);
      return {
        value: saved,
        text: `${saved}%. With batching: ${describeCost(batched)}. Without: ${describeCost(unbatched)}.`,
      };
    },
    explanation: "Batching trades latency for fewer messages. Each value waits once, at the root.",
    exercise:
      "Open Settings, set the first tree's batch window to 100 ms and then to 1000 ms, and watch the table. " +
      "Challenge 3e allows 20 messages per operation, a median latency of 1 s and a maximum of 2 s. Both " +
      "settings pass.",
    link: { text: "Gossip Glomers, challenge 3e", url: "https://fly.io/dist-sys/3e/" },
  },
  {
    name: "root",
    title: "Losing the root",
    text: [
      "A tree needs few messages, but it has no redundant links. In this cluster of thirteen nodes the " +
        "root is n0, in the middle of the map. The root is killed at 3 s and restarts at 9 s with no " +
        "memory of earlier values.",
    ],
    question:
      "What happens to values that are broadcast to the other nodes while the root is down?",
    guess: { choices: [ON_TIME, LATE, LOST] },
    experiment: {
      ...DEFAULT_EXPERIMENT,
      strategy: "tree",
      fanout: 3,
      nodeCount: 13,
      timeLimitSeconds: 12,
      recoverySeconds: 3,
      steps: [
        { atMs: 3000, action: "kill", nodes: ["n0"] },
        { atMs: 9000, action: "restart", nodes: ["n0"] },
      ],
    },
    measure: (run) => {
      const longest = formatTime(computeMetrics(run).maxLatencyMs ?? 0);
      const text = `${describeMissing(run)} The maximum latency is ${longest}.`;
      return { value: classifyDelivery(run), text };
    },
    explanation:
      "The root's children detect that the root has stopped responding. They choose a new parent and " +
      "exchange the values they are missing. Nothing is lost, but values broadcast during the failover " +
      "are delayed.",
    exercise:
      "Drag the slider to 6.5 s, click n1 on the map and kill it too. Its three children find another route " +
      "to the rest of the cluster. The only missing value is one that a client sent to n1 while it was down.",
    link: chapter("dealing with failure", "02-performance.md#dealing-with-failure"),
  },
  {
    name: "disk",
    title: "Crashes and durability",
    text: [
      "A node that is killed loses everything it had in memory. That is usually harmless, because other " +
        "nodes have copies. Here, though, n4 is isolated at 1 s and acknowledges a client's value at 1.5 s. " +
        "Then n4 is killed at 2 s and restarts at 3 s. The network heals at 4 s.",
      "In this first run, the nodes have no disks.",
    ],
    question: "Does the value survive?",
    guess: { choices: [SURVIVES, DOES_NOT_SURVIVE] },
    experiment: {
      ...DEFAULT_EXPERIMENT,
      strategy: "tree",
      nodeCount: 5,
      rate: 2,
      timeLimitSeconds: 6,
      recoverySeconds: 3,
      steps: [
        { atMs: 1000, action: "isolate", nodes: ["n4"] },
        { atMs: 1500, action: "broadcast", value: VALUE, node: "n4" },
        { atMs: 2000, action: "kill", nodes: ["n4"] },
        { atMs: 3000, action: "restart", nodes: ["n4"] },
        { atMs: 4000, action: "heal" },
      ],
    },
    tracedValue: `${VALUE}`,
    measure: (run) => {
      const holders = countHolders(run, `${VALUE}`);
      const nodes = run.nodes.length;
      const text = `At the end, ${holders} of ${nodes} nodes ${holders === 1 ? "has" : "have"} it.`;
      return { value: holders === nodes ? SURVIVES : DOES_NOT_SURVIVE, text };
    },
    explanation:
      "The only copy was in n4's memory. The verdict is Valid despite the loss, because no in-memory " +
      "protocol could have saved a value that never left the node. A node with a disk persists each value " +
      "before acknowledging it.",
    exercise:
      "Open Settings and give each node a disk. The thick line for n4 in the diagram shows that n4 keeps " +
      "the value through the crash. The value spreads once the network heals.",
    link: { text: "Gossip Glomers, challenge 3c", url: "https://fly.io/dist-sys/3c/" },
  },
];

/** Values count as late if the run's maximum latency exceeds this. */
const LATE_THRESHOLD_MS = 1000;

/** Picks the multiple-choice answer that describes what happened to the run's values. */
function classifyDelivery(run: RunView): string {
  const { maxLatencyMs = 0 } = computeMetrics(run);
  if (countMissing(run) > 0) return LOST;
  return maxLatencyMs > LATE_THRESHOLD_MS ? LATE : ON_TIME;
}
