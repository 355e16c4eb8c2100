/** An index has at most so many entries in the table of all prefixes, which is often built anew. */
export const MAX_ENTRIES = 8;

/** The prefixes of one index. */
export class Prefixes {
  /** Sorted, and none begins with another. */
  readonly #sorted: readonly string[];
  /** Every covered key begins with one of these. Beyond {@link MAX_ENTRIES}, neighbours share one. */
  readonly entries: readonly string[];

  constructor(prefixes: readonly string[]) {
    const sorted = shortest(prefixes);
    const run = Math.ceil(sorted.length / MAX_ENTRIES);
    const entries: string[] = [];
    for (let i = 0; i < sorted.length; i += run) {
      const last = Math.min(i + run, sorted.length) - 1;
      entries.push(commonStart(sorted[i] as string, sorted[last] as string));
    }
    this.#sorted = sorted;
    this.entries = shortest(entries);
  }

  /** Only the last prefix that is not after the key can begin it. */
  covers(key: string): boolean {
    const sorted = this.#sorted;
    let low = 0;
    for (let high = sorted.length - 1; low < high; ) {
      const middle = (low + high + 1) >>> 1;
      if ((sorted[middle] as string) <= key) low = middle;
      else high = middle - 1;
    }
    return key.startsWith(sorted[low] as string);
  }
}

/** Sorts them, and leaves out those whose keys a shorter one covers. */
function shortest(prefixes: readonly string[]): string[] {
  const kept: string[] = [];
  for (const prefix of prefixes.toSorted())
    if (kept.length === 0 || !prefix.startsWith(kept.at(-1) as string)) kept.push(prefix);
  return kept;
}

function commonStart(a: string, b: string): string {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return a.slice(0, length);
}
