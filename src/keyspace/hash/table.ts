import type { TableParts } from '../snapshot/table-parts.ts';
import { stringMemory } from '../string-memory.ts';
import { DeadlineHeap } from '../tables/deadline-heap.ts';
import { DEADLINE, Entries, EXPIRING_MEMBER_WORDS } from '../tables/entries.ts';
import type { KeyHash } from '../tables/key-hash.ts';
import { KeyTable } from '../tables/key-table.ts';
import type { MemberListener } from '../transfer/listeners.ts';
import { type FieldStore, isShort, NEVER } from './fields.ts';

/**
 * Many fields: a table. Each field reserves room for its place in the deadline heap from the start,
 * so that the first deadline of a large hash does not force a rebuild.
 */
export class TableFields implements FieldStore {
  readonly encoding = 'hashtable';
  asOf = 0;
  stringBytes = 0;
  longNames = 0;
  /** Set once a snapshot holds the table. */
  parts: TableParts | undefined = undefined;
  /** Set while the table is copied to another group. */
  listener: MemberListener | undefined = undefined;
  readonly #hash: KeyHash;
  readonly #table: KeyTable<string>;
  #deadlines: DeadlineHeap | undefined = undefined;
  /** The last result of {@link countUntil} and its time, which is NaN once the result may be stale. */
  #counted = 0;
  #countedUntil = Number.NaN;

  constructor(hash: KeyHash) {
    this.#hash = hash;
    this.#table = new KeyTable<string>(hash, new Entries(EXPIRING_MEMBER_WORDS, ''));
  }

  /** A table with the same content and order that no snapshot holds. */
  static of(hash: KeyHash, fields: FieldStore): TableFields {
    const table = new TableFields(hash);
    for (let at = 0; at < fields.count; at++) {
      table.add(fields.field(at), fields.value(at));
      const deadline = fields.deadline(at);
      if (deadline !== NEVER) table.setDeadline(at, deadline);
    }
    table.asOf = fields.asOf;
    return table;
  }

  get count(): number {
    return this.#table.entries.count;
  }

  find(field: string): number {
    return this.#table.find(field);
  }

  field(at: number): string {
    return this.#table.entries.key(at);
  }

  value(at: number): string {
    return this.#table.entries.value(at);
  }

  deadline(at: number): number {
    return this.#deadlines === undefined ? NEVER : this.#deadlines.of(at);
  }

  add(field: string, value: string): void {
    this.parts?.beforeEntry(this.count);
    this.#table.add(field, value);
    this.stringBytes += stringMemory(field) + stringMemory(value);
    if (!isShort(field)) this.longNames++;
  }

  setValue(at: number, value: string): void {
    this.parts?.beforeEntry(at);
    this.listener?.beforeChange(at);
    this.stringBytes += stringMemory(value) - stringMemory(this.value(at));
    this.#table.entries.setValue(at, value);
  }

  setDeadline(at: number, deadline: number): void {
    this.parts?.beforeEntry(at);
    this.listener?.beforeChange(at);
    this.#countedUntil = Number.NaN;
    if (deadline === NEVER) {
      this.#deadlines?.clear(at);
      return;
    }
    this.#deadlines ??= new DeadlineHeap(this.#table.entries, DEADLINE);
    this.#deadlines.set(at, deadline);
  }

  remove(at: number): void {
    this.parts?.beforeRemoval(at);
    this.listener?.beforeRemoval(at);
    this.stringBytes -= stringMemory(this.field(at)) + stringMemory(this.value(at));
    if (!isShort(this.field(at))) this.longNames--;
    this.#countedUntil = Number.NaN;
    this.#deadlines?.clear(at);
    if (this.#table.remove(at) !== -1) this.#deadlines?.renumbered(at);
  }

  minDeadline(): number {
    return this.#deadlines === undefined ? NEVER : this.#deadlines.min();
  }

  minDeadlineAt(): number {
    return this.#deadlines === undefined ? 0 : this.#deadlines.minId();
  }

  countUntil(time: number): number {
    if (this.#deadlines === undefined) return 0;
    if (this.#countedUntil !== time) {
      this.#counted = this.#deadlines.countUntil(time);
      this.#countedUntil = time;
    }
    return this.#counted;
  }

  scan(position: number, visit: (at: number) => void): number {
    return this.#table.scan(position, visit);
  }

  copy(): TableFields {
    return TableFields.of(this.#hash, this);
  }
}
