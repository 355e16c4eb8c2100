import { FIFTH_LEVEL, FIRST_LEVEL } from '../../base/feature-level.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import type { LocalCommand, LocalContext } from '../command.ts';
import { sharedLevel } from '../definitions/older-groups.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { DEFERRED, type Deferred, Postponed } from '../local.ts';
import { ALREADY, followArgs } from './follow-entry.ts';
import type { NewSource } from './local-following.ts';

const BAD_PORT = new ErrorReply('ERR Invalid master port');
const BAD_HOST = new ErrorReply('ERR Invalid master host');
const FORCE_IN_TRANSACTION = new ErrorReply(
  'ERR Command not allowed inside a transaction. Send REPLICAOF with FORCE or SKIP-UNSUPPORTED outside MULTI',
);
const OWN_NODE = new ErrorReply(
  'ERR that is a node of this cluster, and not its leader. To make it the leader, send FAILOVER TO host port to the leader',
);
const OTHER_GROUP = new ErrorReply(
  'ERR that is a node of another group of this cluster. To join that group, use CLUSTER REPLICATE',
);
const NEEDS_LEVEL_2 = new ErrorReply(
  'ERR following a Redis needs feature level 2, and the cluster is at level 1. Upgrade all nodes, and ' +
    'check raft.max-feature-level',
);

const SKIPPING_NEEDS_LEVEL_5 = new ErrorReply(
  'ERR SKIP-UNSUPPORTED needs feature level 5 in all groups. Upgrade all nodes, and check raft.max-feature-level',
);

function parseSource(args: Args): NewSource | ErrorReply {
  const stops = args.is(1, 'NO') && args.is(2, 'ONE');
  const hasOption = args.count === 4 && args.is(3, stops ? 'FORCE' : 'SKIP-UNSUPPORTED');
  if (args.count > 3 && !hasOption) return SYNTAX_ERROR;
  if (stops) return null;
  const port = readNumber(args, 2);
  if (isError(port) || port < 1 || port > 65_535) return BAD_PORT;
  const host = args.string(1);
  if (!/^[\w.:%-]{1,255}$/.test(host)) return BAD_HOST;
  return hasOption ? { host, port, skips: true } : { host, port };
}

function levelRefusal({ node }: LocalContext, source: NewSource): ErrorReply | null {
  const level = node.keyspace === null ? FIFTH_LEVEL : sharedLevel(node.keyspace);
  if (source?.skips === true && level < FIFTH_LEVEL)
    return node.admin.levelError(SKIPPING_NEEDS_LEVEL_5);
  return level === FIRST_LEVEL ? node.admin.levelError(NEEDS_LEVEL_2) : null;
}

/** The reply if the source is a node of this cluster; otherwise null. */
function ownNodeReply({ node }: LocalContext, source: NewSource): Reply {
  const member = source && node.replication.following.memberAt(source);
  if (member === null) return null;
  // Scripts for Redis point each replica at the master. A follower is there already.
  return member === 'leader' ? ALREADY : member === 'other' ? OWN_NODE : OTHER_GROUP;
}

function runReplicaOf(context: LocalContext, args: Args): Reply | Deferred {
  const { node, session } = context;
  const source = parseSource(args);
  if (isError(source)) return source;
  if (source === null) {
    const refusal = node.admin.leaderError(session.isSecure);
    if (refusal !== null) return refusal;
    node.replication.following.promote(args.count === 4, context.defer());
    return DEFERRED;
  }
  return (
    ownNodeReply(context, source) ??
    node.admin.stateError() ??
    levelRefusal(context, source) ??
    context.internal(followArgs({ kind: 'follow', ...source }))
  );
}

/** On the standalone port of a cluster with several groups. */
export function runForAllGroups(context: LocalContext, args: Args): Reply | Postponed {
  const source = parseSource(args);
  if (isError(source)) return source;
  const isForced = source === null && args.count === 4;
  const { following } = context.node.replication;
  return (
    ownNodeReply(context, source) ??
    levelRefusal(context, source) ??
    new Postponed((done) => following.changeAll(source, isForced, done))
  );
}

/** A refusal must abort the transaction, or a Sentinel's CLIENT KILL behind it would run at every try. */
function cannotQueue({ node }: LocalContext, args: Args): ErrorReply | null {
  const source = parseSource(args);
  if (isError(source)) return source;
  if (args.count === 4) return FORCE_IN_TRANSACTION;
  return node.admin.stateError() ?? node.replication.failover.refusal(source);
}

function runQueued(context: LocalContext, args: Args): Reply | Postponed {
  const source = parseSource(args);
  if (isError(source)) return source;
  const { failover } = context.node.replication;
  return (
    ownNodeReply(context, source) ?? new Postponed((done) => failover.changeRole(source, done))
  );
}

export const replicaof: LocalCommand = {
  kind: 'local',
  name: 'replicaof',
  arity: -3,
  flags: ['admin', 'noscript', 'stale', 'no_async_loading'],
  group: 'server',
  level: 2,
  needsLevel: true,
  since: '5.0.0',
  summary: 'Makes the cluster a read-only copy of a Redis or Valkey server, or ends that.',
  complexity: 'O(1)',
  syntax: '<host port [SKIP-UNSUPPORTED] | NO ONE [FORCE]>',
  run: runReplicaOf,
  runQueued,
  cannotQueue,
};

export const slaveof: LocalCommand = {
  ...replicaof,
  name: 'slaveof',
  since: '1.0.0',
  deprecated: { since: '5.0.0', instead: 'REPLICAOF' },
};
