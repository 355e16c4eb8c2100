import { FIFTH_LEVEL, FOURTH_LEVEL } from '../../base/feature-level.ts';
import { asUnixMs } from '../../base/ids.ts';
import { refusalOf } from '../../budget/budget.ts';
import { Journal } from '../../keyspace/undo/journal.ts';
import { Args } from '../../resp/args.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import type { DataCommand, RunContext } from '../command.ts';
import { arityError, type CommandTable, LevelError } from '../command-table.ts';
import { beginEntry } from '../entry-budget.ts';
import { DATABASE_OUT_OF_RANGE } from '../errors.ts';
import { isProducersNote, producersNote } from '../feed/producer-notes.ts';
import { runRecorded } from '../feed/recorder.ts';
import {
  deliveryTime,
  hasFailed,
  namesDeadline,
  withoutIdleLimit,
} from '../load/source-command.ts';
import type { LoadRequest } from '../scripting/function.ts';
import { isAboutIndexes } from '../search/replication/changes.ts';
import { sourceDefinition } from '../search/replication/from-source.ts';
import { idempotentAddOfSource, isIdempotentAdd } from '../stream/xadd.ts';
import { expectAbsent, isExpectAbsent } from './expect-absent.ts';
import { flushSlots, isFlushOfSlots } from './flush-slots.ts';

/** A command of a source's replication stream. `mark`: it only counts towards the offset. */
export type SourceItem =
  | { readonly kind: 'mark' | 'multi' | 'exec' }
  | { readonly kind: 'select'; readonly db: number }
  | {
      readonly kind: 'run';
      readonly command: DataCommand;
      readonly request: unknown;
      readonly namesDeadline: boolean;
      /** Its arguments, for this cluster's own replicas. */
      readonly source: Args;
    };

const NOT_DATA = new ErrorReply('ERR it is not a command on data');
const MALFORMED = new ErrorReply('ERR malformed commands of a source');

/** A source also sends commands that no client can. */
export function resolveForSource(
  table: CommandTable,
  args: Args,
): ReturnType<CommandTable['resolve']> {
  if (isAboutIndexes(args)) return table.admit(sourceDefinition);
  if (isExpectAbsent(args)) return table.admit(expectAbsent);
  if (isIdempotentAdd(args)) return table.admit(idempotentAddOfSource);
  // Below its level a note is an XACK that does nothing.
  if (isProducersNote(args) && !isError(table.admit(producersNote))) return producersNote;
  return isFlushOfSlots(args) ? table.admit(flushSlots) : table.resolve(args);
}

export function readSourceItem(table: CommandTable, given: Args): SourceItem | ErrorReply {
  const command = resolveForSource(table, given);
  if (command instanceof LevelError) return command;
  if (isError(command)) return new ErrorReply('ERR unknown command');
  const wrong = arityError(command, given);
  if (wrong !== null) return wrong;
  const { name } = command;
  if (command.kind !== 'local') {
    const args = withoutIdleLimit(name, given);
    const request = command.parse(args);
    if (isError(request)) return request;
    const source = args.copy();
    return { kind: 'run', command, request, namesDeadline: namesDeadline(name, args), source };
  }
  if (name === 'multi' || name === 'exec') return { kind: name };
  if (name === 'ping' || name === 'replconf') return { kind: 'mark' };
  if (name !== 'select') return NOT_DATA;
  const text = given.string(1);
  return /^\d{1,10}$/.test(text) ? { kind: 'select', db: Number(text) } : DATABASE_OUT_OF_RANGE;
}

/** Reads the commands that lie back to back in `bytes`. */
export function readSourceItems(table: CommandTable, bytes: Buffer): SourceItem[] | ErrorReply {
  const items: SourceItem[] = [];
  const args = new Args();
  for (let at = 0; at < bytes.length; ) {
    at = parseCommand(bytes, at, bytes.length, args);
    const item = at < 0 ? MALFORMED : readSourceItem(table, args);
    if (isError(item)) return item;
    items.push(item);
  }
  return items;
}

/**
 * Runs a source's commands from database `db` on, each with its own budget. Returns the database that is
 * selected then, or which command failed.
 */
export function runSourceItems(
  whole: RunContext,
  items: readonly SourceItem[],
  db: number,
): number | string {
  const { keyspace, budget, now } = whole;
  const random = (): ReturnType<RunContext['random']> => whole.random();
  const context = { keyspace, budget, now, random, db: keyspace.database(0), isAnswered: false };
  let selected = db;
  for (const item of items) {
    if (item.kind === 'select') selected = item.db;
    if (selected >= keyspace.count) return `it uses database ${selected}, which this cluster lacks`;
    if (item.kind !== 'run') continue;
    const { command } = item;
    // Another group may have brought a version of the library from its own source.
    const replaces = keyspace.slots !== null && command.name === 'function|load';
    const request = replaces ? { ...(item.request as LoadRequest), replaces } : item.request;
    context.db = keyspace.database(selected);
    const named = keyspace.level >= FOURTH_LEVEL ? deliveryTime(command.name, item.source) : 0;
    context.now = asUnixMs(item.namesDeadline ? 0 : Math.max(now, named));
    beginEntry(budget, keyspace);
    keyspace.narrator?.begins(command);
    let reply: unknown;
    try {
      reply = runRecorded(context, command, request, item);
    } catch (error) {
      reply = refusalOf(error);
    }
    if (hasFailed(reply)) return `its command ${command.name} failed here (${reply.text})`;
  }
  return selected;
}

/** The same, but from level 5 on a failure takes back the commands before it. */
export function runWhole(
  whole: RunContext,
  items: readonly SourceItem[],
  db: number,
): number | string {
  const { keyspace } = whole;
  // A single command fails before it changes anything.
  if (keyspace.level < FIFTH_LEVEL || items.length < 2) return runSourceItems(whole, items, db);
  const journal = new Journal(keyspace, true);
  const outcome = runSourceItems(whole, items, db);
  if (typeof outcome === 'string') journal.rollBack();
  else journal.commit();
  return outcome;
}

/** Runs the commands and takes them back. Returns which one fails, or null. */
export function rehearseSourceItems(
  whole: RunContext,
  items: readonly SourceItem[],
  db: number,
): string | null {
  const journal = new Journal(whole.keyspace, true);
  const outcome = runSourceItems(whole, items, db);
  journal.rollBack();
  return typeof outcome === 'string' ? outcome : null;
}
