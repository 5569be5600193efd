/**
 * Generates unique IDs without coordination. Each ID combines the node's name, a counter, and an
 * incarnation number that the node picks at random when it starts. The incarnation number is needed
 * because the counter resets when the node restarts.
 */

import { type Host, Node, StdioHost } from "eddy";

export function makeNode(host: Host): Node {
  const node = new Node(host);
  const incarnation = node.random();
  let counter = 0;
  node.on("generate", (request) => {
    counter++;
    node.reply(request, { type: "generate_ok", id: `${node.id}-${incarnation}-${counter}` });
  });
  return node;
}

if (import.meta.main) await new StdioHost().run(makeNode);
