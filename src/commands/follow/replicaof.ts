import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import type { LocalCommand, LocalContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { DEFERRED, type Deferred } from '../local.ts';
import { ALREADY, followArgs } from './follow-entry.ts';

const BAD_PORT = new ErrorReply('ERR Invalid master port');
const BAD_HOST = new ErrorReply('ERR Invalid master host');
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

function runReplicaOf(context: LocalContext, args: Args): Reply | Deferred {
  const { node, session } = context;
  const stops = args.is(1, 'NO') && args.is(2, 'ONE');
  const isForced = stops && args.count === 4 && args.is(3, 'FORCE');
  if (args.count > 3 && !isForced) return SYNTAX_ERROR;
  if (stops) {
    const refusal = node.admin.leaderError(session.isSecure);
    if (refusal !== null) return refusal;
    node.replication.following.promote(isForced, context.defer());
    return DEFERRED;
  }
  const port = readNumber(args, 2);
  if (isError(port) || port < 1 || port > 65_535) return BAD_PORT;
  const host = args.string(1);
  if (!/^[\w.:%-]{1,255}$/.test(host)) return BAD_HOST;
  // Scripts for Redis point each replica at the master. A follower is there already.
  const member = node.replication.following.memberAt({ host, port });
  if (member === 'other-group') return OTHER_GROUP;
  if (member !== null) return member === 'leader' ? ALREADY : OWN_NODE;
  const refusal =
    node.admin.stateError() ?? (node.keyspace?.level === FIRST_LEVEL ? NEEDS_LEVEL_2 : null);
  return refusal ?? context.internal(followArgs({ kind: 'follow', host, port }));
}

export const replicaof: LocalCommand = {
  kind: 'local',
  name: 'replicaof',
  arity: -3,
  flags: ['admin', 'noscript', 'stale', 'no_async_loading', 'no_multi'],
  group: 'server',
  level: 2,
  since: '5.0.0',
  summary: 'Makes the cluster a read-only copy of a Redis or Valkey server, or ends that.',
  complexity: 'O(1)',
  syntax: '<host port | NO ONE [FORCE]>',
  run: runReplicaOf,
};

export const slaveof: LocalCommand = {
  ...replicaof,
  name: 'slaveof',
  since: '1.0.0',
  deprecated: { since: '5.0.0', instead: 'REPLICAOF' },
};
