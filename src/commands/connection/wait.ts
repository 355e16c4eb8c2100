import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { readNumber, readTimeout } from '../args.ts';
import { type DataCommand, dataCommand, type LocalCommand } from '../command.ts';

const NOT_ZERO_OR_ONE: ErrorReply = new ErrorReply(
  'ERR value is out of range, value must between 0 and 1',
);
const NEGATIVE: ErrorReply = new ErrorReply('ERR value is out of range, must be positive');

export const wait: LocalCommand = {
  kind: 'local',
  name: 'wait',
  arity: 3,
  flags: ['noscript'],
  group: 'connection',
  since: '3.0.0',
  summary: 'Waits until earlier writes of this connection have reached N followers or replicas.',
  complexity: 'O(1)',
  syntax: 'numreplicas timeout',
  tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  run(context, args: Args) {
    const timeout = readTimeout(args, 2);
    const others = readNumber(args, 1);
    if (isError(others)) return others;
    if (isError(timeout)) return timeout;
    const wanted = { leader: 0, others, timeout, countsReplicas: true };
    return context.waitForCopies(wanted, (copies) => copies.others + copies.replicas);
  },
};

export const waitaof: LocalCommand = {
  kind: 'local',
  name: 'waitaof',
  arity: 4,
  flags: ['noscript'],
  group: 'connection',
  since: '7.2.0',
  summary: 'Waits until earlier writes are fsynced on the leader and N followers.',
  complexity: 'O(1)',
  syntax: 'numlocal numreplicas timeout',
  tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  run(context, args: Args) {
    const leader = readNumber(args, 1);
    if (isError(leader)) return leader;
    if (leader < 0 || leader > 1) return NOT_ZERO_OR_ONE;
    const others = readNumber(args, 2);
    if (isError(others)) return others;
    if (others < 0) return NEGATIVE;
    const timeout = readTimeout(args, 3);
    if (isError(timeout)) return timeout;
    const wanted = { leader, others, timeout, countsReplicas: false };
    return context.waitForCopies(wanted, (copies) => [copies.leader, copies.others]);
  },
};

/** How other nodes ask the leader how far the log is on its disk, and on those of the others. */
export const stored: DataCommand = dataCommand<null>({
  name: 'raft.stored',
  kind: 'read',
  arity: 1,
  flags: ['readonly'],
  group: 'raft',
  since: '0.3.0',
  summary: 'Returns the last stored log index of each node, the leader first.',
  complexity: 'O(N) with N nodes',
  syntax: '',
  parse: () => null,
  run: ({ keyspace }) => keyspace.storedBy(),
});
