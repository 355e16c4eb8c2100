import { FIRST_LEVEL, FOURTH_LEVEL, SECOND_LEVEL } from '../../base/feature-level.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import type { LocalCommand, LocalContext } from '../command.ts';
import { wrongArity } from '../errors.ts';
import { INDEXES, SkippedList } from '../follow/skipped.ts';
import type { Deferred } from '../local.ts';
import { raftCommand } from '../raft/facts.ts';
import { matchSubcommand } from '../raft/subcommand.ts';
import { exclusion } from './exclusions.ts';
import { LOAD_STATUS, LOAD_STEP } from './load-entry.ts';

const WRONG_ARITY: ErrorReply = wrongArity('raft.load');
const UNKNOWN: ErrorReply = new ErrorReply(
  'ERR RAFT.LOAD supports STATUS / FITS / BEGIN / PIECE / END / ABORT / SKIPPED only',
);
const NEEDS_LEVEL_2: ErrorReply = new ErrorReply(
  'ERR an import needs feature level 2, and the cluster is at level 1. Upgrade all nodes, and check ' +
    'raft.max-feature-level',
);
const NEEDS_LEVEL_4: ErrorReply = new ErrorReply(
  'TRYAGAIN DISCARD needs feature level 4, which this node has not reached. Below it, REPLACE does the same',
);

export const raftLoad: LocalCommand = raftCommand({
  name: 'raft.load',
  level: 2,
  needsLevel: true,
  since: '0.2.0',
  flags: ['admin', 'noscript', 'no_multi', 'loading', 'stale', 'module'],
  summary:
    'Replaces the dataset with the records of an RDB file; used by balsa-admin import. SKIPPED lists the keys and search indexes that following has left out.',
  complexity: 'PIECE: O(N) with N bytes; SKIPPED: O(N) with N keys; otherwise O(1).',
  syntax:
    '<STATUS | FITS bytes heap-bytes piece-bytes [BESIDE] | BEGIN id [REPLACE | DISCARD] | ' +
    'PIECE id n version records | END id n | ABORT [id] | SKIPPED>',
  run(context, args) {
    if (args.count === 1) return WRONG_ARITY;
    const words = ['STATUS', 'FITS', 'BEGIN', 'PIECE', 'END', 'ABORT', 'SKIPPED'] as const;
    const word = matchSubcommand(args, 1, words);
    if (word === undefined) return UNKNOWN;
    const refusal = context.node.admin.stateError();
    if (refusal !== null) return refusal;
    if (context.node.keyspace?.level === FIRST_LEVEL)
      return context.node.admin.levelError(NEEDS_LEVEL_2);
    if (word === 'FITS') return fits(context, args);
    if (word === 'SKIPPED') return args.count === 2 ? skipped(context) : WRONG_ARITY;
    if (word === 'STATUS')
      return args.count === 2 ? context.internal(Args.of([LOAD_STATUS])) : WRONG_ARITY;
    const discards = word === 'BEGIN' && args.count === 4 && args.is(3, 'DISCARD');
    if (discards && (context.node.keyspace?.level ?? 0) < FOURTH_LEVEL) return NEEDS_LEVEL_4;
    return (word === 'BEGIN' ? refusalAtLevel2(context) : null) ?? step(context, args, word);
  },
});

/** Entries of that level miss some exclusions. While it follows, they answer READONLY. */
function refusalAtLevel2({ node: { keyspace } }: LocalContext): ErrorReply | null {
  return keyspace?.level === SECOND_LEVEL && !keyspace.isFollowing
    ? exclusion(keyspace, 'import')
    : null;
}

/** The database, name and type of each. An index has no database. */
function skipped({ node: { keyspace } }: LocalContext): Reply {
  const all = keyspace === null ? [] : SkippedList.of(keyspace).all();
  return all.map(({ db, name, type }) => [db === INDEXES ? null : db, name, type]);
}

function fits({ node }: LocalContext, args: Args): Reply {
  const isBeside = args.count === 6 && args.is(5, 'BESIDE');
  if (args.count !== 5 && !isBeside) return WRONG_ARITY;
  const [bytes = 0, heapBytes = 0, pieceBytes = 0] = [2, 3, 4].map((i) => readNumber(args, i));
  if (isError(bytes)) return bytes;
  if (isError(heapBytes)) return heapBytes;
  if (isError(pieceBytes)) return pieceBytes;
  if (isBeside) return Number(node.replication.fitsBesideData({ bytes, heapBytes, pieceBytes }));
  const why = node.replication.whyTooLarge({ bytes, heapBytes, pieceBytes });
  return why === null ? OK : new ErrorReply(`ERR ${why}`);
}

/** Only a piece needs memory: the other steps must work on a node that is full. */
function step(context: LocalContext, args: Args, word: string): Reply | Deferred {
  const refusal = word === 'PIECE' ? context.node.replication.growthRefusal : null;
  if (refusal !== null) return refusal;
  const words: (string | Buffer)[] = [LOAD_STEP, word];
  for (let i = 2; i < args.count; i++) words.push(args.buffer.subarray(args.start(i), args.end(i)));
  return context.internal(Args.of(words));
}
