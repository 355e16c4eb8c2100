import { NULL_ARRAY, type Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import { blockingForm, blockingPop, textsOf } from '../blocking.ts';
import type { DataCommand } from '../command.ts';
import { blockingMultiPop } from '../feed/key-effects.ts';
import { zmpop, zpopmax, zpopmin } from './zpop.ts';

/** The command that adds popped members back to `key`. Those that exist again stay as they are. */
function addBack(
  key: Reply | undefined,
  popped: readonly (readonly string[] | null)[],
): string[] | null {
  const words: string[] = [];
  for (const pair of popped) {
    const [member, score] = pair ?? [];
    if (member === undefined || score === undefined) return null;
    words.push(score, member);
  }
  return typeof key === 'string' ? ['ZADD', key, 'NX', ...words] : null;
}

function popCommand(name: 'bzpopmin' | 'bzpopmax', pop: DataCommand, which: string): DataCommand {
  return blockingPop({
    facts: {
      name,
      arity: -3,
      flags: ['write', 'blocking', 'fast'],
      keys: [{ first: 1, last: -2, step: 1, access: 'RW', effects: ['access', 'delete'] }],
      group: 'sorted-set',
      since: '5.0.0',
      summary: `Pops the member with the ${which} score from the first non-empty sorted set; blocks while all are empty.`,
      complexity: 'O(log(N)) for N members',
      syntax: 'key [key ...] timeout',
    },
    type: 'zset',
    pop,
    reply: (key, popped) => (Array.isArray(popped) ? [key, ...popped] : popped),
    putBack: (_args, reply) => {
      const [key, ...popped] = textsOf(reply) ?? [];
      return addBack(key, [popped]);
    },
  });
}

export const bzpopmin: DataCommand = popCommand('bzpopmin', zpopmin, 'lowest');
export const bzpopmax: DataCommand = popCommand('bzpopmax', zpopmax, 'highest');

export const bzmpop: DataCommand = blockingForm({
  facts: {
    ...zmpop,
    name: 'bzmpop',
    arity: -5,
    flags: ['write', 'blocking', 'movablekeys'],
    keys: [{ countAt: 2, first: 3, step: 1, access: 'RW', effects: ['access', 'delete'] }],
    summary: 'Pops members from the first non-empty sorted set; blocks while all are empty.',
    syntax: 'timeout numkeys key [key ...] <MIN | MAX> [COUNT count]',
  },
  type: 'zset',
  of: zmpop,
  effect: blockingMultiPop,
  timeoutAt: 'first',
  empty: NULL_ARRAY,
  keys: (args) => readStrings(args, 2).slice(0, Number(args.string(1))),
  putBack: (_args, reply) => {
    const [key, popped] = Array.isArray(reply) ? reply : [];
    return addBack(key, Array.isArray(popped) ? popped.map(textsOf) : [null]);
  },
});
