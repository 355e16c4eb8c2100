/** Placement rules give all keys of a database, or with a prefix, one slot: see SPEC.md. */
import { keySlot, NO_SLOT, slotOfKey } from './key-slot.ts';

export const MAX_RULES = 64;
export const MAX_PREFIX_BYTES = 128;

/** The keys that a rule is about. A prefix is a byte string, and holds in every database without a rule. */
export type Scope = { readonly db: number } | { readonly prefix: string };
export type Rule = Scope & { readonly slot: number };
/** A rule that would have given one slot to so many sampled commands. */
export type Suggestion = Scope & { readonly samples: number };

/** The rules of a cluster. No prefix begins with another. */
export interface Placement {
  /** Rises with each change. */
  readonly version: number;
  /** Added to the epoch in what WATCH keeps, so that this rises for a key that changes its slot. */
  readonly epochShift: number;
  readonly rules: readonly Rule[];
}

export const NO_PLACEMENT: Placement = { version: 0, epochShift: 0, rules: [] };

export function isSamePlacement(a: Placement = NO_PLACEMENT, b: Placement = NO_PLACEMENT): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

type PrefixRule = Extract<Rule, { readonly prefix: string }>;
const NONE: readonly PrefixRule[] = [];

/** Rules, prepared for finding the slot of a key. */
export class RuleTable {
  readonly #databases: Map<number, number> = new Map();
  readonly #byFirstByte: (readonly PrefixRule[])[] = new Array(256).fill(NONE);

  constructor(rules: readonly Rule[]) {
    for (const rule of rules) {
      if ('db' in rule) this.#databases.set(rule.db, rule.slot);
      else {
        const first = rule.prefix.charCodeAt(0);
        this.#byFirstByte[first] = [...(this.#byFirstByte[first] ?? NONE), rule];
      }
    }
  }

  /** {@link NO_SLOT}: the database has no rule. */
  slotOfDatabase(db: number): number {
    return this.#databases.get(db) ?? NO_SLOT;
  }

  /** {@link NO_SLOT}: no rule covers the key. */
  keptSlot(db: number, key: string): number {
    const whole = this.slotOfDatabase(db);
    if (whole !== NO_SLOT || key === '') return whole;
    for (const { prefix, slot } of this.#byFirstByte[key.charCodeAt(0)] ?? NONE)
      if (key.startsWith(prefix)) return slot;
    return NO_SLOT;
  }

  slotOf(db: number, key: string): number {
    const slot = this.keptSlot(db, key);
    return slot === NO_SLOT ? slotOfKey(key) : slot;
  }

  /** The same for the key in bytes `start` to `end`. */
  slotAt(db: number, bytes: Uint8Array, start: number, end: number): number {
    const whole = this.slotOfDatabase(db);
    if (whole !== NO_SLOT) return whole;
    for (const { prefix, slot } of this.#byFirstByte[bytes[start] ?? 0] ?? NONE) {
      if (prefix.length > end - start) continue;
      let same = 1;
      while (same < prefix.length && bytes[start + same] === prefix.charCodeAt(same)) same++;
      if (same === prefix.length) return slot;
    }
    return keySlot(bytes, start, end);
  }

  /** Whether a rule's prefix begins with `start`. */
  hasPrefixUnder(start: string): boolean {
    const rules = this.#byFirstByte[start.charCodeAt(0)] ?? NONE;
    return rules.some(({ prefix }) => prefix.startsWith(start));
  }
}
