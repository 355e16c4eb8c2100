import { SetValue } from '../../keyspace/set/value.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply, SetReply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { spop as spopEffect } from '../feed/key-effects.ts';
import { findAs, noteChange } from '../lookup.ts';
import { sample } from './sample.ts';

interface SpopRequest {
  readonly key: string;
  /** Undefined: one member, not as a set. */
  readonly count: number | undefined;
}

/** If this many times more members are removed than stay, those that stay are put into a new set. */
const MOVE_FACTOR = 4;

const NOT_POSITIVE: ErrorReply = new ErrorReply('ERR value is out of range, must be positive');

/** `SPOP key [count]`. */
function parseSpop(args: Args): SpopRequest | ErrorReply {
  if (args.count > 3) return SYNTAX_ERROR;
  const key = args.string(1);
  if (args.count === 2) return { key, count: undefined };
  const count = readNumber(args, 2);
  return isError(count) || count < 0 ? NOT_POSITIVE : { key, count };
}

function runSpop(context: RunContext, { key, count }: SpopRequest): Reply {
  const { db } = context;
  const set = findAs(db, key, SetValue);
  if (isError(set)) return set;
  if (set === undefined) return count === undefined ? null : new SetReply([]);
  if (count === undefined) {
    const member = set.take(context.random().below(set.size));
    noteChange(db, key, set);
    return member;
  }
  if (count === 0) return new SetReply([]);
  const taken = Math.min(count, set.size);
  context.budget.answer(taken);
  context.budget.put(Math.min(taken, set.size - taken));
  if (count >= set.size) {
    db.delete(key, set.size);
    return new SetReply(set.members());
  }
  const members = takeSome(context, set, count);
  db.touch(key, count);
  return new SetReply(members);
}

/** Removes and returns `count` members, which is fewer than all. */
function takeSome(context: RunContext, set: SetValue, count: number): string[] {
  const random = context.random();
  const members: string[] = [];
  if (count < (set.size - count) * MOVE_FACTOR) {
    for (let i = 0; i < count; i++) members.push(set.take(random.below(set.size)));
    return members;
  }
  const stays = new Uint8Array(set.size);
  const staying = sample(random, set.size, set.size - count).sort();
  for (const number of staying) stays[number] = 1;
  let number = 0;
  let chars = 0;
  set.forEach((member) => {
    if (stays[number++] === 0) members.push(member);
    else chars += member.length;
  });
  context.budget.text(chars);
  set.retain(staying);
  return members;
}

export const spop: DataCommand = dataCommand<SpopRequest>({
  name: 'spop',
  kind: 'write',
  arity: -2,
  flags: ['write', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['access', 'delete'] }],
  group: 'set',
  since: '1.0.0',
  summary: 'Removes members chosen at random from a set and returns them.',
  complexity: 'O(1), or O(N) for a count of N',
  syntax: 'key [count]',
  tips: ['nondeterministic_output'],
  effect: spopEffect,
  parse: parseSpop,
  run: runSpop,
});
