/** What belongs to a lock or a decision of the ledger, in the system keyspace. */
import { textAt } from '../../keyspace/cross-group.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Decision } from '../../slots/commit/ledger.ts';
import { dropArrival } from '../../slots/hand-over.ts';
import { kept } from '../scripting/programs.ts';
import type { PartStep } from './format.ts';

const WORK = 'prepared:';
const LIMITS = 'prepared-under:';
const CHANGES = 'decided:';

function store({ programs }: Keyspace, key: string, text: string): void {
  if (text === '') programs.delete(key, 0);
  else programs.set(key, kept(text), 0);
}

/** `command`: the prepared part in RESP; null: nothing is to run at the commit. */
export function keepWork(keyspace: Keyspace, id: string, command: Buffer | null): void {
  store(keyspace, WORK + id, command?.latin1Slice() ?? '');
  store(keyspace, LIMITS + id, '');
}

/** The data limits are about to change. Each prepared part keeps those with which it was rehearsed. */
export function keepLimits(keyspace: Keyspace, limits: string): void {
  const { programs, crossGroup } = keyspace;
  for (const id of crossGroup.ledger.locks.keys())
    if (programs.has(WORK + id) && !programs.has(LIMITS + id)) store(keyspace, LIMITS + id, limits);
}

/** Empty if the limits have not changed since the part was prepared. */
export function keptLimits({ programs }: Keyspace, id: string): string {
  return textAt(programs, LIMITS + id);
}

export function takeWork(keyspace: Keyspace, id: string): Buffer {
  const text = textAt(keyspace.programs, WORK + id);
  keepWork(keyspace, id, null);
  return Buffer.from(text, 'latin1');
}

/** Empty `changes` delete the record. */
export function keepChanges(keyspace: Keyspace, id: string, group: string, changes: string): void {
  store(keyspace, `${CHANGES}${id}:${group}`, changes);
}

export function keptChanges(
  { programs }: Keyspace,
  { id, writers }: Decision,
): Map<string, string> {
  return new Map(writers.map((group) => [group, textAt(programs, `${CHANGES}${id}:${group}`)]));
}

/** After SWAPDB, the keys of an unfinished move are in the wrong database. Its source starts over. */
export function dropSwappedArrivals(keyspace: Keyspace, steps: readonly PartStep[]): void {
  const state = keyspace.slots?.state;
  if (state === undefined || state.arrivals.length === 0) return;
  if (steps.some(({ command }) => command.name === 'swapdb'))
    keyspace.setSlots(state.arrivals.reduce(dropArrival, state));
}
