/**
 * Tuning constants of the gossip protocol, each with the reason for its value.
 *
 * Repair timeouts are counted in ticks. A tick lasts one retransmission timeout, as TCP derives it
 * from the measured round-trip time (RTT), so the timeouts adapt to the network. Counting ticks also
 * keeps a stalled process from suspecting its peers: a stall of any length is a single tick.
 */

// Ticks and RTT

/** Shortest tick. Keeps an idle node on a fast network from waking more than four times a second. */
export const MIN_TICK_MS = 250;

/**
 * Longest tick, which bounds how long a loss goes unnoticed. RTT samples are capped at this value
 * too, so that one outlier cannot dominate the estimate.
 */
export const MAX_TICK_MS = 3500;

/**
 * RTT assumed until the first sample. It makes the first tick 700 ms, which is long enough to avoid
 * spurious retries at one-way latencies of up to 300 ms.
 */
export const INITIAL_RTT_MS = 140;

/**
 * RTT samples needed before the estimate is trusted to detect a failure early. Fewer samples could
 * all be fast by chance.
 */
export const MIN_RTT_SAMPLES = 4;

/**
 * A tick that is overdue by more than this means that the process was stalled. It is well above
 * ordinary timer jitter, and a shorter stall barely affects the RTT estimate.
 */
export const STALL_THRESHOLD_MS = 250;

// Loss and failure detection

/**
 * Ticks to wait for an acknowledgement before starting a sync: one for the value to reach the
 * parent, one for the parent's batching window, and one for the batch to come back.
 */
export const ACK_TIMEOUT_TICKS = 3;

/**
 * A peer is suspected when a sync request is unanswered after this many ticks. The request may go
 * out at the very end of the first tick, so only the second guarantees a full timeout.
 */
export const SUSPECT_TICKS = 2;

/**
 * A peer is presumed dead when a sync request is unanswered after this many ticks. The request has
 * been sent several times by then, so random loss is an unlikely explanation.
 */
export const DEAD_TICKS = 6;

// Retry backoff

/** A sync request is retried on each of its first ticks, because most losses are isolated. */
export const EAGER_RETRY_TICKS = 3;

/**
 * After that, the retry interval grows with the outage, up to its length divided by this number. A
 * heal is therefore noticed with a delay that is small relative to the outage.
 */
export const BACKOFF_DIVISOR = 16;

/**
 * Longest retry interval. It leaves time to converge within Maelstrom's recovery period of 10 s,
 * however long the partition lasted. Must be at least two ticks of `MAX_TICK_MS`.
 */
export const MAX_BACKOFF_MS = 7000;

// Message sizes, in characters of JSON

/** A segment ends with the value that reaches this size. The receiver requests the remainder. */
export const MAX_SEGMENT_CHARS: number = 2 ** 19;

/**
 * Budget for the values in one push. It holds the largest possible segment, and keeps the push
 * within the line length that a node accepts.
 */
export const MAX_PUSH_CHARS: number = 2 ** 21;

/**
 * Budget for the values in a sync request. It is small because requests are retried and the peer
 * may already have the values. If it does not, its response shows that and the rest follows.
 */
export const MAX_SYNC_REQUEST_CHARS: number = 2 ** 14;

// The `tree` strategy

/**
 * Largest cluster that forms a star. In a star every value takes at most two hops and one node
 * builds all batches, which minimises both latency and message count.
 */
export const MAX_STAR_NODES = 64;

/** Children per node in larger clusters. It spreads the root's load, yet two levels hold 1,057 nodes. */
export const LARGE_CLUSTER_FANOUT = 32;

/**
 * The default batching window is `WINDOW_RTT_FACTOR` × RTT + `WINDOW_SLACK_MS`. A client that reacts
 * to one batch gets its next value to the root one RTT later. A slightly longer window lets that
 * value join the next batch instead of just missing it.
 */
export const WINDOW_RTT_FACTOR = 1.04;
export const WINDOW_SLACK_MS = 2;

/** Cap on the default batching window, which bounds the latency that batching adds on slow networks. */
export const MAX_WINDOW_MS = 1000;

/**
 * After this long without a batch, a node syncs with the tree neighbours that seem to be behind.
 * A lost batch is normally revealed by the next one, which does not work for the last. Twice
 * `MAX_WINDOW_MS`, so that it does not trigger under load.
 */
export const TAIL_LOSS_PROBE_MS = 2000;

/**
 * Longest time for which a parent sends a child nothing. A restarted node must not send until it has
 * received a message, so this bounds how long it stays empty. It also sets the idle message rate.
 */
export const HEARTBEAT_MS = 8000;

/** A child probes a parent that has been silent this long: one heartbeat, plus slack for its delay. */
export const PARENT_TIMEOUT_MS = 10_000;

/**
 * A node without a parent probes this many nodes from the start of the sorted list. All orphans
 * probe the same nodes, so they converge on one root without an election.
 */
export const ROOT_CANDIDATES = 4;

// The `direct` strategy

/**
 * How long an acknowledgement may wait to be piggybacked on a value. Acknowledging every value at
 * once would double the message count.
 */
export const DIRECT_ACK_DELAY_MS = 3000;

/**
 * Interval between syncs with a random peer. These only matter after a crash, to spread values that
 * reached part of the cluster, so the interval is long to keep an idle cluster quiet.
 */
export const ANTI_ENTROPY_INTERVAL_MS = 6000;
