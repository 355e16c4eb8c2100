import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, OK } from '../../resp/reply.ts';
import { type DataCommand, dataCommand } from '../command.ts';

export const EXPECT_ABSENT = 'RAFT.EXPECT-ABSENT';

export function isExpectAbsent(args: Args): boolean {
  return args.is(0, EXPECT_ABSENT);
}

/**
 * Stands in a source's stream for a command that gives a skipped value another name. Only the dataset
 * knows whether that replaces one of its keys. No table has this command, so no client can send it.
 */
export const expectAbsent: DataCommand = dataCommand<{ key: string; problem: string }>({
  name: 'rename or copy',
  kind: 'write',
  level: FIFTH_LEVEL,
  arity: 3,
  flags: ['write'],
  keys: [{ first: 1, last: 1, step: 1, access: 'OW', effects: ['update'] }],
  group: 'raft',
  since: '0.5.0',
  summary: 'Fails with the given text if the key exists.',
  complexity: 'O(1)',
  syntax: 'key problem',
  effect: null,
  parse: (args) => ({ key: args.string(1), problem: args.string(2) }),
  run: ({ db }, { key, problem }) =>
    db.peek(key) === undefined ? OK : new ErrorReply(`ERR ${problem}`),
});
