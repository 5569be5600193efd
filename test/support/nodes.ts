/** In-process broadcast nodes. A test can inspect their values without sending a read request. */

import { BroadcastServer } from "../../src/broadcast/server.ts";
import { type NodeOptions } from "../../src/broadcast/make-node.ts";
import { STRATEGIES } from "../../src/broadcast/strategies/index.ts";
import { type Host } from "../../src/node/host.ts";
import { Node } from "../../src/node/node.ts";

export interface InspectableNodes {
  readonly makeProgram: (host: Host) => Node;
  /**
   * Each node's server, by node name. A node's entry is added when the node receives `init`, and is
   * replaced when the node restarts.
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
