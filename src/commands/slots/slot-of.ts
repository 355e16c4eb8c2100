import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Args } from '../../resp/args.ts';
import { keySlot, NO_SLOT, SEVERAL_SLOTS } from '../../slots/key-slot.ts';
import type { RuleTable } from '../../slots/placement.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import type { Command } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import { getKeys } from '../key-positions.ts';
import { isExec, refusedStep } from '../transactions/exec.ts';
import { type KeyInDb, keysOfCommand, namesDatabase } from './keys-of.ts';

/** The slot of two things together. */
export function commonSlot(a: number, b: number): number {
  if (a === NO_SLOT || a === b) return b;
  return b === NO_SLOT ? a : SEVERAL_SLOTS;
}

function hasOneKey(command: Command): boolean {
  const isData = command.kind === 'read' || command.kind === 'write';
  return isData && command.keys !== undefined && command.hasSeveralKeys === false;
}

function slotAt(args: Args, i: number, rules: RuleTable | null, db: number): number {
  return rules === null
    ? keySlot(args.buffer, args.start(i), args.end(i))
    : rules.slotAt(db, args.buffer, args.start(i), args.end(i));
}

/** The keys of a command. For a transaction: its watched keys, and those of its steps. */
export function allKeysOf(
  table: CommandTable,
  command: Command,
  args: Args,
  db: number,
): KeyInDb[] {
  if (!isExec(command.name)) return keysOfCommand(command, args, db);
  const keys: KeyInDb[] = [];
  for (let i = 4, end = watchesEnd(args); i < end; i += 3)
    keys.push({ db: Number(args.string(i - 2)), key: args.string(i) });
  refusedStep(table, args, (step, stepArgs, stepDb) => {
    for (const key of keysOfCommand(step, stepArgs, stepDb)) keys.push(key);
    return null;
  });
  return keys;
}

/** Each watched key of a transaction follows its database and version. */
function watchesEnd(args: Args): number {
  return Math.min(args.count, 2 + 3 * Number(args.string(1)));
}

/** The slot of a command's keys, {@link NO_SLOT} or {@link SEVERAL_SLOTS}. */
export function slotOfKeys(
  command: Command,
  args: Args,
  slots: SlotView | null,
  db: number,
): number {
  const rules = slots === null ? null : slots.rules;
  let slot = NO_SLOT;
  if (rules !== null && namesDatabase(command)) {
    for (const one of keysOfCommand(command, args, db))
      slot = commonSlot(slot, rules.slotOf(one.db, one.key));
    return slot;
  }
  if (hasOneKey(command)) return slotAt(args, 1, rules, db);
  for (const i of getKeys(command, args)) slot = commonSlot(slot, slotAt(args, i, rules, db));
  return slot;
}

/** The same, also for a transaction, whose watched keys count too. */
export function slotOfCommand(
  table: CommandTable,
  command: Command,
  args: Args,
  slots: SlotView | null,
  db: number,
): number {
  if (!isExec(command.name)) return slotOfKeys(command, args, slots, db);
  const rules = slots === null ? null : slots.rules;
  let slot = NO_SLOT;
  for (let i = 4, end = watchesEnd(args); i < end; i += 3) {
    const watchedDb = rules === null ? db : Number(args.string(i - 2));
    slot = commonSlot(slot, slotAt(args, i, rules, watchedDb));
  }
  refusedStep(table, args, (step, stepArgs, stepDb) => {
    slot = commonSlot(slot, slotOfKeys(step, stepArgs, slots, stepDb));
    return null;
  });
  return slot;
}

/** A script may use keys that it has not declared, in slots that this group serves. */
export function reachesForeignKey(
  { slots }: Keyspace,
  command: Command,
  args: Args,
  db: number,
): boolean {
  if (slots === null) return false;
  const { rules } = slots;
  if (rules !== null && namesDatabase(command))
    return keysOfCommand(command, args, db).some(
      (one) => !slots.serves(slots.slotOf(one.db, one.key)),
    );
  if (hasOneKey(command)) return !slots.serves(slotAt(args, 1, rules, db));
  return getKeys(command, args).some((i) => !slots.serves(slotAt(args, i, rules, db)));
}
