/**
 * The `eddy` entry point. It exports the library for writing nodes, and the host that connects a
 * node to stdin and stdout.
 */

export { ErrorCode, RpcError } from "./node/errors.ts";
export { type Host, LOG_LEVELS, type LogLevel, type NodeProgram } from "./node/host.ts";
export { type CompareAndSetOptions, KV, TimestampOracle } from "./node/kv.ts";
export { type Body, isClient, type Message } from "./node/message.ts";
export { type Handler, Node, type RpcOptions } from "./node/node.ts";
export { type ServiceName } from "./node/services.ts";
export { StdioHost } from "./node/stdio/host.ts";
export { type Timer } from "./node/timers.ts";

// An alias of `NodeProgram`, kept for compatibility with earlier releases.
export { type NodeProgram as Guest } from "./node/host.ts";
