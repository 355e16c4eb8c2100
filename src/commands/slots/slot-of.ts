import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Args } from '../../resp/args.ts';
import { keySlot, NO_SLOT, SEVERAL_SLOTS, slotOfKey } from '../../slots/key-slot.ts';
import type { Command } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import { getKeys } from '../key-positions.ts';
import { EXEC_READ, EXEC_WRITE, refusedStep } from '../transactions/exec.ts';

/** The slot of two things together. */
export function commonSlot(a: number, b: number): number {
  if (a === NO_SLOT || a === b) return b;
  return b === NO_SLOT ? a : SEVERAL_SLOTS;
}

function hasOneKey(command: Command): boolean {
  const isData = command.kind === 'read' || command.kind === 'write';
  return isData && command.keys !== undefined && command.hasSeveralKeys === false;
}

function slotAt(args: Args, i: number): number {
  return keySlot(args.buffer, args.start(i), args.end(i));
}

/** The slot of a command's keys, {@link NO_SLOT} or {@link SEVERAL_SLOTS}. */
export function slotOfKeys(command: Command, args: Args): number {
  if (hasOneKey(command)) return slotAt(args, 1);
  let slot = NO_SLOT;
  for (const i of getKeys(command, args)) slot = commonSlot(slot, slotAt(args, i));
  return slot;
}

/** The same, also for a transaction, whose watched keys count too. */
export function slotOfCommand(table: CommandTable, command: Command, args: Args): number {
  if (command.name !== EXEC_WRITE && command.name !== EXEC_READ) return slotOfKeys(command, args);
  let slot = NO_SLOT;
  // Each watched key follows its database and version.
  const watchesEnd = Math.min(args.count, 2 + 3 * Number(args.string(1)));
  for (let i = 4; i < watchesEnd; i += 3) slot = commonSlot(slot, slotAt(args, i));
  refusedStep(table, args, (step, stepArgs) => {
    slot = commonSlot(slot, slotOfKeys(step, stepArgs));
    return null;
  });
  return slot;
}

/** A script may use keys that it has not declared, in slots that this group serves. */
export function reachesForeignKey({ slots }: Keyspace, command: Command, args: Args): boolean {
  if (slots === null) return false;
  if (hasOneKey(command)) return !slots.serves(slotAt(args, 1));
  return getKeys(command, args).some((i) => !slots.serves(slotOfKey(args.string(i))));
}
