/** Bounds-checked indexing, for places where a default value would hide a bug. */
export function itemAt<Item>(list: ArrayLike<Item>, index: number): Item {
  const item = list[index];
  if (item !== undefined) return item;
  throw new RangeError(`Index ${index} is out of range for a list of length ${list.length}`);
}

/** Binary search for the first index where `predicate` holds, or the list's length. The predicate must be monotonic. */
export function binarySearch<Item>(
  list: ArrayLike<Item>,
  predicate: (item: Item) => boolean,
): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (predicate(itemAt(list, middle))) high = middle;
    else low = middle + 1;
  }
  return low;
}
