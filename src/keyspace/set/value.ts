import type { Collection, DigestSink } from '../collection.ts';
import { flat } from '../flat.ts';
import { parseInteger } from '../integer-text.ts';
import { type DataLimits, DEFAULT_LIMITS, HIGHEST_LIMITS, MAX_LISTPACK_BYTES } from '../limits.ts';
import { stringMemory } from '../string-memory.ts';
import type { KeyHash } from '../tables/key-hash.ts';
import {
  packElement,
  packedAt,
  packedFind,
  packedNext,
  packedSeek,
  packedSplice,
  unpack,
} from '../tables/packed.ts';
import { PackedEdit } from '../tables/packed-edit.ts';
import { trackByCopy, type UndoLog } from '../undo/undoable.ts';
import {
  type IntegerWidth,
  integerAt,
  integerBytes,
  integerFind,
  integerInsert,
  integerRemove,
  integerWiden,
  integerWidth,
} from './integers.ts';
import { feedMembers, memoryOfPacked, memoryOfTable } from './measure.ts';
import { SetTable } from './table.ts';

export type SetEncoding = 'intset' | 'listpack' | 'hashtable';

/** How members are stored: as integers of this many bytes, packed, or in a table. */
type Width = IntegerWidth | typeof PACKED | typeof TABLE;
const PACKED = 1;
const TABLE = 0;

/**
 * A set of latin1 strings. Members are numbered 0 … size - 1. Integers alone (up to
 * `set-max-intset-entries`) are in increasing order, in as few bytes as they need; a few short members
 * are packed in insertion order; others are in a table, where the last member takes the number of a
 * removed one. A set never returns to an earlier form.
 *
 * A set created with the encoding of another and given its members in order numbers them alike, now
 * and after the same changes.
 */
export class SetValue implements Collection {
  readonly #hash: KeyHash;
  #members: string | SetTable = '';
  #width: Width = 2;
  #size = 0;
  #undo: UndoLog | undefined = undefined;

  /** An empty set, or one with the members of a table. */
  constructor(hash: KeyHash, form: SetEncoding | SetTable = 'intset') {
    this.#hash = hash;
    if (form === 'listpack') this.#width = PACKED;
    else if (form !== 'intset') this.#take(form === 'hashtable' ? new SetTable(hash) : form);
  }

  /** An empty set in the form that suits `member` and about `count` members. */
  static expecting(
    hash: KeyHash,
    member: string,
    count: number,
    limits: DataLimits = DEFAULT_LIMITS,
  ): SetValue {
    const set = new SetValue(hash, parseInteger(member) === undefined ? 'listpack' : 'intset');
    set.expect(count, limits);
    return set;
  }

  /** A set with the {@link packed} text, the size and the {@link width} of another. */
  static ofPacked(hash: KeyHash, packed: string, size: number, width: number): SetValue {
    const set = new SetValue(hash);
    set.#members = packed;
    set.#width = width as Width;
    set.#size = size;
    return set;
  }

  /** The members of a small set. */
  get packed(): string | undefined {
    return typeof this.#members === 'string' ? this.#members : undefined;
  }

  get width(): number {
    return this.#width;
  }

  /** The members of a large set, for snapshots. */
  get table(): SetTable | undefined {
    return typeof this.#members === 'string' ? undefined : this.#members;
  }

  get type(): 'set' {
    return 'set';
  }

  get size(): number {
    return typeof this.#members === 'string' ? this.#size : this.#members.entries.count;
  }

  encoding(): SetEncoding {
    if (this.#width === TABLE) return 'hashtable';
    return this.#width === PACKED ? 'listpack' : 'intset';
  }

  /** Whether returned members may be views on a longer string; see `flat`. */
  get lendsViews(): boolean {
    return this.#width === PACKED;
  }

  has(member: string): boolean {
    return this.#find(member) >= 0;
  }

  /** Whether its present form can hold this many members. */
  holds(count: number, limits: DataLimits = DEFAULT_LIMITS): boolean {
    const most = this.#width === PACKED ? limits.setMaxListpackEntries : limits.setMaxIntsetEntries;
    return this.#width === TABLE || count <= most;
  }

  /** `count` members are about to be added: changes the form now if it cannot hold that many. */
  expect(count: number, limits: DataLimits = DEFAULT_LIMITS): void {
    if (!this.holds(count, limits)) this.#toTable();
  }

  /**
   * Returns whether `member` is new. `view`: it may be a view on a longer string, and is copied to
   * be kept.
   */
  add(member: string, view = false, limits: DataLimits = DEFAULT_LIMITS): boolean {
    const members = this.#members;
    if (typeof members !== 'string') {
      if (members.find(member) !== -1) return false;
      members.add(view ? flat(member) : member);
      this.#undo?.record(0, this.remove.bind(this, member));
      return true;
    }
    return this.#width === PACKED
      ? this.#addPacked(member, view, limits)
      : this.#addInteger(member, view, limits);
  }

  /** Returns whether `member` existed. */
  remove(member: string): boolean {
    const at = this.#find(member);
    if (at < 0) return false;
    this.#removeAt(at);
    return true;
  }

  /** Member number `index`, which is below the size. */
  at(index: number): string {
    const members = this.#members;
    if (typeof members !== 'string') return members.entries.key(index);
    return this.#memberAt(members, this.#place(members, index));
  }

  /** Removes member number `index` and returns it. */
  take(index: number): string {
    const members = this.#members;
    const member = this.at(index);
    this.#removeAt(typeof members === 'string' ? this.#place(members, index) : index);
    return member;
  }

  /** Keeps only the members with these numbers, which must be increasing. */
  retain(numbers: Iterable<number>): void {
    const kept = new SetValue(this.#hash, this.encoding());
    for (const number of numbers) kept.add(this.at(number), this.lendsViews, HIGHEST_LIMITS);
    const { table } = this;
    if (table !== undefined) {
      this.#undo?.record(this.memory(), () => this.#take(table.copy(this.#hash)));
      table.parts?.abandon();
    }
    this.#members = kept.#members;
    this.#width = kept.#width;
    this.#size = kept.#size;
  }

  /** Whether `test` holds for every member; called in order until it fails. */
  every(test: (member: string) => boolean): boolean {
    const members = this.#members;
    if (typeof members !== 'string') return members.every(test);
    const step = this.#width;
    for (let at = 0, i = 0; i < this.#size; i++) {
      if (step === PACKED) {
        if (!test(packedAt(members, at))) return false;
        at = packedNext(members, at);
      } else if (!test(this.#memberAt(members, i))) {
        return false;
      }
    }
    return true;
  }

  /** Visits every member in number order. `visit` must not change the set. */
  forEach(visit: (member: string) => void): void {
    this.every((member) => {
      visit(member);
      return true;
    });
  }

  /**
   * Visits some members from `position` on and returns where to continue, or 0: see
   * `KeyTable.scan`. A small set is visited whole.
   */
  scan(position: number, visit: (member: string) => void): number {
    const members = this.#members;
    if (typeof members !== 'string') {
      return members.scan(position, (id) => visit(members.entries.key(id)));
    }
    this.forEach(visit);
    return 0;
  }

  /** All members in number order. */
  members(): string[] {
    if (this.#width === PACKED) return unpack(this.#members as string);
    const members: string[] = [];
    this.every((member) => members.push(member) > 0);
    return members;
  }

  /** Bytes of the members of a small set; 0 for a table. */
  get packedBytes(): number {
    const members = this.#members;
    if (typeof members !== 'string') return 0;
    const width = this.#width;
    return width === PACKED ? members.length : integerBytes(members, width as IntegerWidth);
  }

  memory(): number {
    const members = this.#members;
    return typeof members === 'string' ? memoryOfPacked(this.packedBytes) : memoryOfTable(members);
  }

  track(log: UndoLog): () => SetValue {
    if (this.#width !== TABLE) return trackByCopy(log, this.copy(), this.memory());
    this.#undo = log;
    return () => this;
  }

  untrack(): void {
    this.#undo = undefined;
  }

  copy(): SetValue {
    const members = this.#members;
    if (typeof members !== 'string') return new SetValue(this.#hash, members.copy(this.#hash));
    const copy = new SetValue(this.#hash);
    copy.#members = members;
    copy.#width = this.#width;
    copy.#size = this.#size;
    return copy;
  }

  feed(sink: DigestSink): void {
    feedMembers(sink, this);
  }

  /** Where `member` is: its number or, in a packed string, its position; negative if missing. */
  #find(member: string): number {
    const members = this.#members;
    if (typeof members !== 'string') return members.find(member);
    const width = this.#width;
    if (width === PACKED) {
      return packedFind(members, member);
    }
    const value = parseInteger(member);
    return value === undefined ? -1 : integerFind(members, width as IntegerWidth, value);
  }

  /** The same for member number `index`. */
  #place(members: string, index: number): number {
    return this.#width === PACKED ? packedSeek(members, index) : index;
  }

  #memberAt(members: string, place: number): string {
    const width = this.#width;
    if (width === PACKED) return packedAt(members, place);
    return String(integerAt(members, width as IntegerWidth, place));
  }

  #removeAt(at: number): void {
    const members = this.#members;
    if (typeof members !== 'string') {
      const member = members.entries.key(at);
      this.#undo?.record(
        stringMemory(member),
        this.#undo.keepsOrder === true
          ? this.#insertAt.bind(this, at, member)
          : this.add.bind(this, member),
      );
      members.remove(at);
      return;
    }
    const width = this.#width;
    this.#members =
      width === PACKED
        ? packedSplice(members, at, packedNext(members, at), '')
        : integerRemove(members, width as IntegerWidth, at);
    this.#size--;
  }

  /** Undoes a removal from a table, which gave this number to the last member. */
  #insertAt(index: number, member: string): void {
    this.add(member);
    if (index < this.size - 1) this.add(this.take(index));
  }

  #addPacked(member: string, view: boolean, limits: DataLimits): boolean {
    const members = this.#members as string;
    const short = member.length <= limits.setMaxListpackValue;
    if (packedFind(members, member) !== -1) return false;
    const hasRoom = members.length + member.length < MAX_LISTPACK_BYTES;
    if (short && hasRoom && this.#size < limits.setMaxListpackEntries) {
      const edit = new PackedEdit(members, member.length + 1);
      edit.add(member);
      this.#members = edit.packed();
      this.#size++;
      return true;
    }
    this.#toTable();
    return this.add(member, view, limits);
  }

  #addInteger(member: string, view: boolean, limits: DataLimits): boolean {
    const value = parseInteger(member);
    if (value === undefined) {
      if (this.#size < limits.setMaxListpackEntries && member.length <= limits.setMaxListpackValue)
        this.#toPacked();
      else this.#toTable();
      return this.add(member, view, limits);
    }
    const needed = integerWidth(value);
    let width = this.#width as IntegerWidth;
    let members = this.#members as string;
    if (needed > width) {
      members = integerWiden(members, width, needed);
      width = needed;
    }
    const found = integerFind(members, width, value);
    if (found >= 0) return false;
    this.#members = integerInsert(members, width, { index: -1 - found, value });
    this.#width = width;
    this.#size++;
    if (this.#size > limits.setMaxIntsetEntries) this.#toTable();
    return true;
  }

  #toPacked(): void {
    let packed = '';
    this.forEach((member) => {
      packed += packElement(member);
    });
    this.#members = flat(packed);
    this.#width = PACKED;
  }

  #toTable(): void {
    const table = new SetTable(this.#hash);
    const views = this.lendsViews;
    this.forEach((member) => {
      table.add(views ? flat(member) : member);
    });
    this.#take(table);
  }

  #take(table: SetTable): void {
    this.#members = table;
    this.#width = TABLE;
    this.#size = 0;
  }
}
