import { NO_SLOT, SLOTS, slotOfKey } from './key-slot.ts';
import { RuleTable } from './placement.ts';
import { rangeAt } from './ranges.ts';
import { type GroupRecord, groupOf, type SlotState, served } from './state.ts';

/** One version of a group's {@link SlotState}, prepared for the questions of every command. */
export class SlotView {
  readonly state: SlotState;
  /** Null: there are no placement rules. */
  readonly rules: RuleTable | null;
  /** A slot that was computed at another version, here or on another node, must be computed again. */
  readonly rulesVersion: number;
  readonly #isServed: Uint8Array = new Uint8Array(SLOTS);

  constructor(state: SlotState) {
    this.state = state;
    const { rules = [], version = 0 } = state.placement ?? {};
    this.rules = rules.length === 0 ? null : new RuleTable(rules);
    this.rulesVersion = version;
    for (const { first, last } of served(state)) this.#isServed.fill(1, first, last + 1);
    for (const { first, last, group } of state.external?.importing ?? [])
      if (group === state.self) this.#isServed.fill(1, first, last + 1);
  }

  /** The slot that a key of this database belongs to. */
  slotOf(db: number, key: string): number {
    return this.rules === null ? slotOfKey(key) : this.rules.slotOf(db, key);
  }

  /** The slot of all keys that begin with `start`; {@link NO_SLOT}: they have several. */
  slotOfAll(db: number, start: string): number {
    const kept = this.rules?.keptSlot(db, start) ?? NO_SLOT;
    const hasTag = /^[^{]*\{[^}]+\}/.test(start);
    // Under an automatic rule, a hash tag in the rest of the name would decide.
    if (!hasTag && kept !== NO_SLOT && this.slotOf(db, `${start}{x}`) !== kept) return NO_SLOT;
    if (kept !== NO_SLOT || this.rules?.hasPrefixUnder(start) === true) return kept;
    return hasTag ? slotOfKey(start) : NO_SLOT;
  }

  serves(slot: number): boolean {
    return this.#isServed[slot] === 1;
  }

  /** Whether every key of the cluster is here. */
  get servesAll(): boolean {
    return !this.#isServed.includes(0) && (this.state.external?.migrating.length ?? 0) === 0;
  }

  /** Whether an orchestrator is moving the slot to or from this group, so that it has only some keys. */
  isOpen(slot: number): boolean {
    const { external, self } = this.state;
    if (external === undefined) return false;
    return [external.importing, external.migrating].some(
      (ranges) => rangeAt(ranges, slot)?.group === self,
    );
  }

  /** The id of the group that holds the slot or has released it; undefined: none does. */
  holder(slot: number): string | undefined {
    return rangeAt(this.state.ranges, slot)?.group;
  }

  /** Like {@link holder}, but the target for a slot that this group has released. */
  destination(slot: number): string | undefined {
    const { departure } = this.state;
    const isLeaving = departure !== null && rangeAt(departure.slots, slot) !== undefined;
    return isLeaving ? departure.target : this.holder(slot);
  }

  epoch(slot: number): number {
    return rangeAt(this.state.ranges, slot)?.epoch ?? 0;
  }

  group(id: string): GroupRecord | undefined {
    return groupOf(this.state, id);
  }

  /** Whether the dataset has keys that are on their way to or from another group. */
  get isMoving(): boolean {
    return this.state.departure !== null || this.state.arrivals.length > 0;
  }
}
