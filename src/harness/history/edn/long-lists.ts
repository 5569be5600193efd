/**
 * Prefix sharing for long lists of integers. A node with thousands of values returns all of them in
 * every read, and each read is usually the previous one plus a few more values. Consecutive reads
 * can therefore share storage, and their common prefix need only be parsed and serialised once.
 */

/** An append-only list of integers, shared by successive reads of one node. */
export class GrowingList {
  readonly items: number[];
  /** The cached text of the first `#cachedLength` items. */
  #cachedText = "";
  #cachedLength = 0;

  constructor(items: number[]) {
    this.items = items;
  }

  /** Returns the first `length` items, separated by spaces. Reuses the cached text if possible. */
  formatPrefix(length: number): string {
    if (length < this.#cachedLength) return this.items.slice(0, length).join(" ");
    if (length > this.#cachedLength) {
      const more = this.items.slice(this.#cachedLength, length).join(" ");
      this.#cachedText = this.#cachedLength === 0 ? more : `${this.#cachedText} ${more}`;
      this.#cachedLength = length;
    }
    return this.#cachedText;
  }
}

/** An EDN vector that is a prefix of a GrowingList. */
export class SharedVector {
  readonly list: GrowingList;
  readonly length: number;

  constructor(list: GrowingList, length: number) {
    this.list = list;
    this.length = length;
  }

  get items(): readonly number[] {
    return this.list.items.slice(0, this.length);
  }

  /** Makes `JSON.stringify` write the vector as a plain array. */
  toJSON(): readonly number[] {
    return this.items;
  }

  /** The items, separated by spaces and without brackets. */
  get text(): string {
    return this.list.formatPrefix(this.length);
  }
}

/** The most recent list parsed from one source, such as a node. */
interface CachedList {
  /** The text that the list was parsed from, without the closing bracket. */
  readonly text: string;
  readonly list: GrowingList;
}

/** Lines shorter than this skip the fast path, because it would not save any time on them. */
const MIN_LINE_LENGTH = 2000;

/** The fast path applies only if the text up to and including the `[` is at most this long. */
const MAX_HEAD_LENGTH = 500;

/** A quick, loose check of the text between the brackets. The real parser validates that text. */
const INTEGERS = /^[-\d,\s]*$/u;

/**
 * Parses the first list in a line. `sourceOf` receives the line's text up to and including the `[`,
 * truncated to `MAX_HEAD_LENGTH`. It returns the source that the list came from, or undefined to
 * skip the fast path. It must return undefined if the text does not end with `[`.
 */
type ReadList<Source> = (
  line: string,
  sourceOf: (head: string) => Source | undefined,
) =>
  | {
      readonly list: SharedVector;
      /** The line with the list's items removed, which leaves `[]`. */
      readonly short: string;
    }
  | undefined;

/**
 * Creates a fast path for long lines that contain a list of integers. If the previous list from the
 * same source is a prefix of the new list, only the remaining items are parsed. The shared prefix
 * is compared as text, which is about 100 times faster than parsing it.
 *
 * The returned function gives undefined if the fast path does not apply to a line.
 *
 * `separator` matches the text between two items; `parse` parses the text between the brackets.
 */
export function makeListReader<Source>(
  separator: RegExp,
  parse: (items: string) => unknown,
): ReadList<Source> {
  const cache = new Map<Source, CachedList>();
  return (line, sourceOf) => {
    if (line.length < MIN_LINE_LENGTH) return undefined;
    const start = line.indexOf("[");
    const head = line.slice(0, Math.min(start + 1, MAX_HEAD_LENGTH));
    const source = sourceOf(head);
    if (source === undefined) return undefined;
    const cached = cache.get(source);
    const hasCachedPrefix = cached !== undefined && line.startsWith(cached.text, start);
    const end = line.indexOf("]", start + (hasCachedPrefix ? cached.text.length : 1));
    const text = line.slice(start, end).trimEnd();
    const rest = hasCachedPrefix ? text.slice(cached.text.length) : "";
    const isExtension = hasCachedPrefix && (rest === "" || separator.test(rest));
    const more = isExtension ? rest.replace(separator, "") : text.slice(1);
    const items = end >= 0 && INTEGERS.test(more) ? parse(more) : undefined;
    if (!isIntegerArray(items)) return undefined;
    const list = isExtension ? cached.list : new GrowingList([]);
    for (const item of items) list.items.push(item);
    if (list.items.length > 0) cache.set(source, { text, list });
    const vector = new SharedVector(list, list.items.length);
    return { list: vector, short: head + line.slice(end) };
  };
}

export function isIntegerArray(value: unknown): value is readonly number[] {
  return (
    Array.isArray(value) &&
    value.every((item) => Number.isSafeInteger(item) && !Object.is(item, -0))
  );
}
