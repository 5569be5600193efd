/** In-process nodes whose values a test can inspect without sending a read. */

import { BroadcastServer } from "../../src/broadcast/server.ts";
import { type NodeOptions } from "../../src/broadcast/make-node.ts";
import { STRATEGIES } from "../../src/broadcast/strategies/index.ts";
import { type Host } from "../../src/node/host.ts";
import { Node } from "../../src/node/node.ts";

export interface InspectableNodes {
  readonly makeProgram: (host: Host) => Node;
  /**
   * Each node's server, by node name. A node is added once it has received `init`, and a restart
   * replaces its entry.
   */
  readonly servers: ReadonlyMap<string, BroadcastServer>;
}

export function inspectableNodes({ strategy, ...options }: NodeOptions): InspectableNodes {
  const servers = new Map<string, BroadcastServer>();
  const makeProgram = (host: Host): Node => {
    const node = new Node(host);
    const server = new BroadcastServer(node, (context) => {
      servers.set(node.id, server);
      STRATEGIES[strategy].make(context, options);
    });
    return node;
  };
  return { makeProgram, servers };
}
