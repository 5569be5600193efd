/** The item at an index that a list is meant to have. Throws where a default would hide a mistake. */
export function itemAt<Item>(list: ArrayLike<Item>, index: number): Item {
  const item = list[index];
  if (item !== undefined) return item;
  throw new RangeError(`Index ${index} is out of range for a list of length ${list.length}`);
}

/** Where a sorted list begins to hold what is wanted: it holds nothing else from there on. */
export function firstWhere<Item>(list: ArrayLike<Item>, isWanted: (item: Item) => boolean): number {
  let [low, high] = [0, list.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isWanted(itemAt(list, middle))) high = middle;
    else low = middle + 1;
  }
  return low;
}
