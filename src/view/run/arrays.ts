/**
 * Returns `list[index]`, or throws if there is no such item. Returning a default value instead
 * could hide a bug.
 */
export function itemAt<Item>(list: ArrayLike<Item>, index: number): Item {
  const item = list[index];
  if (item !== undefined) return item;
  throw new RangeError(`Index ${index} is out of range for a list of length ${list.length}`);
}

/**
 * Returns the first index at which `predicate` is true, or the list's length if there is none. Once
 * the predicate is true for an item, it must be true for all later items.
 */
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
