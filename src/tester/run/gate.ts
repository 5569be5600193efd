/**
 * The gate between nodes and network: every line that a node writes is checked here, as Maelstrom
 * checks it (process.clj, net.clj `validate-msg`). Where Maelstrom stays silent, this reports.
 */

import { isClient } from "../../node/message.ts";
import { type Clients } from "./clients.ts";
import { type Network } from "./network.ts";
import { type NodeOutput } from "./nodes/cluster.ts";
import { type Incidents, type ViolationKind } from "./incidents.ts";
import { type RunOptions } from "./options.ts";
import { BadLine, makeMessageReader, type WireMessage } from "./wire.ts";

interface GateContext {
  readonly network: Network;
  readonly clients: Clients;
  readonly incidents: Incidents;
  readonly options: Pick<RunOptions, "nodes" | "isFaithful">;
  /** The key under which the answer to a read has all values of a set. */
  readonly shownAs: string | undefined;
  /** Called for each message of a node to another. Whether it is one too many. */
  isStorm(): boolean;
}

export interface Gate extends NodeOutput {
  /** A node that starts again is heard again: Maelstrom reads each process in its own thread. */
  started(name: string): void;
  /** A node has answered its `init`, so it knows its name. */
  initialized(name: string): void;
}

export function makeGate(context: GateContext): Gate {
  const { network, clients, incidents, options, shownAs, isStorm } = context;
  const { nodes, isFaithful } = options;
  /** Who was started, each time. */
  const starts: string[] = [];
  /** Who has not answered its `init` yet. */
  const starting = new Set<string>();
  const read = makeMessageReader(shownAs);

  function hear(name: string, line: string, isCut: boolean): void {
    if (!incidents.hears(name)) return;
    let message: WireMessage;
    try {
      message = read(name, line);
    } catch (error) {
      if (!(error instanceof BadLine)) throw error;
      const second = line.search(SECOND_MESSAGE);
      // Python's print writes the line feed after the message: then two have one line, and the next is empty.
      const pair =
        line === ""
          ? incidents.warnings.find(({ kind }) => kind === "rest-of-line")?.message
          : undefined;
      if (second > 0 || pair?.includes("}{")) {
        const text = `Node ${name} interleaved two messages on stdout. If several threads write, guard stdout with a lock.`;
        return incidents.violate("bad-line", name, text, line.slice(Math.max(0, second - 40)));
      }
      const isEarly = starting.has(name) && /^\s*\{.*"body"/u.test(line);
      const text = isEarly ? tooEarly(name, error.message) : badLine(name, error.message, isCut);
      incidents.violate(isEarly ? "too-early" : "bad-line", name, text, line);
      return;
    }
    const { src, dest, body, content, oddity } = message;
    if (oddity !== undefined)
      incidents.warn(oddity.kind, name, `Node ${name} wrote ${oddity.text}`, line);
    if (!network.has(dest)) {
      const [kind, text] = whyNotTo(name, dest);
      if (kind === "late-answer" && !isFaithful) incidents.warn(kind, name, text, line);
      else incidents.violate(kind, name, text, line);
    } else if (!network.has(src)) {
      const [kind, text] = whyNotFrom(name, src);
      incidents.violate(kind, name, text, line);
    } else {
      if (src !== name) {
        const text = `Node ${name} sent a message as ${src}. Set src to "${name}".`;
        incidents.warn("foreign-source", name, text, line);
      }
      network.send(src, dest, body, content);
      if (!isClient(dest) && isStorm()) {
        const text =
          `Message storm: ${network.counts.servers.messages} messages and still growing. Forward a value only ` +
          "the first time you see it, do not reply to replies, and wait before retrying. Last message:";
        incidents.violate("overload", undefined, text, line);
      }
    }
  }

  /** The receiver is not in the network. */
  function whyNotTo(name: string, dest: string): [ViolationKind, string] {
    if (nodes.includes(dest)) {
      const text =
        `Node ${name} sent a message to ${dest} before ${dest} had started. Nodes start one at a time. ` +
        "Before sending to other nodes, wait for the topology, a client request or a message from " +
        "another node: each means that all nodes are up.";
      return ["too-early", text];
    }
    if (clients.wasOpened(dest)) {
      const text =
        `Node ${name} replied to client ${dest} after it had disconnected. Clients time out after 5 s, ` +
        "and the client that sends init disconnects after the first reply. Maelstrom would ignore " +
        "this node from now on.";
      return ["late-answer", text];
    }
    const what = isClient(dest) ? "client" : "node";
    return ["stranger", `Node ${name} sent a message to unknown ${what} ${JSON.stringify(dest)}.`];
  }

  /** The sender is not in the network. */
  function whyNotFrom(name: string, src: string): [ViolationKind, string] {
    const [given, right] = [JSON.stringify(src), `must be "${name}"`];
    if (starting.has(name)) {
      return ["too-early", tooEarly(name, `src is ${given}, but ${right}`)];
    }
    const text = `Node ${name} sent a message with unknown src ${given}. Set src to "${name}".`;
    return ["stranger", text];
  }

  return {
    wrote(name, written) {
      // A carriage return ends a line as well: Maelstrom's reader is Java's readLine.
      const lines = written.includes("\r") ? written.replace(/\r$/u, "").split("\r") : [written];
      for (const line of lines) hear(name, line, lines.length > 1);
      return !incidents.isMuted(name);
    },
    ended(name, { exitCode, signal, hasWritten, startError, details }) {
      if (startError !== undefined) {
        incidents.violate(
          "no-start",
          name,
          `Node ${name} failed to start: ${startError}.\n${details}`,
        );
        return;
      }
      const how = signal === null ? `exited with code ${exitCode}` : `was killed by ${signal}`;
      const when = hasWritten ? "during the test" : "before writing any output";
      const again =
        starts.indexOf(name) < starts.lastIndexOf(name)
          ? ". It had been killed and restarted, and a restarted node receives init but no topology"
          : "";
      incidents.violate("early-exit", name, `Node ${name} ${how} ${when}${again}.\n${details}`);
    },
    violated(name, what, kind: ViolationKind = "bad-line") {
      if (!incidents.isMuted(name)) incidents.violate(kind, name, what);
    },
    started(name) {
      incidents.unmute(name);
      starts.push(name);
      starting.add(name);
    },
    initialized: (name) => void starting.delete(name),
  };
}

/** A message that begins within a line. */
const SECOND_MESSAGE = /(?!^)\{\s*"(?:src|dest|body)"\s*:/u;

/** A node learns its own name, and those of the others, from `init`. */
function tooEarly(name: string, reason: string): string {
  return (
    `Node ${name} sent an invalid message before replying to init: ${reason}. A node learns its ID ` +
    "from init, but messages from other nodes can arrive earlier. Queue them until init has been " +
    "handled."
  );
}

function badLine(name: string, reason: string, isCut: boolean): string {
  const hint = isCut ? " A carriage return ends a line, as in Maelstrom." : "";
  return (
    `Node ${name} wrote a line to stdout that is not a valid message: ${reason}. ` +
    `Write one JSON message per line, and log to stderr.${hint}`
  );
}
