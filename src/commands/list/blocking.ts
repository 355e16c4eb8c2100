import type { Args } from '../../resp/args.ts';
import { NULL_ARRAY, type Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import { blockingForm, blockingPop, textsOf } from '../blocking.ts';
import type { DataCommand } from '../command.ts';
import { blockingMultiPop, move } from '../feed/key-effects.ts';
import { lmove, rpoplpush, unmove } from './move.ts';
import { lmpop, lpop, rpop } from './pop.ts';

/** The command that puts back elements popped from one end of `key`, given in the order popped. */
function pushBack(
  push: 'LPUSH' | 'RPUSH',
  key: Reply | undefined,
  popped: string[] | null,
): string[] | null {
  if (typeof key !== 'string' || popped === null) return null;
  return [push, key, ...popped.reverse()];
}

function moveBack(args: Args, reply: Reply, from: string, to: string): string[] | null {
  if (typeof reply !== 'string') return null;
  return [unmove.name, args.string(2), args.string(1), to, from, reply];
}

function popCommand(name: 'blpop' | 'brpop', pop: DataCommand, end: string): DataCommand {
  return blockingPop({
    facts: {
      name,
      arity: -3,
      flags: ['write', 'blocking'],
      keys: [{ first: 1, last: -2, step: 1, access: 'RW', effects: ['access', 'delete'] }],
      group: 'list',
      since: '2.0.0',
      summary: `Pops the ${end} element of the first non-empty list; blocks while all are empty.`,
      complexity: 'O(N) for N keys',
      syntax: 'key [key ...] timeout',
    },
    type: 'list',
    pop,
    reply: (key, popped) => [key, popped],
    putBack: (_args, reply) => {
      const [key, element] = textsOf(reply) ?? [];
      const popped = element === undefined ? null : [element];
      return pushBack(name === 'blpop' ? 'LPUSH' : 'RPUSH', key, popped);
    },
  });
}

export const blpop: DataCommand = popCommand('blpop', lpop, 'first');
export const brpop: DataCommand = popCommand('brpop', rpop, 'last');

export const blmove: DataCommand = blockingForm({
  facts: {
    ...lmove,
    name: 'blmove',
    arity: 6,
    flags: ['write', 'denyoom', 'blocking'],
    summary: 'Moves an element between lists; blocks while the source is empty.',
    syntax: 'source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout',
  },
  type: 'list',
  of: lmove,
  effect: move,
  timeoutAt: 'last',
  empty: null,
  keys: (args) => [args.string(1)],
  putBack: (args, reply) => moveBack(args, reply, args.string(3), args.string(4)),
});

export const brpoplpush: DataCommand = blockingForm({
  facts: {
    ...rpoplpush,
    name: 'brpoplpush',
    arity: 4,
    flags: ['write', 'denyoom', 'blocking'],
    since: '2.2.0',
    summary: 'Moves the last element of a list to the head of another; blocks while it is empty.',
    syntax: 'source destination timeout',
    deprecated: { since: '6.2.0', instead: '`BLMOVE` with the arguments `RIGHT` and `LEFT`' },
  },
  type: 'list',
  of: rpoplpush,
  effect: move,
  timeoutAt: 'last',
  empty: null,
  keys: (args) => [args.string(1)],
  putBack: (args, reply) => moveBack(args, reply, 'RIGHT', 'LEFT'),
});

export const blmpop: DataCommand = blockingForm({
  facts: {
    ...lmpop,
    name: 'blmpop',
    arity: -5,
    flags: ['write', 'blocking', 'movablekeys'],
    keys: [{ countAt: 2, first: 3, step: 1, access: 'RW', effects: ['access', 'delete'] }],
    summary: 'Pops elements from the first non-empty list; blocks while all are empty.',
    syntax: 'timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count]',
  },
  type: 'list',
  of: lmpop,
  effect: blockingMultiPop,
  timeoutAt: 'first',
  empty: NULL_ARRAY,
  keys: (args) => readStrings(args, 2).slice(0, Number(args.string(1))),
  putBack: (args, reply) => {
    const [key, popped] = Array.isArray(reply) ? reply : [];
    const isLeft = args.string(3 + Number(args.string(2))).toUpperCase() === 'LEFT';
    return pushBack(isLeft ? 'LPUSH' : 'RPUSH', key, textsOf(popped));
  },
});
