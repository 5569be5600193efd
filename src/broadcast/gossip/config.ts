/**
 * Tuning constants of the gossip protocol, each with the reason for its value. Nodes exchange
 * `push` messages. A push either carries new values, or is part of a sync, in which two nodes
 * compare what they have in order to repair a loss. See README.md for details.
 *
 * Repair timeouts are counted in ticks of a periodic timer. A tick lasts one retransmission
 * timeout, which is derived from the measured round-trip time (RTT) as in TCP, so the timeouts
 * adapt to the network. Counting ticks has a second benefit. A stall of any length counts as a
 * single tick, so a process that resumes after a stall does not suspect its peers of having failed.
 */

// Ticks and RTT

/**
 * Shortest tick. Keeps an idle node on a fast network from waking more than four times a second.
 */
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
 * The number of RTT samples needed before a peer can be suspected after only `SUSPECT_TICKS`. With
 * fewer samples, all of them could be unusually low by chance, and the ticks would be too short.
 */
export const MIN_RTT_SAMPLES = 4;

/**
 * The process is considered to have stalled if a tick is overdue by more than this. An RTT sample
 * taken then is discarded, because it would measure the stall. The threshold is well above ordinary
 * timer jitter, and a shorter stall barely affects the RTT estimate.
 */
export const STALL_THRESHOLD_MS = 250;

// Loss and failure detection

/**
 * Ticks to wait for an acknowledgement before starting a sync. In a tree, this allows one tick for
 * the value to reach the parent, one for the parent's batching window, and one for the batch that
 * carries the acknowledgement to come back.
 */
export const ACK_TIMEOUT_TICKS = 3;

/**
 * A peer is suspected of having failed when a sync request is unanswered after this many ticks. The
 * request may be sent at the very end of the first tick, so it takes two ticks to be sure that a
 * full retransmission timeout has passed.
 */
export const SUSPECT_TICKS = 2;

/**
 * A peer is presumed dead when a sync request is unanswered after this many ticks. The request has
 * been sent several times by then, so random loss is an unlikely explanation.
 */
export const DEAD_TICKS = 6;

// Retry backoff

/**
 * For this many ticks, an unanswered sync request is retried on every tick. Most losses are
 * isolated, so an early retry usually succeeds.
 */
export const EAGER_RETRY_TICKS = 3;

/**
 * After `EAGER_RETRY_TICKS`, the retry interval starts at two ticks and grows with the outage, up
 * to the outage's length divided by this number. When the network heals after a long outage, the
 * wait for the next retry is therefore short compared with the outage.
 */
export const BACKOFF_DIVISOR = 16;

/**
 * Longest retry interval. It leaves time to converge within Maelstrom's recovery period of 10 s,
 * however long the partition lasted. Must be at least twice `MAX_TICK_MS`, because the interval is
 * at least two ticks.
 */
export const MAX_BACKOFF_MS = 7000;

// Message sizes, in characters of JSON

/**
 * A node keeps its values in logs, and sends them in segments. A segment is a range of consecutive
 * values from one log. Values are added to a segment until it reaches or exceeds this size. The
 * receiver then requests the remaining values.
 */
export const MAX_SEGMENT_CHARS: number = 2 ** 19;

/**
 * Limit on the total size of the values in one push. It is large enough for the largest possible
 * segment, and small enough to keep the push within the line length that a node accepts.
 */
export const MAX_PUSH_CHARS: number = 2 ** 21;

/**
 * Limit on the total size of the values in a sync request. The limit is low because requests are
 * retried, and because the peer may already have the values. If the response shows that the peer
 * lacks some values, they are sent in a later push.
 */
export const MAX_SYNC_REQUEST_CHARS: number = 2 ** 14;

// The `tree` strategy

/**
 * Largest cluster that forms a star. In a star every value takes at most two hops and one node
 * builds all batches, which minimises both latency and message count.
 */
export const MAX_STAR_NODES = 64;

/**
 * The number of children per node in larger clusters. It is small enough to limit the root's load,
 * and large enough for a root with two levels below it to cover 1,057 nodes.
 */
export const LARGE_CLUSTER_FANOUT = 32;

/**
 * The default batching window is `WINDOW_RTT_FACTOR` × RTT + `WINDOW_SLACK_MS`. Suppose that a
 * client broadcasts its next value as soon as a batch reaches the client's node. That value arrives
 * at the root one RTT after the batch left. The window is slightly longer than one RTT so that the
 * value joins the next batch instead of just missing it.
 */
export const WINDOW_RTT_FACTOR = 1.04;
export const WINDOW_SLACK_MS = 2;

/**
 * Cap on the default batching window, which bounds the latency that batching adds on slow networks.
 */
export const MAX_WINDOW_MS = 1000;

/**
 * After this long without a batch, a node syncs with any parent or child that seems to be behind. A
 * node normally notices a lost batch when the next batch arrives, so without this sync, the loss of
 * the last batch would go unnoticed. The delay is twice `MAX_WINDOW_MS`, so that it never elapses
 * under steady load.
 */
export const TAIL_LOSS_PROBE_MS = 2000;

/**
 * A parent sends a heartbeat to any child to which it has sent nothing for this long. A restarted
 * node stays silent until it receives a message, so this interval bounds how long a restarted child
 * goes without values. The interval also determines the message rate of an idle cluster.
 */
export const HEARTBEAT_MS = 8000;

/**
 * A child sends a sync request to a parent that has been silent for this long. The timeout is one
 * heartbeat interval, plus a margin for the heartbeat's delivery.
 */
export const PARENT_TIMEOUT_MS = 10_000;

/**
 * A node that has lost its parent is an orphan. It looks for a new parent among this many nodes,
 * taken from the start of the sorted node IDs, plus one random node. All orphans thus try the same
 * first candidates, so they converge on one root without an election.
 */
export const ROOT_CANDIDATES = 4;

// The `direct` strategy

/**
 * The longest time for which an acknowledgement is held back so that it can be piggybacked on a
 * value. Acknowledging each value immediately would double the message count.
 */
export const DIRECT_ACK_DELAY_MS = 3000;

/**
 * Interval between syncs with a random peer. These syncs are needed only when a node crashes after
 * its values have reached only part of the cluster. That is rare, so the interval is long, which
 * keeps an idle cluster quiet.
 */
export const ANTI_ENTROPY_INTERVAL_MS = 6000;
