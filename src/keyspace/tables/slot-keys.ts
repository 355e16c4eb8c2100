import type { RuleTable } from '../../slots/placement.ts';
import { WEIGHT_UNIT } from '../candidates.ts';
import { WEIGHT } from './entries.ts';
import type { KeyEntries } from './key-entries.ts';
import type { SlotIndex } from './slot-index.ts';

export interface Reslotted {
  readonly db: number;
  readonly key: string;
  readonly from: number;
  readonly to: number;
}

/** The keys of a database by hash slot, hidden and expired ones included. Valid until it is flushed. */
export class SlotKeys {
  readonly #index: SlotIndex;
  readonly #entries: KeyEntries;

  constructor(index: SlotIndex, entries: KeyEntries) {
    this.#index = index;
    this.#entries = entries;
  }

  count(slot: number): number {
    return this.#index.count(slot);
  }

  /** About what they take in memory. */
  bytes(slot: number): number {
    let weight = 0;
    for (let id = this.#index.first(slot); id !== -1; id = this.#index.next(id)) {
      weight += this.#entries.word(id, WEIGHT);
    }
    return weight * WEIGHT_UNIT;
  }

  /** At most `limit` of them, in an order that differs between nodes. */
  names(slot: number, limit: number): string[] {
    const index = this.#index;
    const names: string[] = [];
    for (let id = index.first(slot); id !== -1 && names.length < limit; id = index.next(id)) {
      names.push(this.#entries.key(id));
    }
    return names;
  }

  /**
   * The keys of the marked slots to which these rules give another, in an order that differs between
   * nodes.
   */
  *reslotted(isMarked: Uint8Array, rules: RuleTable, db: number): Generator<Reslotted> {
    for (let id = 0; id < this.#entries.count; id++) {
      const from = this.#index.slotOf(id);
      const to = isMarked[from] === 1 ? this.#entries.slot(id, rules, db) : from;
      if (to !== from) yield { db, key: this.#entries.key(id), from, to };
    }
  }

  /** Begins a walk over a slot. A database has one at a time. */
  seek(slot: number): void {
    this.#index.seek(slot);
  }

  /** The next key of the walk. It returns each key that stays in the database, and no new one. */
  take(): string | undefined {
    const id = this.#index.take();
    return id === -1 ? undefined : this.#entries.key(id);
  }
}
