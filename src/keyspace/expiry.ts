import { assert } from '../base/assert.ts';
import { HashValue } from './hash/value.ts';
import type { SharedState } from './state.ts';
import { DeadlineHeap } from './tables/deadline-heap.ts';
import { DEADLINE, type Entries, FIELD_DEADLINE } from './tables/entries.ts';
import type { Value } from './value.ts';

/** The deadlines of a database's keys and hash fields. */
export class Expiry {
  readonly #state: SharedState;
  readonly #entries: Entries<Value>;
  readonly #keys: DeadlineHeap;
  /** For each hash with fields that expire, the earliest of their deadlines. */
  readonly #fields: DeadlineHeap;

  constructor(state: SharedState, entries: Entries<Value>) {
    this.#state = state;
    this.#entries = entries;
    this.#keys = new DeadlineHeap(entries, DEADLINE);
    this.#fields = new DeadlineHeap(entries, FIELD_DEADLINE);
  }

  /** Number of keys with a deadline. */
  get keys(): number {
    return this.#keys.size;
  }

  /** The id of one of the {@link keys}, numbered from 0 in no particular order. */
  idAt(at: number): number {
    return this.#keys.idAt(at);
  }

  /** Number of hashes with fields that expire. */
  get hashes(): number {
    return this.#fields.size;
  }

  get isEmpty(): boolean {
    return this.#keys.size === 0 && this.#fields.size === 0;
  }

  next(): number {
    return Math.min(this.#keys.min(), this.#fields.min());
  }

  /** The deadline of a key, if it has one. */
  of(id: number): number | undefined {
    const deadline = this.#keys.of(id);
    return deadline === Number.POSITIVE_INFINITY ? undefined : deadline;
  }

  /** The earliest deadline of a key and its fields; Infinity if there is none. */
  firstOf(id: number): number {
    return Math.min(this.#keys.of(id), this.#fields.of(id));
  }

  /** Whether the deadline of a key, or of one of its fields, has passed at `time`. */
  isDue(id: number, time: number): boolean {
    return this.#keys.of(id) <= time || this.#fields.of(id) <= time;
  }

  /** Returns the entries for which {@link isDue} holds. An entry may be listed twice. */
  dueBy(time: number): number[] {
    return this.#keys.idsUntil(time).concat(this.#fields.idsUntil(time));
  }

  /** Whether some fields of the value have expired but are not deleted yet. */
  isPartlyGone(id: number): boolean {
    return this.hasFields(id) && this.#fields.of(id) <= this.#state.clock;
  }

  set(id: number, deadline: number): void {
    this.#keys.set(id, deadline);
    this.#state.noteDeadline(deadline);
  }

  /** Removes a key's deadline. Returns whether it had one. */
  clear(id: number): boolean {
    return this.#keys.clear(id);
  }

  /** Updates the earliest field deadline of a value that was set or changed. */
  follow(id: number, value: Value): void {
    const deadline = value instanceof HashValue ? value.nextDeadline() : Number.POSITIVE_INFINITY;
    if (deadline === Number.POSITIVE_INFINITY) {
      this.#fields.clear(id);
      return;
    }
    this.#fields.set(id, deadline);
    this.#state.noteDeadline(deadline);
  }

  /**
   * Returns whether this is a hash without fields. At level 2, one stays in the table when a Redis master
   * deletes its last field after the deadline. In a replica of Redis it gets deadline 0, and so counts as
   * expired. Otherwise it stays visible, as in 0.2, whose logs may go on to write to it.
   */
  keepIfEmptied(id: number, isHidden: boolean = this.#state.isFollowing): boolean {
    const value = this.#entries.value(id);
    if (!(value instanceof HashValue) || value.fields > 0) return false;
    this.#state.hasEmptiedHashes = true;
    if (isHidden) {
      this.#fields.set(id, 0);
      this.#state.noteDeadline(0);
    } else this.#fields.clear(id);
    return true;
  }

  /** Whether any field of the value expires. */
  hasFields(id: number): boolean {
    return this.#entries.word(id, FIELD_DEADLINE) !== 0;
  }

  /** Returns the value. A hash with fields that expire is given the current time, so that it hides them. */
  value(id: number): Value {
    const value = this.#entries.value(id);
    const state = this.#state;
    // A Redis master may give a first field a deadline that lies before the time that a read left in `asOf`.
    const isTimed = this.hasFields(id) || state.isForSource;
    if (isTimed && value instanceof HashValue) value.asOf = state.goneBy;
    return value;
  }

  /** Whether the deadline of a key, or of all its fields, has passed. */
  isGone(id: number): boolean {
    const state = this.#state;
    if (this.#entries.word(id, DEADLINE) !== 0 && this.#keys.of(id) <= state.goneBy) return true;
    if (!this.hasFields(id) || this.#fields.of(id) > state.clock) return false;
    const value = this.value(id);
    return value instanceof HashValue && value.size === 0;
  }

  /** Counts a key that is about to be deleted as expired or, if only its fields expired, counts those. */
  count(id: number): void {
    const state = this.#state;
    const value = this.#entries.value(id);
    if (this.#keys.of(id) <= state.clock || !(value instanceof HashValue)) state.expired++;
    else state.expiredFields += value.fields;
  }

  /** Returns the entry with the earliest deadline, and whether that is the key's or a field's. */
  first(): { readonly id: number; readonly what: 'key' | 'fields' } {
    return this.#keys.min() <= this.#fields.min()
      ? { id: this.#keys.minId(), what: 'key' }
      : { id: this.#fields.minId(), what: 'fields' };
  }

  /** Deletes up to `limit` expired fields. Returns how many, and whether the hash is empty now. */
  expireFields(id: number, limit: number): { readonly gone: number; readonly isEmpty: boolean } {
    // `value` sets the hash's time. Otherwise the size in the checksum would depend on this node's last read.
    const hash = this.value(id);
    assert(hash instanceof HashValue, 'only hashes have fields that expire');
    if (hash.fields === 0) return { gone: 1, isEmpty: true };
    const { clock, expiredNames, narrator } = this.#state;
    const names = expiredNames ?? (narrator === null ? null : []);
    const gone = hash.expire(clock, limit, names);
    narrator?.expiresFields(names?.slice(-gone) ?? []);
    assert(gone > 0, 'a deadline of a hash is that of a field');
    this.#state.expiredFields += gone;
    return { gone, isEmpty: hash.fields === 0 };
  }

  /** Drops the deadlines of an entry that is about to be removed. */
  forget(id: number): void {
    this.#keys.clear(id);
    this.#fields.clear(id);
  }

  /** Entry `id` has taken over the columns of an entry with another id. */
  renumbered(id: number): void {
    this.#keys.renumbered(id);
    this.#fields.renumbered(id);
  }
}
