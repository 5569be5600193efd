/**
 * A priority queue ordered by (time, sequence), implemented as a binary min-heap. Each item stores
 * its own heap index, so any item, not only the earliest, can be removed in O(log n).
 */

export interface Scheduled {
  timeMs: number;
  /** Unique per item. Breaks ties between equal times, lowest first. */
  sequence: number;
  /** The item's position in the heap, maintained by the queue. */
  index: number;
}

export class TimeQueue<Item extends Scheduled> {
  readonly #heap: Item[] = [];

  get size(): number {
    return this.#heap.length;
  }

  /** The earliest item, or undefined if the queue is empty. */
  get first(): Item | undefined {
    return this.#heap[0];
  }

  add(item: Item): void {
    this.#heap.push(item);
    this.#siftUp(item, this.#heap.length - 1);
  }

  /** Removes and returns the earliest item, or undefined if the queue is empty. */
  take(): Item | undefined {
    const first = this.#heap[0];
    if (first !== undefined) this.remove(first);
    return first;
  }

  /** Removes an item. Does nothing if it is not in the queue. */
  remove(item: Item): void {
    if (this.#heap[item.index] !== item) return;
    const last = this.#heap.pop();
    if (last === undefined || last === item) return;
    this.#siftUp(last, item.index);
    this.#siftDown(last, last.index);
  }

  #siftUp(item: Item, from: number): void {
    let index = from;
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parent = this.#heap[parentIndex];
      if (parent === undefined || !isBefore(item, parent)) break;
      this.#place(parent, index);
      index = parentIndex;
    }
    this.#place(item, index);
  }

  #siftDown(item: Item, from: number): void {
    let index = from;
    for (;;) {
      const left = this.#heap[2 * index + 1];
      const right = this.#heap[2 * index + 2];
      const child =
        right !== undefined && left !== undefined && isBefore(right, left) ? right : left;
      if (child === undefined || !isBefore(child, item)) break;
      const childIndex = child.index;
      this.#place(child, index);
      index = childIndex;
    }
    this.#place(item, index);
  }

  #place(item: Item, index: number): void {
    this.#heap[index] = item;
    item.index = index;
  }
}

function isBefore(first: Scheduled, second: Scheduled): boolean {
  if (first.timeMs !== second.timeMs) return first.timeMs < second.timeMs;
  return first.sequence < second.sequence;
}
