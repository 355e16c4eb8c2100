import { SLOTS } from '../../slots/key-slot.ts';
import type { RuleTable } from '../../slots/placement.ts';
import type { KeyEntries } from './key-entries.ts';

const NONE = -1;
const FIRST_CAPACITY = 16;

/**
 * The keys of a database by hash slot: a doubly linked list of entry numbers for each. It takes ten bytes
 * a key, so only sharded groups have one. The order of a list differs between nodes; its length does not.
 */
export class SlotIndex {
  readonly #heads: Int32Array = new Int32Array(SLOTS).fill(NONE);
  readonly #counts: Uint32Array = new Uint32Array(SLOTS);
  #slots: Uint16Array;
  /** For each entry, the next one and the previous one. */
  #links: Int32Array;
  /** The entry that {@link take} returns next. */
  #cursor = NONE;

  constructor(entries: KeyEntries, rules: RuleTable | null, db: number) {
    const capacity = Math.max(FIRST_CAPACITY, entries.count);
    this.#slots = new Uint16Array(capacity);
    this.#links = new Int32Array(2 * capacity);
    for (let id = 0; id < entries.count; id++) this.add(id, entries.slot(id, rules, db));
  }

  count(slot: number): number {
    return this.#counts[slot] as number;
  }

  slotOf(id: number): number {
    return this.#slots[id] as number;
  }

  /** The first entry of a slot, or -1. */
  first(slot: number): number {
    return this.#heads[slot] as number;
  }

  /** The next entry of the same slot, or -1. */
  next(id: number): number {
    return this.#links[2 * id] as number;
  }

  /** Begins a walk that survives changes: {@link take} returns each key that stays, and no new one. */
  seek(slot: number): void {
    this.#cursor = this.first(slot);
  }

  /** The next entry of the walk, or -1. */
  take(): number {
    const id = this.#cursor;
    if (id !== NONE) this.#cursor = this.next(id);
    return id;
  }

  add(id: number, slot: number): void {
    if (id === this.#slots.length) this.#resize(id + (id >> 1));
    const next = this.first(slot);
    this.#slots[id] = slot;
    this.#link(slot, NONE, id);
    this.#link(slot, id, next);
    this.#counts[slot] = this.count(slot) + 1;
  }

  /** Entry `id` is removed, and the one that was `last` takes its number. */
  remove(id: number, last: number): void {
    const slot = this.slotOf(id);
    if (this.#cursor === id) this.#cursor = this.next(id);
    this.#link(slot, this.#previous(id), this.next(id));
    this.#counts[slot] = this.count(slot) - 1;
    if (id !== last) {
      const moved = this.slotOf(last);
      this.#slots[id] = moved;
      this.#link(moved, this.#previous(last), id);
      this.#link(moved, id, this.next(last));
      if (this.#cursor === last) this.#cursor = id;
    }
    if (last > FIRST_CAPACITY && last * 4 < this.#slots.length) this.#resize(last * 2);
  }

  #previous(id: number): number {
    return this.#links[2 * id + 1] as number;
  }

  #link(slot: number, before: number, after: number): void {
    if (before === NONE) this.#heads[slot] = after;
    else this.#links[2 * before] = after;
    if (after !== NONE) this.#links[2 * after + 1] = before;
  }

  #resize(capacity: number): void {
    const slots = new Uint16Array(capacity);
    const links = new Int32Array(2 * capacity);
    slots.set(this.#slots.subarray(0, capacity));
    links.set(this.#links.subarray(0, 2 * capacity));
    this.#slots = slots;
    this.#links = links;
  }
}
