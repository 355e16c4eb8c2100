import { hasEnded } from './time.ts';

/** The slots that something needs. `all` includes those that the group gets later. */
export interface Claim {
  readonly slots: readonly number[] | 'all';
  /** It only reads them, so other readers may too. */
  readonly isShared: boolean;
  /** A key that it has read expires at this time. That is a write, so readers are excluded from then on. */
  readonly until?: number | undefined;
}

export const EVERYTHING: Claim = { slots: 'all', isShared: false };
export const NO_SLOTS: Claim = { slots: [], isShared: true };

/** Finds the claims that stand in the way of another, in time proportional to that one's slots. */
export class LockTable<Held extends Claim> {
  readonly #held: Set<Held> = new Set();
  readonly #ofAllSlots: Set<Held> = new Set();
  readonly #bySlot: Map<number, Set<Held>> = new Map();

  get size(): number {
    return this.#held.size;
  }

  /** In the order in which they were added. */
  all(): Held[] {
    return [...this.#held];
  }

  add(held: Held): void {
    this.#held.add(held);
    if (held.slots === 'all') this.#ofAllSlots.add(held);
    else
      for (const slot of held.slots)
        this.#bySlot.set(slot, (this.#bySlot.get(slot) ?? new Set<Held>()).add(held));
  }

  delete(held: Held): void {
    this.#held.delete(held);
    this.#ofAllSlots.delete(held);
    for (const slot of held.slots === 'all' ? [] : held.slots) {
      const holders = this.#bySlot.get(slot);
      if (holders?.delete(held) === true && holders.size === 0) this.#bySlot.delete(slot);
    }
  }

  /** One that excludes `claim` at `time`, other than `own`, among those that count. */
  conflict(
    { slots, isShared }: Claim,
    own?: Held,
    counts?: (held: Held) => boolean,
    time = 0,
  ): Held | undefined {
    if (this.#held.size === 0) return undefined;
    const among = (holders: Iterable<Held> = []): Held | undefined => {
      for (const held of holders) {
        const isCompatible = isShared && held.isShared && !hasEnded(held, time);
        if (held !== own && !isCompatible && counts?.(held) !== false) return held;
      }
      return undefined;
    };
    if (slots === 'all') return among(this.#held);
    let found = slots.length > 0 ? among(this.#ofAllSlots) : undefined;
    for (const slot of slots) found ??= among(this.#bySlot.get(slot));
    return found;
  }
}
