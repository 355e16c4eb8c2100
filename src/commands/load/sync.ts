import { ErrorReply } from '../../resp/reply.ts';
import type { LocalCommand } from '../command.ts';
import { attach, wishesOf } from '../feed/psync.ts';
import { DEFERRED } from '../local.ts';

const NO_REPLICAS = new ErrorReply(
  'ERR SYNC does not feed Redis replicas, PSYNC does: it only sends an RDB file, as for redis-cli --rdb',
);

export const sync: LocalCommand = {
  kind: 'local',
  name: 'sync',
  arity: 1,
  flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
  group: 'server',
  level: 2,
  since: '1.0.0',
  summary: 'Sends the dataset of this node as an RDB file, or its writes to redis-cli --replica.',
  complexity: 'O(N) with N keys, without blocking other clients',
  syntax: '',
  run(context) {
    const { node, session } = context;
    const wishes = wishesOf(session);
    // It would take itself for a replica, and never hear of a write.
    const refusal = wishes.isReplica ? NO_REPLICAS : node.admin.stateError();
    if (refusal !== null) return refusal;
    // redis-cli --replica asks for an empty file, because it only prints the stream.
    if (!wishes.isFileOnly && !wishes.wantsKeys && !wishes.wantsFunctions)
      return attach(context, { id: '?', offset: -1, isFailover: false, isSync: true });
    node.replication.sync(session, wishes, context.defer());
    return DEFERRED;
  },
};
