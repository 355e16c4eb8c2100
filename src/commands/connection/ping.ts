import { PONG } from '../../resp/reply.ts';
import type { LocalCommand } from '../command.ts';
import { wrongArity } from '../errors.ts';

/** Answered in every state, even while loading: it only shows that the process is alive. */
export const ping: LocalCommand = {
  kind: 'local',
  name: 'ping',
  arity: -1,
  flags: ['fast', 'loading', 'stale'],
  group: 'connection',
  since: '1.0.0',
  summary: 'Returns PONG, or the message.',
  complexity: 'O(1)',
  syntax: '[message]',
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
  isForSubscribers: true,
  run({ session }, args) {
    if (args.count > 2) return wrongArity('ping');
    // Where everything else is a message, the answer looks like one.
    if (session.subscriptions !== null && session.protocol === 2) {
      return ['pong', args.count === 2 ? args.bytes(1) : ''];
    }
    return args.count === 2 ? args.bytes(1) : PONG;
  },
};

export const echo: LocalCommand = {
  kind: 'local',
  name: 'echo',
  arity: 2,
  flags: ['loading', 'stale', 'fast'],
  group: 'connection',
  since: '1.0.0',
  summary: 'Returns the message.',
  complexity: 'O(1)',
  syntax: 'message',
  run(_context, args) {
    return args.bytes(1);
  },
};
