import type { PrefixPage, PrefixView } from '../../../status/api-data-types.ts';
import type { DataRequest, Dialogue } from './dialogue.ts';
import { escaped } from './escapes.ts';
import type { Excerpt } from './excerpts.ts';
import { MAX_SCAN_COUNT, PAGE_KEYS, Scan } from './key-list.ts';

/** A request ends once it has this many prefixes, or a page of keys to describe. */
const MAX_PREFIXES = 500;

/** Counts names by their next part after a prefix. */
class Tally {
  /** The names without a further separator. */
  readonly leaves: Excerpt[] = [];
  readonly prefixes = new Map<string, { readonly first: Excerpt; keys: number }>();
  readonly #start: number;
  readonly #separator: string;

  constructor(prefix: string, separator: string) {
    this.#start = prefix.length;
    this.#separator = separator;
  }

  add(name: Excerpt): void {
    const at = name.text.indexOf(this.#separator, this.#start);
    if (at < 0) {
      this.leaves.push(name);
      return;
    }
    const prefix = name.text.slice(0, at + this.#separator.length);
    const known = this.prefixes.get(prefix);
    if (known === undefined) this.prefixes.set(prefix, { first: name, keys: 1 });
    else known.keys++;
  }

  /** The names that are shown as keys: the leaves, and those that are alone with their prefix. */
  get shown(): Excerpt[] {
    const alone = [...this.prefixes.values()].filter(({ keys }) => keys === 1);
    return [...this.leaves, ...alone.map(({ first }) => first)];
  }
}

/** Groups the keys of the next stretch of the scan. The client adds up the stretches. */
export function* keyPrefixes(request: DataRequest): Dialogue<PrefixPage> {
  const prefix = request.parameters['prefix'] ? request.bytes('prefix') : '';
  const separator = request.parameters['separator'] ? request.bytes('separator') : ':';
  const scan = new Scan(request, prefix);
  const tally = new Tally(prefix, separator);
  let count = PAGE_KEYS;
  while (scan.goesOn && tally.prefixes.size < MAX_PREFIXES && tally.shown.length < 2 * PAGE_KEYS) {
    for (const name of yield* scan.next(count, 'type')) tally.add(name);
    if (tally.shown.length < PAGE_KEYS) count = Math.min(MAX_SCAN_COUNT, 2 * count);
  }
  const page = yield* scan.page(tally.shown);
  const views = new Map(page.items.map((view) => [view.key, view]));
  const prefixes = [...tally.prefixes].flatMap(([bytes, { first, keys }]): PrefixView[] => {
    const only = keys === 1 ? views.get(escaped(first.text)) : null;
    // A lone key without a description has been deleted meanwhile.
    return only === undefined ? [] : [{ prefix: escaped(bytes), keys, only }];
  });
  const items = tally.leaves.flatMap(({ text }) => views.get(escaped(text)) ?? []);
  return { ...page, items, prefixes };
}
