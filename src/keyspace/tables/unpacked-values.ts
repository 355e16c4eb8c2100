import type { LogIndex } from '../../base/ids.ts';
import type { SharedState } from '../state.ts';
import type { KeyEntries } from './key-entries.ts';
import { packedValue } from './packed-value.ts';

/** So many keys may stay unpacked for so many log entries: a queue writes the same few in each. */
const MAX_KEPT = 16;
export const KEPT_ENTRIES = 8;

/**
 * Commands change a collection in place, and journals know it by its identity. So one that a write meets
 * leaves its cell and is an object for the rest of the log entry. The first write of a later entry packs it
 * again.
 */
export class UnpackedValues {
  readonly #state: SharedState;
  readonly #entries: KeyEntries;
  /** Up to the log entry `#index`. They may repeat, or belong to other keys by now. */
  #ids: number[] = [];
  #index: LogIndex;
  /** The log entry that has last packed. */
  #packedAt: LogIndex;

  constructor(state: SharedState, entries: KeyEntries) {
    this.#state = state;
    this.#entries = entries;
    this.#index = state.index;
    this.#packedAt = state.index;
  }

  /** A write may change the object of entry `id`. */
  open(id: number): void {
    this.#settle(id);
    if (this.#entries.isPacked(id)) this.#entries.unpack(id);
    this.#note(id);
  }

  /** Entry `id` has taken over the value of an entry with another id. */
  renumbered(id: number): void {
    if (this.#ids.length > 0 && !this.#entries.hasText(id)) this.#note(id);
  }

  /** Packs the value of an entry if it is a small collection that nobody is changing. */
  pack(id: number): void {
    const entries = this.#entries;
    if (id >= entries.count || entries.hasText(id) || entries.isPacked(id)) return;
    const value = entries.value(id);
    if (typeof value !== 'object') return;
    const packed = packedValue(value);
    // A value with a record of its own is known by its identity.
    const isFree = packed !== undefined && this.#state.changes.whole(value) === undefined;
    if (isFree) entries.pack(id, packed);
    // It may have outgrown its cell, which then shrinks.
    else entries.setValue(id, value);
  }

  #note(id: number): void {
    const ids = this.#ids;
    for (let i = Math.max(0, ids.length - MAX_KEPT); i < ids.length; i++) if (ids[i] === id) return;
    ids.push(id);
  }

  #settle(except: number): void {
    if (this.#index === this.#state.index) return;
    this.#index = this.#state.index;
    if (this.#ids.length <= MAX_KEPT && this.#index - this.#packedAt < KEPT_ENTRIES) return;
    this.#packedAt = this.#index;
    for (const id of this.#ids) if (id !== except) this.pack(id);
    this.#ids = [];
  }
}
