/** Log entries in the format of Maelstrom's Go library. */

export function goLine(text: string): string {
  return `2026/03/04 05:06:07 ${text}`;
}

/** The two lines for a handler that returned the error `reason`, given a request with this body. */
export function goFailure(reason: string, body: object = { type: "gossip" }): string {
  const bytes = [...Buffer.from(JSON.stringify(body))].map((byte) => `0x${byte.toString(16)}`);
  const fields = `Src:"n1", Dest:"n0", Body:json.RawMessage{${bytes.join(", ")}}`;
  return goLine(`Exception handling maelstrom.Message{${fields}}:\n${reason}`);
}
