/** Assembles eddy's node, which serves the broadcast, g-set and echo workloads. */

import { BroadcastServer, type ServedWorkload } from "./server.ts";
import { DEFAULT_STRATEGY, STRATEGIES, type StrategyName } from "./strategies/index.ts";
import { type TreeOptions } from "./strategies/tree.ts";
import { malformed } from "../node/errors.ts";
import { type Host } from "../node/host.ts";
import { memberText, stripWhitespace } from "../node/json.ts";
import { Node } from "../node/node.ts";

export interface NodeOptions extends TreeOptions {
  readonly strategy: StrategyName;
  /** Selects the format of `read_ok`. Defaults to broadcast. */
  readonly workload?: ServedWorkload | undefined;
}

export const NODE_DEFAULTS: NodeOptions = { strategy: DEFAULT_STRATEGY };

export function makeNode(host: Host, { strategy, workload, ...options }: NodeOptions): Node {
  const node = new Node(host);
  new BroadcastServer(node, (context) => STRATEGIES[strategy].make(context, options), workload);
  node.on("echo", (request) => {
    const echo = memberText(request.line, ["body", "echo"]);
    if (echo === undefined) throw malformed('echo requires an "echo" field');
    node.reply(request, `{"type":"echo_ok","echo":${stripWhitespace(echo)}}`);
  });
  return node;
}
