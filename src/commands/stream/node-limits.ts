import type { StreamLimits } from '../../keyspace/stream/limits.ts';
import { ErrorReply, isError, OK } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type DataCommand, dataCommand } from '../command.ts';

export const NODE_LIMITS: string = 'raft.stream-node';

const MALFORMED: ErrorReply = new ErrorReply('ERR malformed limits of stream nodes');

/** How a leader tells all nodes its configured limits for stream nodes. */
export const nodeLimits: DataCommand = dataCommand<StreamLimits>({
  name: NODE_LIMITS,
  kind: 'write',
  arity: 3,
  flags: ['write'],
  group: 'stream',
  since: '0.1.0',
  summary: 'Sets how large the nodes of streams grow from now on.',
  complexity: 'O(1)',
  syntax: 'max-entries max-bytes',
  effect: null,
  parse(args) {
    const entries = readNumber(args, 1);
    const bytes = readNumber(args, 2);
    if (isError(entries) || isError(bytes) || entries < 0 || bytes < 0) return MALFORMED;
    return { entries, bytes };
  },
  run({ keyspace }, limits) {
    keyspace.streamLimits = limits;
    return OK;
  },
});
