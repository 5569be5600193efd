/** The files of a correct echo node that cannot finish loading in virtual time. */
export const STUCK_IMPORT: Readonly<Record<"delay.ts" | "node.ts", string>> = {
  "delay.ts": "await Bun.sleep(5);",
  "node.ts": `import { Node, StdioHost } from "eddy";
import "./delay.ts";
export function makeNode(host) {
  const node = new Node(host);
  node.on("echo", (request) => node.reply(request, { type: "echo_ok", echo: request.body.echo }));
  return node;
}
if (import.meta.main) await new StdioHost().run(makeNode);`,
};
