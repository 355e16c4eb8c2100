import type { Collection, DigestSink } from '../collection.ts';
import { flat } from '../flat.ts';
import { type DataLimits, DEFAULT_LIMITS, MAX_LISTPACK_BYTES } from '../limits.ts';
import { stringMemory, stringsMemory } from '../string-memory.ts';
import type { KeyHash } from '../tables/key-hash.ts';
import { apart, packedAt, packedSplice } from '../tables/packed.ts';
import { everyScattered } from '../tables/scatter.ts';
import { trackByCopy, type UndoLog } from '../undo/undoable.ts';
import {
  addLarge,
  deleteLarge,
  deleteLargeSpan,
  type Large,
  largeOf,
  newLarge,
  setLarge,
} from './large.ts';
import {
  packScored,
  scoredCollect,
  scoredCountWhile,
  scoredFind,
  scoredNext,
  scoredRank,
  scoredScore,
  scoredSeek,
  scoredSet,
  scoredWalk,
} from './pack.ts';
import {
  belowLexMin,
  belowMin,
  type Columns,
  type LexRange,
  type ScoreRange,
  type Span,
  withinLexMax,
  withinMax,
} from './range.ts';

/** Approximate bytes besides the members: of a small set, of a large one, and of each element of that. */
const BASE_BYTES = 80;
const LARGE_BYTES = 2048;
const ELEMENT_BYTES = 72;
/** Bytes of an element in {@link Columns}, besides its member. */
const COLUMN_BYTES = 16;

/**
 * Members with scores, ordered by score, then by the member's bytes. Small sets are one packed
 * string, large ones a hash table and a tree. As in Redis, a large set never becomes small again.
 *
 * Scores are any doubles but NaN; -0 and 0 are equal in order, and the small form stores only 0. A
 * set's behaviour depends on its elements and its form alone, not on its history.
 */
export class SortedSet implements Collection {
  readonly #hash: KeyHash;
  #form: string | Large = '';
  #size = 0;
  #undo: UndoLog | undefined = undefined;

  constructor(hash: KeyHash) {
    this.#hash = hash;
  }

  /**
   * A set of elements that are already in order, in the form they need. Members may be views on
   * packed sets, but not on other strings.
   */
  static ofSorted(
    hash: KeyHash,
    members: readonly string[],
    scores: ArrayLike<number>,
    limits: DataLimits = DEFAULT_LIMITS,
  ): SortedSet {
    if (!fitListpack(members, limits)) {
      return SortedSet.ofLarge(hash, largeOf(hash, members.map(apart), scores));
    }
    const set = new SortedSet(hash);
    const parts = members.map((member, i) => packScored(member, scores[i] as number));
    set.#form = flat(parts.join(''));
    set.#size = members.length;
    return set;
  }

  /** A large set that was built elsewhere. */
  static ofLarge(hash: KeyHash, large: Large): SortedSet {
    const set = new SortedSet(hash);
    set.#form = large;
    set.#size = large.table.entries.count;
    return set;
  }

  /** A set with the {@link packed} text of one that has `size` elements. */
  static ofPacked(hash: KeyHash, packed: string, size: number): SortedSet {
    const set = new SortedSet(hash);
    set.#form = packed;
    set.#size = size;
    return set;
  }

  /** All of a small set. */
  get packed(): string | undefined {
    return typeof this.#form === 'string' ? this.#form : undefined;
  }

  /** The table and tree of a large set, for snapshots. */
  get large(): Large | undefined {
    return typeof this.#form === 'string' ? undefined : this.#form;
  }

  get type(): 'zset' {
    return 'zset';
  }

  get size(): number {
    return this.#size;
  }

  encoding(): string {
    return typeof this.#form === 'string' ? 'listpack' : 'skiplist';
  }

  /** Switches to the large form, whatever the size. */
  widen(): void {
    if (typeof this.#form !== 'string') return;
    const large = newLarge(this.#hash);
    this.forEach((member, score) => {
      addLarge(large, flat(member), score);
    });
    this.#form = large;
  }

  /** The score of a member; undefined if it is missing. */
  score(member: string): number | undefined {
    const form = this.#form;
    if (typeof form === 'string') {
      const at = scoredFind(form, member);
      return at === -1 ? undefined : scoredScore(form, at);
    }
    const id = form.table.find(member);
    return id === -1 ? undefined : form.table.entries.value(id);
  }

  /** Adds a member or changes its score. `member` must be flat. */
  set(member: string, score: number, limits: DataLimits = DEFAULT_LIMITS): void {
    if (typeof this.#form === 'string') {
      if (this.#setSmall(this.#form, member, score, limits)) return;
      this.widen();
      this.set(member, score);
      return;
    }
    if (this.#undo !== undefined) this.#recordMember(this.#undo, member);
    if (setLarge(this.#form, member, score)) this.#size++;
  }

  /** Returns whether the element fits. */
  #setSmall(packed: string, member: string, score: number, limits: DataLimits): boolean {
    const old = scoredFind(packed, member);
    if (old === -1) {
      if (this.#size >= limits.zsetMaxListpackEntries) return false;
      if (member.length > limits.zsetMaxListpackValue) return false;
      if (packed.length + member.length > MAX_LISTPACK_BYTES) return false;
      this.#size++;
    } else if (scoredScore(packed, old) === score) {
      return true;
    }
    this.#form = scoredSet(packed, old, { member, score });
    return true;
  }

  /** Returns whether the member existed. */
  delete(member: string): boolean {
    if (this.#undo !== undefined) this.#recordMember(this.#undo, member);
    const form = this.#form;
    if (typeof form === 'string') {
      const at = scoredFind(form, member);
      if (at === -1) return false;
      this.#form = packedSplice(form, at, scoredNext(form, at), '');
    } else if (!deleteLarge(form, member)) {
      return false;
    }
    this.#size--;
    return true;
  }

  /** Removes elements by rank. They must exist. */
  deleteSpan({ first, count }: Span): void {
    if (this.#undo !== undefined) this.#recordSpan(this.#undo, { first, count });
    const form = this.#form;
    if (typeof form === 'string') {
      const start = scoredSeek(form, 0, first);
      this.#form = packedSplice(form, start, scoredSeek(form, start, count), '');
      this.#size -= count;
    } else if (count === this.#size) {
      form.parts?.abandon();
      this.#form = newLarge(this.#hash);
      this.#size = 0;
    } else {
      deleteLargeSpan(form, { first, count });
      this.#size -= count;
    }
  }

  /** Number of elements before a member; -1 if it is missing. */
  rank(member: string): number {
    const form = this.#form;
    if (typeof form !== 'string') {
      const id = form.table.find(member);
      return id === -1 ? -1 : form.tree.rank(form.table.entries.value(id), member);
    }
    const at = scoredFind(form, member);
    return at === -1 ? -1 : scoredRank(form, at);
  }

  /** The elements with scores in a range. */
  scoreSpan(range: ScoreRange): Span {
    const first = this.#countWhile(belowMin(range));
    return { first, count: Math.max(0, this.#countWhile(withinMax(range)) - first) };
  }

  /** The elements with members in a range. Only meaningful if all scores are equal. */
  lexSpan(range: LexRange): Span {
    const first = this.#countByMember(belowLexMin(range));
    const end = this.#countByMember(withinLexMax(range));
    return { first, count: Math.max(0, end - first) };
  }

  #countWhile(isBelow: (score: number, member: string) => boolean): number {
    const form = this.#form;
    if (typeof form === 'string') return scoredCountWhile(form, isBelow);
    return form.tree.countWhile(isBelow);
  }

  #countByMember(isBelow: (score: number, member: string) => boolean): number {
    const form = this.#form;
    if (typeof form === 'string') return scoredCountWhile(form, isBelow);
    return form.tree.countByMember(isBelow);
  }

  /** Appends elements by rank to the columns, in ascending order. They must exist. */
  collect(span: Span, columns: Columns): void {
    const form = this.#form;
    if (typeof form === 'string') {
      scoredCollect(form, span, columns);
      return;
    }
    const { members, scores } = columns;
    form.tree.ascend(span.first, span.count, (member, score) => {
      members.push(member);
      scores.push(score);
    });
  }

  /** Visits existing elements by rank, in ascending order. `visit` must not change the set. */
  walk(span: Span, visit: (member: string, score: number) => void): void {
    const form = this.#form;
    if (typeof form === 'string') scoredWalk(form, span, visit);
    else form.tree.ascend(span.first, span.count, visit);
  }

  /** Visits all elements in order. `visit` must not change the set. */
  forEach(visit: (member: string, score: number) => void): void {
    this.walk({ first: 0, count: this.#size }, visit);
  }

  /** Visits the members until `visit` returns false; those of a large set in scattered order. */
  everyMember(visit: (member: string) => boolean): void {
    const form = this.#form;
    if (typeof form !== 'string') {
      const { entries } = form.table;
      everyScattered(entries.count, (id) => visit(entries.key(id)));
      return;
    }
    for (let at = 0; at < form.length; at = scoredNext(form, at)) {
      if (!visit(packedAt(form, at))) return;
    }
  }

  /** The members of ranks `start` to `stop`, inclusive. They must exist. */
  range(start: number, stop: number): string[] {
    const members: string[] = [];
    this.collect({ first: start, count: stop - start + 1 }, { members, scores: [] });
    return members;
  }

  /**
   * Visits some elements from `position` on and returns where to continue, or 0: see
   * `KeyTable.scan`. A small set is visited whole.
   */
  scan(position: number, visit: (member: string, score: number) => void): number {
    const form = this.#form;
    if (typeof form === 'string') {
      this.forEach(visit);
      return 0;
    }
    const { entries } = form.table;
    return form.table.scan(position, (id) => visit(entries.key(id), entries.value(id)));
  }

  /** Bytes of the elements of a small set; 0 for a large one. */
  get packedBytes(): number {
    return typeof this.#form === 'string' ? this.#form.length : 0;
  }

  memory(): number {
    if (typeof this.#form === 'string') return BASE_BYTES + this.#form.length;
    return LARGE_BYTES + this.#size * ELEMENT_BYTES + this.#form.table.stringBytes;
  }

  track(log: UndoLog): () => SortedSet {
    if (typeof this.#form === 'string') return trackByCopy(log, this.copy(), this.memory());
    this.#undo = log;
    return () => this;
  }

  untrack(): void {
    this.#undo = undefined;
  }

  #recordMember(log: UndoLog, member: string): void {
    const score = this.score(member);
    log.record(stringMemory(member), () => {
      // Also before it is set again, because `set` takes -0 and 0 for the same score.
      this.delete(member);
      if (score !== undefined) this.set(member, score);
    });
  }

  #recordSpan(log: UndoLog, span: Span): void {
    const { members, scores }: Columns = { members: [], scores: [] };
    this.collect(span, { members, scores });
    log.record(stringsMemory(members) + span.count * COLUMN_BYTES, () => {
      for (const [i, member] of members.entries()) this.set(member, scores[i] as number);
    });
  }

  copy(): SortedSet {
    if (typeof this.#form !== 'string') {
      const columns: Columns = { members: [], scores: [] };
      this.collect({ first: 0, count: this.#size }, columns);
      return SortedSet.ofLarge(this.#hash, largeOf(this.#hash, columns.members, columns.scores));
    }
    const copy = new SortedSet(this.#hash);
    copy.#form = this.#form;
    copy.#size = this.#size;
    return copy;
  }

  feed(sink: DigestSink): void {
    this.forEach((member, score) => {
      sink.text(member);
      sink.number(score);
    });
  }
}

function fitListpack(members: readonly string[], limits: DataLimits): boolean {
  if (members.length > limits.zsetMaxListpackEntries) return false;
  let bytes = 0;
  for (const { length } of members) {
    if (length > limits.zsetMaxListpackValue) return false;
    bytes += length;
  }
  return bytes <= MAX_LISTPACK_BYTES;
}
