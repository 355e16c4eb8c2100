import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import type { LocalCommand } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { DEFERRED, type HostPort } from '../local.ts';

const NOT_RUNNING = new ErrorReply('ERR No failover in progress.');
const NOT_LEADER = new ErrorReply('ERR FAILOVER is not valid when server is a replica.');
const ALONE = new ErrorReply(
  'ERR FAILOVER requires connected replicas. They must be nodes of this cluster: to hand over to a ' +
    'server that follows it, stop the writers and send REPLICAOF NO ONE there',
);
const BAD_TIMEOUT = new ErrorReply('ERR FAILOVER timeout must be greater than 0');
const BAD_FORCE = new ErrorReply(
  'ERR FAILOVER with force option requires both a timeout and target HOST and IP.',
);
const NO_MEMBER = new ErrorReply('ERR FAILOVER target HOST and PORT is not a replica.');

/** The node to hand over to; null: any. */
function parseTarget(args: Args): HostPort | null | ErrorReply {
  let target: HostPort | null = null;
  let hasTimeout = false;
  let isForced = false;
  for (let i = 1; i < args.count; i++) {
    if (args.is(i, 'TIMEOUT') && i + 1 < args.count && !hasTimeout) {
      const timeout = readNumber(args, ++i);
      if (isError(timeout)) return timeout;
      if (timeout <= 0) return BAD_TIMEOUT;
      hasTimeout = true;
    } else if (args.is(i, 'TO') && i + 2 < args.count && target === null) {
      const port = readNumber(args, i + 2);
      if (isError(port)) return port;
      target = { host: args.string(i + 1), port };
      i += 2;
    } else if (args.is(i, 'FORCE') && !isForced) isForced = true;
    else return SYNTAX_ERROR;
  }
  return isForced && (!hasTimeout || target === null) ? BAD_FORCE : target;
}

/** The reply comes when the transfer has ended, so none is ever left to abort. */
export const failover: LocalCommand = {
  kind: 'local',
  name: 'failover',
  arity: -1,
  flags: ['admin', 'noscript', 'stale'],
  group: 'server',
  level: 2,
  since: '6.2.0',
  summary:
    'Transfers leadership to another node, and replies when that leads. It gives up after ' +
    'raft.election-timeout, whatever TIMEOUT and FORCE say.',
  complexity: 'O(1)',
  syntax: '[TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds]',
  run(context, args) {
    const { node, session } = context;
    if (args.count === 2 && args.is(1, 'ABORT')) return NOT_RUNNING;
    const target = parseTarget(args);
    if (isError(target)) return target;
    const refusal = node.admin.stateError() ?? (node.role === 'leader' ? null : NOT_LEADER);
    if (refusal !== null) return refusal;
    const others = node.cluster(session.isSecure).nodes.filter(({ myself }) => !myself);
    if (others.length === 0) return ALONE;
    const named = others.find(({ host, port }) => host === target?.host && port === target.port);
    if (target !== null && named === undefined) return NO_MEMBER;
    node.admin.transferLeader(named?.id ?? 0, context.defer());
    return DEFERRED;
  },
};
