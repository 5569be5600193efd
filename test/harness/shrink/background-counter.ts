import { Node } from "eddy";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";

/** A scenario in which `backgroundCounter` loses the second add. */
export const TWO_ADDS = '0s ask n0 {"type":"add","delta":1}; 100ms ask n1 {"type":"add","delta":2}';

/** A counter that stores an add 200 ms after acknowledging it, and ignores a rejected cas. */
export const backgroundCounter: NodeFactory = (host) => {
  const node = new Node(host);
  node.on("add", (request) => {
    node.reply(request, { type: "add_ok" });
    const to = request.body["delta"];
    const cas = { type: "cas", key: "sum", from: 0, to, create_if_not_exists: true };
    node.after(200, () => void node.rpc("lin-kv", cas).catch(() => {}));
  });
  node.on("read", async (request) => {
    const { value } = await node
      .rpc("lin-kv", { type: "read", key: "sum" })
      .catch(() => ({ value: 0 }));
    node.reply(request, { type: "read_ok", value });
  });
  return node;
};
