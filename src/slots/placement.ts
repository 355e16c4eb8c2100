/** Placement rules give all keys of a database, or with a prefix, one slot: see SPEC.md. */
import { hashedPart, indexOf, keySlot, NO_SLOT, slotOfKey } from './key-slot.ts';

/** Of an operator. */
export const MAX_RULES = 64;
export const MAX_AUTOMATIC_RULES = 32;
export const MAX_SPREAD_PREFIXES = 128;
export const MAX_PREFIX_BYTES = 128;
export const MAX_ZONE_BYTES = 128;

/** The keys that a rule is about. A prefix is a byte string, and holds in every database without a rule. */
export type Scope = { readonly db: number } | { readonly prefix: string };
export type Rule = Scope & {
  readonly slot: number;
  /** A node has added it, from level 4 on. Its prefix is compared with a key's hash tag, if that has one. */
  readonly isAutomatic?: true;
  /** From level 4 on: the slot belongs in a group with this `raft.leader-zone`. It is a byte string. */
  readonly zone?: string;
};
export type PrefixRule = Extract<Rule, { readonly prefix: string }>;
/** A rule that would have given one slot to so many sampled commands. */
export type Suggestion = Scope & { readonly samples: number };

/** The rules of a cluster. No prefix begins with another. */
export interface Placement {
  /** Rises with each change. */
  readonly version: number;
  /** Added to the epoch in what WATCH keeps, so that this rises for a key that changes its slot. */
  readonly epochShift: number;
  readonly rules: readonly Rule[];
  /** From level 4 on: prefixes whose rules were dropped. No automatic rule may overlap them. */
  readonly spread?: readonly string[];
}

export const NO_PLACEMENT: Placement = { version: 0, epochShift: 0, rules: [] };

export function isSamePlacement(a: Placement = NO_PLACEMENT, b: Placement = NO_PLACEMENT): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

export function automaticRules({ rules }: Placement = NO_PLACEMENT): PrefixRule[] {
  return rules.filter((rule): rule is PrefixRule => rule.isAutomatic === true);
}

export function hasSameAutomaticRules(a?: Placement, b?: Placement): boolean {
  return JSON.stringify(automaticRules(a)) === JSON.stringify(automaticRules(b));
}

/** Whether the two are the same, or differ only by zones and by what automatic placement does. */
export function hasSameManualRules(
  a: Placement = NO_PLACEMENT,
  b: Placement = NO_PLACEMENT,
): boolean {
  if (a === b || !(needsFourthLevel(a) || needsFourthLevel(b))) return isSamePlacement(a, b);
  const manual = ({ rules }: Placement): string =>
    JSON.stringify(rules.filter(({ isAutomatic }) => isAutomatic !== true).map(withoutZone));
  return manual(a) === manual(b);
}

export function withoutZone({ zone: _, ...rule }: Rule): Rule {
  return rule;
}

/** Whether it has fields that release 0.3 does not know. */
export function needsFourthLevel(placement: Placement = NO_PLACEMENT): boolean {
  return (
    placement.spread !== undefined || automaticRules(placement).length > 0 || hasZones(placement)
  );
}

export function hasZones({ rules }: Placement): boolean {
  return rules.some(({ zone }) => zone !== undefined);
}

const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
const NO_DATABASE = -1;
const NONE: readonly PrefixRule[] = [];

/** Rules, prepared for finding the slot of a key. */
export class RuleTable {
  readonly #databases: Map<number, number> = new Map();
  readonly #byFirstByte: (readonly PrefixRule[])[] = new Array(256).fill(NONE);
  readonly #automaticSlots: Set<number> = new Set();

  constructor(rules: readonly Rule[]) {
    for (const rule of rules) {
      if (rule.isAutomatic === true) this.#automaticSlots.add(rule.slot);
      if ('db' in rule) this.#databases.set(rule.db, rule.slot);
      else {
        const first = rule.prefix.charCodeAt(0);
        this.#byFirstByte[first] = [...(this.#byFirstByte[first] ?? NONE), rule];
      }
    }
  }

  get hasAutomatic(): boolean {
    return this.#automaticSlots.size > 0;
  }

  /** Whether the key is in the slot of an automatic rule, unless its database has a rule. */
  isPlacedAutomatically(key: string): boolean {
    return this.isAutomatic(this.slotOf(NO_DATABASE, key));
  }

  /** Whether an automatic rule sends keys to this slot. */
  isAutomatic(slot: number): boolean {
    return this.#automaticSlots.has(slot);
  }

  /** {@link NO_SLOT}: the database has no rule. */
  slotOfDatabase(db: number): number {
    return this.#databases.get(db) ?? NO_SLOT;
  }

  /** {@link NO_SLOT}: no rule covers the key. */
  keptSlot(db: number, key: string): number {
    const whole = this.slotOfDatabase(db);
    if (whole !== NO_SLOT || key === '') return whole;
    const rule = this.#ruleOf(key);
    if (rule !== undefined && rule.isAutomatic !== true) return rule.slot;
    if (this.#automaticSlots.size === 0) return NO_SLOT;
    // So an automatic rule never parts keys that have the same hash tag.
    const hashed = hashedPart(key);
    const automatic = hashed === key ? rule : this.#ruleOf(hashed);
    return automatic?.isAutomatic === true ? automatic.slot : NO_SLOT;
  }

  #ruleOf(name: string): PrefixRule | undefined {
    for (const rule of this.#byFirstByte[name.charCodeAt(0)] ?? NONE)
      if (name.startsWith(rule.prefix)) return rule;
    return undefined;
  }

  slotOf(db: number, key: string): number {
    const slot = this.keptSlot(db, key);
    return slot === NO_SLOT ? slotOfKey(key) : slot;
  }

  /** The same for the key in bytes `start` to `end`. */
  slotAt(db: number, bytes: Uint8Array, start: number, end: number): number {
    const whole = this.slotOfDatabase(db);
    if (whole !== NO_SLOT) return whole;
    let rule = this.#ruleAt(bytes, start, end);
    if (this.#automaticSlots.size > 0 && (rule === undefined || rule.isAutomatic === true)) {
      const open = indexOf(bytes, OPEN_BRACE, start, end);
      const close = open === -1 ? -1 : indexOf(bytes, CLOSE_BRACE, open + 1, end);
      if (close > open + 1) rule = this.#ruleAt(bytes, open + 1, close);
      if (rule?.isAutomatic !== true) rule = undefined;
    }
    return rule?.slot ?? keySlot(bytes, start, end);
  }

  #ruleAt(bytes: Uint8Array, start: number, end: number): PrefixRule | undefined {
    for (const rule of this.#byFirstByte[bytes[start] ?? 0] ?? NONE) {
      const { prefix } = rule;
      if (prefix.length > end - start) continue;
      let same = 1;
      while (same < prefix.length && bytes[start + same] === prefix.charCodeAt(same)) same++;
      if (same === prefix.length) return rule;
    }
    return undefined;
  }

  /** Whether a rule's prefix begins with `start`. */
  hasPrefixUnder(start: string): boolean {
    const rules = this.#byFirstByte[start.charCodeAt(0)] ?? NONE;
    return rules.some(({ prefix }) => prefix.startsWith(start));
  }
}
