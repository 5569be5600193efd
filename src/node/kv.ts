/**
 * Clients for Maelstrom's services: three key-value stores and a timestamp oracle (see Maelstrom's
 * doc/services.md). The services are shared by all nodes, and never crash or get partitioned.
 *
 *     const store = new KV(node, "lin-kv");
 *     await store.write("name", ["any", "JSON"]);
 *     await store.compareAndSet("count", 1, 2);
 *
 * A failed request rejects with an RpcError whose code is `ErrorCode.keyDoesNotExist`,
 * `ErrorCode.preconditionFailed` or `ErrorCode.timeout`. After a timeout, the operation may or may
 * not have taken effect.
 *
 * With `resendMs`, a request can be applied more than once, because the services do not drop
 * duplicates. A `compareAndSet` that succeeded can then reject with `ErrorCode.preconditionFailed`,
 * and a repeated `write` can undo a later one.
 */

import { ErrorCode, RpcError } from "./errors.ts";
import { type Body } from "./message.ts";
import { type Node, type RpcOptions } from "./node.ts";
import { type ServiceName } from "./services.ts";

export interface CompareAndSetOptions {
  /** Create the key if it is missing, regardless of `from`. lww-kv ignores this option. */
  readonly createIfNotExists?: boolean;
}

/**
 * A key-value store. Keys and values can be any JSON.
 *
 * - `lin-kv` is linearizable: a read sees every write that completed before it began.
 * - `seq-kv` is sequentially consistent: a read may be stale, but never older than a state this
 *   node has already seen. A write that changes the store is applied to the latest state, so the
 *   writer's later reads see all earlier writes.
 * - `lww-kv` serves each request from one of two replicas, which never converge.
 */
export class KV {
  readonly #node: Node;
  readonly #service: ServiceName;
  readonly #options: RpcOptions;

  constructor(
    node: Node,
    service: Exclude<ServiceName, "lin-tso">,
    /** Timeout and resend interval for every request. */
    options: RpcOptions = {},
  ) {
    this.#node = node;
    this.#service = service;
    this.#options = options;
  }

  /** Reads a key. Rejects with `ErrorCode.keyDoesNotExist` if the key is missing. */
  async read(key: unknown): Promise<unknown> {
    const { value } = await this.#request({ type: "read", key });
    return value;
  }

  /**
   * Reads a key that holds an integer. If the key is missing and `fallback` is given, resolves with
   * `fallback`. Rejects with `ErrorCode.crash` if the value is not an integer.
   */
  async readInteger(key: unknown, fallback?: number): Promise<number> {
    const value = await this.read(key).catch((error: unknown) => {
      const isMissing = error instanceof RpcError && error.code === ErrorCode.keyDoesNotExist;
      if (isMissing && fallback !== undefined) return fallback;
      throw error;
    });
    if (typeof value === "number" && Number.isSafeInteger(value)) return value;
    const found = `${JSON.stringify(value)} for ${JSON.stringify(key)}`;
    throw new RpcError(ErrorCode.crash, `${this.#service} has ${found}, which is not an integer`);
  }

  /** Sets the value of a key. */
  async write(key: unknown, value: unknown): Promise<void> {
    await this.#request({ type: "write", key, value });
  }

  /**
   * Atomically changes a key's value from `from` to `to`. Rejects with
   * `ErrorCode.preconditionFailed` if the key holds another value, and with
   * `ErrorCode.keyDoesNotExist` if the key is missing.
   */
  async compareAndSet(
    key: unknown,
    from: unknown,
    to: unknown,
    { createIfNotExists = false }: CompareAndSetOptions = {},
  ): Promise<void> {
    await this.#request({ type: "cas", key, from, to, create_if_not_exists: createIfNotExists });
  }

  #request(body: Body): Promise<Body> {
    return this.#node.rpc(this.#service, body, this.#options);
  }
}

/** A client for `lin-tso`, which issues unique, strictly increasing integers starting at 0. */
export class TimestampOracle {
  readonly #node: Node;
  readonly #options: RpcOptions;

  constructor(node: Node, options: RpcOptions = {}) {
    this.#node = node;
    this.#options = options;
  }

  async next(): Promise<number> {
    const { ts } = await this.#node.rpc("lin-tso", { type: "ts" }, this.#options);
    return Number(ts);
  }
}
