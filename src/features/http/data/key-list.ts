import type { TypeName } from '../../../keyspace/collection.ts';
import type { KeyPage, KeyType, KeyView } from '../../../status/api-data-types.ts';
import { type DataRequest, type Dialogue, NIL, numberIn, RequestError } from './dialogue.ts';
import { escaped, patternOf } from './escapes.ts';
import { type Excerpt, excerpt } from './excerpts.ts';

const LENGTH_COMMANDS: Readonly<Record<TypeName, string | null>> = {
  string: 'strlen',
  hash: 'hlen',
  list: 'llen',
  set: 'scard',
  zset: 'zcard',
  stream: 'xlen',
  'ReJSON-RL': null,
  'MBbloom--': 'bf.card',
};
export const KEY_TYPES: readonly KeyType[] = Object.keys(LENGTH_COMMANDS) as TypeName[];

export const PAGE_KEYS = 100;
const BIGGEST_KEYS = 50;
/** SCAN can return far more than a page from a crowded slot. Further keys are only named. */
const MAX_DESCRIBED = 2000;
/** Keys for one SCAN, and for one pipeline of MEMORY USAGE: other clients wait a few ms for each. */
export const MAX_SCAN_COUNT = 5000;
const MAX_MEASURED = 1000;
/** A request returns its cursor after so many ms, or calls of SCAN. */
const SLICE_MS = 250;
const MAX_SCANS = 200;
/** Milliseconds for which a finished page waits for the number of all keys. */
const TOTAL_MS = 1000;
const WITHOUT_WILDCARDS = /^(?:[^*?[\\]|\\.)+$/s;

/** One request's share of a scan over all groups. */
export class Scan {
  readonly #request: DataRequest;
  readonly #prefix: string;
  readonly #pattern: string;
  readonly #type: KeyType | null;
  readonly #deadline: number;
  readonly #isFirst: boolean;
  #cursor: string | null;
  #calls = 0;
  #scanned = 0;
  #hidden = 0;

  /** Names that do not begin with `prefix` are passed over. */
  constructor(request: DataRequest, prefix = '') {
    const { pattern, type, cursor = '0' } = request.parameters;
    if (!/^\d{1,19}$/.test(cursor))
      throw new RequestError(400, 'The cursor is not one of this scan');
    this.#request = request;
    this.#prefix = prefix;
    this.#pattern = patternOf(pattern || '*');
    this.#type = type ? request.choice('type', KEY_TYPES) : null;
    this.#deadline = request.server.now() + SLICE_MS;
    this.#isFirst = cursor === '0';
    this.#cursor = cursor;
  }

  get goesOn(): boolean {
    const hasTime = this.#calls === 0 || this.#request.server.now() < this.#deadline;
    return this.#cursor !== null && this.#calls < MAX_SCANS && hasTime;
  }

  /** The next names on which the user may run `command`. */
  *next(count: number, ...command: string[]): Dialogue<Excerpt[]> {
    this.#request.requireEnabled([command]);
    const names = (yield* this.#names(count)).filter(({ text }) => text.startsWith(this.#prefix));
    const allowed = names.filter(({ text }) => this.#request.allows([...command, text]));
    // A name that was typed may not exist, so it gets the server's refusal instead of being counted.
    if (allowed.length === 0 && WITHOUT_WILDCARDS.test(this.#pattern))
      yield* this.#request.all(names.map(({ text }) => [...command, text]));
    this.#hidden += names.length - allowed.length;
    return allowed;
  }

  *#names(count: number): Dialogue<Excerpt[]> {
    const pattern = this.#pattern;
    if (WITHOUT_WILDCARDS.test(pattern)) {
      this.#cursor = null;
      return [excerpt('bulk', pattern.replace(/\\(.)/gs, '$1'))];
    }
    const options = [
      'match',
      pattern,
      'count',
      `${count}`,
      ...(this.#type ? ['type', this.#type] : []),
    ];
    const reply = yield* this.#request.one('scan', this.#cursor ?? '0', ...options);
    const [cursor = NIL, names = NIL] = reply.items;
    if (names.omitted > 0)
      throw new RequestError(409, 'Too many keys of one slot match. Narrow the pattern');
    this.#cursor = cursor.text === '0' ? null : cursor.text;
    this.#calls++;
    this.#scanned += Math.max(names.items.length, this.#cursor === null ? 0 : count);
    return names.items;
  }

  *page(names: readonly Excerpt[]): Dialogue<KeyPage> {
    const keys = yield* describe(this.#request, names);
    const items = keys.filter(({ type }) => type === null || type === (this.#type ?? type));
    // DBSIZE needs all groups. The keys of those that work are shown without it.
    const asksSize = this.#isFirst && this.#request.allows(['dbsize']);
    if (asksSize) this.#request.connection.closeAfter(TOTAL_MS);
    const [size] = yield asksSize ? [['dbsize']] : [];
    return {
      items,
      cursor: this.#cursor,
      scanned: this.#scanned,
      hidden: this.#hidden,
      total: numberIn(size),
    };
  }
}

/** Type, TTL and size of those keys that still exist. */
export function* describe(request: DataRequest, names: readonly Excerpt[]): Dialogue<KeyView[]> {
  const keys = names
    .slice(0, MAX_DESCRIBED)
    .map(({ text, omitted }) => (omitted > 0 ? null : text));
  const answers = yield* request.optional(keys.map((key) => (key === null ? null : ['type', key])));
  const types = answers.map(({ text }) => KEY_TYPES.find((type) => type === text));
  const figures = yield* request.optional(
    keys.flatMap((key, i) => {
      const type = types[i];
      const length = type && LENGTH_COMMANDS[type];
      if (key === null) return [null, null, null];
      return [['pttl', key], ['memory', 'usage', key], length ? [length, key] : null];
    }),
  );
  return names.flatMap(({ text, omitted }, i) => {
    const [ttl = null, bytes = null, length = null] = figures.slice(3 * i, 3 * i + 3).map(numberIn);
    if (answers[i]?.text === 'none' || ttl === -2) return [];
    return [
      { key: escaped(text), isTruncated: omitted > 0, type: types[i] ?? null, ttl, bytes, length },
    ];
  });
}

/** About a page of matching keys; fewer if they are rare. */
export function* scanKeys(request: DataRequest): Dialogue<KeyPage> {
  const scan = new Scan(request);
  let names: Excerpt[] = [];
  let count = PAGE_KEYS;
  while (scan.goesOn && names.length < PAGE_KEYS) {
    names = names.concat(yield* scan.next(count, 'type'));
    if (names.length < PAGE_KEYS / 2) count = Math.min(MAX_SCAN_COUNT, 2 * count);
  }
  return yield* scan.page(names);
}

/** The biggest keys of the next stretch of the scan. The client merges the stretches. */
export function* biggestKeys(request: DataRequest): Dialogue<KeyPage> {
  const scan = new Scan(request);
  let biggest: { readonly name: Excerpt; readonly bytes: number }[] = [];
  while (scan.goesOn) {
    const names = yield* scan.next(MAX_MEASURED, 'memory', 'usage');
    while (names.length > 0) {
      const some = names.splice(0, 2 * MAX_MEASURED);
      const sizes = yield* request.all(some.map(({ text }) => ['memory', 'usage', text]));
      const least = biggest[BIGGEST_KEYS - 1]?.bytes ?? 0;
      for (const [i, name] of some.entries()) {
        // A name that is too long to ask about takes at least its own bytes.
        const bytes =
          name.omitted > 0 ? name.text.length + name.omitted : (numberIn(sizes[i]) ?? 0);
        if (bytes > least) biggest.push({ name, bytes });
      }
      biggest = biggest.sort((a, b) => b.bytes - a.bytes).slice(0, BIGGEST_KEYS);
    }
  }
  return yield* scan.page(biggest.map(({ name }) => name));
}
