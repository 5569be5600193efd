/** This node's neighbours in the topology that Maelstrom suggests. */

import { malformed } from "../node/errors.ts";
import { isObject } from "../node/json.ts";
import { type Node } from "../node/node.ts";
import { grid } from "../node/topology.ts";

/**
 * How long to wait for a `topology` message once the cluster is up. Maelstrom sends that message
 * right after the last `init`, so if it has not arrived by this timeout, it is not coming.
 */
const TOPOLOGY_TIMEOUT_MS = 1000;

/** The warning about invalid neighbours lists at most this many IDs. */
const MAX_LOGGED_IDS = 20;

/** An immutable list of node IDs. */
export class Neighbours {
  readonly all: readonly string[];
  /** The results of `except`. They are cached because `except` runs for every forwarded value. */
  readonly #allExcept = new Map<string, readonly string[]>();

  constructor(nodeIds: readonly string[]) {
    this.all = nodeIds;
  }

  /** Returns all neighbours other than `id`. If `id` is not a neighbour, returns the whole list. */
  except(id: string): readonly string[] {
    if (!this.all.includes(id)) return this.all;
    let others = this.#allExcept.get(id);
    if (others === undefined) {
      others = this.all.filter((neighbour) => neighbour !== id);
      this.#allExcept.set(id, others);
    }
    return others;
  }
}

/** Receives the current neighbours, and those of them that were not neighbours before. */
export type TopologyListener = (neighbours: Neighbours, added: Neighbours) => void;

/**
 * Tracks the current neighbours. Maelstrom does not resend `topology` to a node that restarts, so
 * that node uses the neighbours restored from its disk. If nothing was restored, the node falls
 * back to Maelstrom's default topology, the grid.
 */
export class Topology {
  readonly #node: Node;
  readonly #onChange: TopologyListener;
  /** Undefined until the first topology is known. */
  #neighbours: Neighbours | undefined;

  constructor(node: Node, restored: readonly string[] | undefined, onChange: TopologyListener) {
    this.#node = node;
    this.#onChange = onChange;
    node.onUp(() => {
      if (restored !== undefined) this.#setNeighbours(restored);
      node.after(TOPOLOGY_TIMEOUT_MS, () => {
        if (this.#neighbours !== undefined) return;
        this.#setNeighbours(grid(node.nodeIds).get(node.id) ?? []);
      });
    });
  }

  /**
   * Applies the `topology` field of a request, `{node: [neighbour, …], …}`, and returns the new
   * neighbours. Throws a malformed-request error if the field is invalid.
   */
  update(topology: unknown): Neighbours {
    if (!isObject(topology)) throw malformed("topology must map node IDs to arrays of node IDs");
    let ownNeighbours: readonly string[] = [];
    for (const [id, neighbours] of Object.entries(topology)) {
      if (!isStringArray(neighbours)) {
        throw malformed(`the neighbours of ${id} must be an array of node IDs`);
      }
      if (id === this.#node.id) ownNeighbours = neighbours;
    }
    return this.#setNeighbours(ownNeighbours);
  }

  #setNeighbours(ids: readonly string[]): Neighbours {
    const node = this.#node;
    const unique = [...new Set(ids)];
    const valid = unique.filter((id) => node.isOther(id));
    const invalid = unique.filter((id) => !node.isOther(id)).slice(0, MAX_LOGGED_IDS);
    if (invalid.length > 0) {
      node.log(
        "warn",
        `Ignoring neighbours that are not peers of this node: ${invalid.join(", ")}`,
      );
    }
    node.log("info", `neighbours: ${valid.join(", ") || "none"}`);

    const previous = new Set(this.#neighbours?.all);
    this.#neighbours = new Neighbours(valid);
    this.#onChange(this.#neighbours, new Neighbours(valid.filter((id) => !previous.has(id))));
    return this.#neighbours;
  }
}

export function isStringArray(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === "string");
}
