import { BloomFilter } from '../bloom/filter.ts';
import { HashValue } from '../hash/value.ts';
import { JsonDocument } from '../json/document.ts';
import { ListValue } from '../list/value.ts';
import { SetValue } from '../set/value.ts';
import { SortedSet } from '../sorted-set/sorted-set.ts';
import { StreamEntries } from '../stream/entries.ts';
import { Consumer, ConsumerGroup } from '../stream/group.ts';
import { Stream } from '../stream/stream.ts';
import { RawString } from '../string/raw-string.ts';
import { NEEDS_ENTRY, type Trial } from './trial.ts';

/** A consumer that polls in vain counts as seen again at most this often, in milliseconds. */
const SEEN_INTERVAL = 100;

/** For each member that a trial may use: true, or the condition under which a call changes nothing. */
type Allowed<T> = {
  readonly [Name in keyof T]?: T[Name] extends (...args: infer Args) => unknown
    ? true | ((target: T, ...args: Args) => boolean)
    : true;
};

type AnyRule = true | ((target: object, ...args: unknown[]) => boolean);
type AnyAllowed = ReadonlyMap<PropertyKey, AnyRule>;

function allow<T>({ prototype }: { prototype: T }, members: Allowed<T>): [T, AnyAllowed] {
  return [prototype, new Map(Object.entries(members)) as AnyAllowed];
}

const COLLECTION = { type: true, size: true, encoding: true, memory: true } as const;

/** What is not listed here ends the trial. So an omission costs an entry, and can never change a value. */
const ALLOWED: ReadonlyMap<unknown, AnyAllowed> = new Map<unknown, AnyAllowed>([
  allow(RawString, {
    length: true,
    encoding: true,
    text: true,
    share: true,
    slice: true,
    byteAt: true,
    view: true,
    copyTo: true,
  }),
  allow(HashValue, {
    ...COLLECTION,
    get: true,
    has: true,
    deadline: true,
    delete: (hash, field) => !hash.has(field),
    setDeadline: (hash, field) => !hash.has(field),
    persist: (hash, field) => hash.deadline(field) === undefined,
  }),
  allow(ListValue, {
    ...COLLECTION,
    nodes: true,
    at: true,
    indexOf: true,
    positions: true,
    range: true,
    forEach: true,
    removeMatches: (list, element) => list.indexOf(element) === -1,
  }),
  allow(SetValue, {
    ...COLLECTION,
    has: true,
    forEach: true,
    members: true,
    expect: (set, count, limits) => set.holds(count, limits),
    add: (set, member) => set.has(member),
    remove: (set, member) => !set.has(member),
  }),
  allow(SortedSet, {
    ...COLLECTION,
    score: true,
    scoreSpan: true,
    lexSpan: true,
    collect: true,
    range: true,
    walk: true,
    forEach: true,
    delete: (set, member) => set.score(member) === undefined,
  }),
  allow(Stream, {
    ...COLLECTION,
    entries: true,
    lastId: true,
    group: true,
    groups: true,
    delete: (stream, id) => stream.entries.find(id) === undefined,
    removeGroup: (stream, name) => stream.group(name) === undefined,
    trim: (stream, trim) => !stream.entries.wouldTrim(trim),
  }),
  allow(StreamEntries, {
    length: true,
    nodeCount: true,
    first: true,
    last: true,
    find: true,
    walk: true,
  }),
  allow(ConsumerGroup, {
    name: true,
    lastId: true,
    consumer: true,
    consumers: true,
    find: true,
    forEachPending: true,
    acknowledge: (group, id) => group.find(id) === undefined,
  }),
  allow(Consumer, { name: true, seenTime: true, forEachPending: true }),
  allow(JsonDocument, { ...COLLECTION, length: true, text: true, reader: true, select: true }),
  allow(BloomFilter, {
    ...COLLECTION,
    layout: true,
    room: true,
    probes: true,
    has: true,
    add: (filter, hashes, item) => filter.has(hashes, item),
  }),
]);

/** The lists of a stream's groups and consumers, whose elements could be changed. */
const OF_LIST: AnyAllowed = new Map([['length', true]]);
const NOTHING: AnyAllowed = new Map();

class View implements ProxyHandler<object> {
  readonly #allowed: AnyAllowed;
  readonly #trial: Trial;

  constructor(allowed: AnyAllowed, trial: Trial) {
    this.#allowed = allowed;
    this.#trial = trial;
  }

  get(target: object, name: PropertyKey): unknown {
    const rule = this.#allowed.get(name);
    if (rule === undefined) throw NEEDS_ENTRY;
    const member: unknown = Reflect.get(target, name);
    if (Array.isArray(member)) return new Proxy(member, new View(OF_LIST, this.#trial));
    if (typeof member !== 'function') return this.#part(member);
    return (...args: unknown[]): unknown => {
      if (rule !== true && !rule(target, ...args)) throw NEEDS_ENTRY;
      return this.#part(member.apply(target, args));
    };
  }

  set(target: object, name: PropertyKey, value: unknown): boolean {
    if (!(target instanceof Consumer) || name !== 'seenTime') throw NEEDS_ENTRY;
    const isRecent = Number(value) - target.seenTime < SEEN_INTERVAL;
    if (!isRecent && !this.#trial.isLastResort) throw NEEDS_ENTRY;
    return true;
  }

  /** A part of a value, such as a stream's group, is protected like the value. */
  #part(part: unknown): unknown {
    const isPart = part instanceof Object && ALLOWED.has(Object.getPrototypeOf(part));
    return isPart ? readOnly(part, this.#trial) : part;
  }
}

/**
 * Write commands edit a value in place, and tell the database only afterwards. So in a trial they get this
 * view of it, which throws {@link NEEDS_ENTRY} before any edit.
 */
export function readOnly<T extends object>(value: T, trial: Trial): T {
  const allowed = ALLOWED.get(Object.getPrototypeOf(value)) ?? NOTHING;
  return new Proxy<T>(value, new View(allowed, trial));
}
