interface Named {
  readonly name: string;
}

/** Index of the item with this name among items in name order; -1 if it is missing. */
export function indexOfName(items: readonly Named[], name: string): number {
  const index = placeOfName(items, name);
  return items[index]?.name === name ? index : -1;
}

/** Inserts an item, whose name must be new, in its place. */
export function insertByName<T extends Named>(items: T[], item: T): void {
  items.splice(placeOfName(items, item.name), 0, item);
}

/** Index of the first item whose name is not before this one. */
export function placeOfName(items: readonly Named[], name: string): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((items[middle] as Named).name < name) low = middle + 1;
    else high = middle;
  }
  return low;
}
