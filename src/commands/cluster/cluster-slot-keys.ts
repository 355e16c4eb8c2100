import { localBudget } from '../../budget/budget.ts';
import type { SlotKeys } from '../../keyspace/tables/slot-keys.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { readNumber } from '../args.ts';
import type { LocalCommand, LocalContext } from '../command.ts';

const INVALID_SLOT: ErrorReply = new ErrorReply('ERR Invalid slot');
const INVALID: ErrorReply = new ErrorReply('ERR Invalid slot or number of keys');

/** The keys of a slot in the selected database; null if this node does not serve it. */
function keysIn({ node: { keyspace }, session }: LocalContext, slot: number): SlotKeys | null {
  if (keyspace === null || session.db >= keyspace.count || keyspace.slots?.serves(slot) === false)
    return null;
  return keyspace.database(session.db).slotKeys;
}

function readSlot(args: Args, i: number): number | ErrorReply {
  const slot = readNumber(args, i);
  return !isError(slot) && (slot < 0 || slot >= SLOTS) ? INVALID_SLOT : slot;
}

export const clusterCountKeysInSlot: LocalCommand = {
  kind: 'local',
  name: 'cluster|countkeysinslot',
  arity: 3,
  flags: ['stale'],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Counts the keys of a slot on this node.',
  complexity: 'O(1)',
  syntax: 'slot',
  run(context, args): Reply {
    const slot = readSlot(args, 2);
    return isError(slot) ? slot : (keysIn(context, slot)?.count(slot) ?? 0);
  },
};

export const clusterGetKeysInSlot: LocalCommand = {
  kind: 'local',
  name: 'cluster|getkeysinslot',
  arity: 4,
  flags: ['stale'],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Returns keys of a slot on this node.',
  complexity: 'O(N) with N keys returned',
  syntax: 'slot count',
  tips: ['nondeterministic_output'],
  run(context, args): Reply {
    const slot = readNumber(args, 2);
    if (isError(slot)) return slot;
    const count = readNumber(args, 3);
    if (isError(count)) return count;
    if (slot < 0 || slot >= SLOTS || count < 0) return INVALID;
    const keys = keysIn(context, slot);
    localBudget().find(Math.min(count, keys?.count(slot) ?? 0));
    return keys?.names(slot, count) ?? [];
  },
};
