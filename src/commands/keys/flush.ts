import type { Args } from '../../resp/args.ts';
import { type ErrorReply, OK, type Reply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { SLOT_LOCKED } from '../cross-group/scope.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { onAllKeys } from '../feed/key-effects.ts';
import { dropAllIndexes } from '../search/catalog.ts';
import { dropCopiedIndexes } from '../search/replication/from-source.ts';

/** A database is emptied by creating another. */
const STEPS_OF_A_DATABASE = 20_000;

type FlushRequest = 'sync' | 'async';

/**
 * `[ASYNC | SYNC]`: both do the same. Keys are gone at once, and the garbage collector frees their
 * memory.
 */
function parseFlush(args: Args): FlushRequest | ErrorReply {
  if (args.count > 2) return SYNTAX_ERROR;
  if (args.count === 1 || args.is(1, 'SYNC')) return 'sync';
  return args.is(1, 'ASYNC') ? 'async' : SYNTAX_ERROR;
}

/** A command across groups has locked all slots itself, and a followed source cannot be refused. */
function meetsLocks({ keyspace: { crossGroup, isFollowing } }: RunContext): boolean {
  return crossGroup.ledger.hasLocks && crossGroup.scope === null && !isFollowing;
}

function dropIndexes({ keyspace }: RunContext): void {
  if (keyspace.isFollowing) dropCopiedIndexes(keyspace);
  else dropAllIndexes(keyspace);
}

function runFlushdb(context: RunContext, how: FlushRequest): Reply {
  if (meetsLocks(context)) return SLOT_LOCKED;
  context.budget.spendSteps(STEPS_OF_A_DATABASE);
  const keys = context.db.flush();
  if (context.db.index === 0) dropIndexes(context);
  if (how === 'async') context.stopwatch?.freesLazily?.(keys);
  return OK;
}

function runFlushall(context: RunContext, how: FlushRequest): Reply {
  if (meetsLocks(context)) return SLOT_LOCKED;
  context.budget.spendSteps(context.keyspace.count * STEPS_OF_A_DATABASE);
  const keys = context.keyspace.clear();
  dropIndexes(context);
  if (how === 'async') context.stopwatch?.freesLazily?.(keys);
  return OK;
}

export const flushdb: DataCommand = dataCommand<FlushRequest>({
  name: 'flushdb',
  kind: 'write',
  arity: -1,
  flags: ['write'],
  emptiesDatabases: true,
  group: 'server',
  since: '1.0.0',
  summary: 'Deletes all keys of the database.',
  complexity: 'O(1)',
  syntax: '[ASYNC | SYNC]',
  categories: ['keyspace', 'dangerous'],
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
  effect: onAllKeys,
  parse: parseFlush,
  run: runFlushdb,
});

export const flushall: DataCommand = dataCommand<FlushRequest>({
  name: 'flushall',
  kind: 'write',
  arity: -1,
  flags: ['write'],
  emptiesDatabases: true,
  group: 'server',
  since: '1.0.0',
  summary: 'Deletes all keys of all databases.',
  complexity: 'O(1)',
  syntax: '[ASYNC | SYNC]',
  categories: ['keyspace', 'dangerous'],
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
  effect: onAllKeys,
  parse: parseFlush,
  run: runFlushall,
});

export const dbsize: DataCommand = dataCommand<undefined>({
  name: 'dbsize',
  kind: 'read',
  arity: 1,
  flags: ['readonly', 'fast'],
  group: 'server',
  since: '1.0.0',
  summary: 'Returns the number of keys in the database.',
  complexity: 'O(1)',
  syntax: '',
  categories: ['keyspace'],
  tips: ['request_policy:all_shards', 'response_policy:agg_sum'],
  parse: () => undefined,
  run: (context) => context.db.servedSize,
});
