/** What commands may do in a slot that an orchestrator is moving to or from this group. */
import { SECOND_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { rangeAt, slotsOf } from '../../slots/ranges.ts';
import { groupOf, type OpenRange, type SlotState } from '../../slots/state.ts';
import type { Command } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import { getKeys } from '../key-positions.ts';
import { unmove } from '../list/move.ts';
import { WITH_ANSWERS } from '../scripting/answers.ts';
import { isExec, refusedStep } from '../transactions/exec.ts';

/** In the programs, with a database and a key: the index of the entry that has locked it. */
export const LOCK = 'locked:';
export const TRY_AGAIN: ErrorReply = new ErrorReply('TRYAGAIN');
const NOBODY_TO_ASK = new ErrorReply('ERR no importing shard group to ask');

export function lockName(db: number, key: string): string {
  return `${LOCK}${db}:${key}`;
}

/** The range of this group that has the slot in that state. */
export function ownRange(
  state: SlotState | undefined,
  type: 'importing' | 'migrating',
  slot: number,
): OpenRange | undefined {
  const range = rangeAt(state?.external?.[type] ?? [], slot);
  return range?.group === state?.self ? range : undefined;
}

/** A script may use keys that it has not declared, but no locked ones. */
export function reachesLockedKey(
  { slots, programs }: Keyspace,
  db: number,
  command: Command,
  args: Args,
): boolean {
  if (slots?.state.external === undefined) return false;
  return getKeys(command, args).some((i) => programs.has(lockName(db, args.string(i))));
}

/** For the node's own line in CLUSTER NODES: each open slot, with the first node of the other side. */
export function openSlotMarks(state: SlotState | undefined): string {
  if (state?.external === undefined) return '';
  const { importing, migrating } = state.external;
  const marks = (
    own: readonly OpenRange[],
    arrow: string,
    others: readonly OpenRange[],
  ): [number, string][] =>
    [...slotsOf(own.filter(({ group }) => group === state.self))].flatMap((slot) => {
      const [node] = groupOf(state, rangeAt(others, slot)?.group ?? '')?.nodes ?? [];
      return node === undefined ? [] : [[slot, ` [${slot}${arrow}${node.name}]`]];
    });
  const all = [...marks(importing, '-<-', migrating), ...marks(migrating, '->-', importing)];
  return all
    .sort(([a], [b]) => a - b)
    .map(([, mark]) => mark)
    .join('');
}

type KeyIn = readonly [db: number, key: string];

function keysOf(table: CommandTable, args: Args, db: number): KeyIn[] {
  const command = table.resolveInternal(args);
  if (isError(command) || command.kind === 'local' || command.flags.includes('asking')) return [];
  if (command.name === WITH_ANSWERS) return keysOf(table, args.rest(2), db);
  const named = (of: Command, words: Args): string[] =>
    getKeys(of, words).map((i) => words.string(i));
  if (!isExec(command.name)) return named(command, args).map((key) => [db, key]);
  const keys: KeyIn[] = [];
  const refusal = refusedStep(table, args, (step, words, stepDb) => {
    for (const key of named(step, words)) keys.push([stepDb, key]);
    return null;
  });
  return refusal === null ? keys : [];
}

/** For the command of an entry: ASK if all of its keys have left, TRYAGAIN if only some can be used. */
export function refusalInOpenSlot(
  keyspace: Keyspace,
  table: CommandTable,
  { db, slot }: { readonly db: number; readonly slot: number },
  bytes: Buffer,
): ErrorReply | null {
  const args = new Args();
  parseCommand(bytes, 0, bytes.length, args);
  // Up to level 2 this command named no keys.
  if (keyspace.level <= SECOND_LEVEL && args.string(0) === unmove.name) return null;
  const keys = keysOf(table, args, db).filter(([index]) => index < keyspace.count);
  const present = keys.filter(([index, key]) => keyspace.database(index).has(key));
  if (present.some(([index, key]) => keyspace.programs.has(lockName(index, key)))) return TRY_AGAIN;
  if (present.length === keys.length) return null;
  const state = keyspace.slots?.state;
  if (present.length > 0 || state === undefined || ownRange(state, 'migrating', slot) === undefined)
    return TRY_AGAIN;
  const target = rangeAt(state.external?.importing ?? [], slot);
  const [node] = groupOf(state, target?.group ?? '')?.nodes ?? [];
  return node === undefined
    ? NOBODY_TO_ASK
    : new ErrorReply(`ASK ${slot} ${node.host}:${node.port}`);
}
