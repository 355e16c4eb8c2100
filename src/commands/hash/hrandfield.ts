import type { Prng } from '../../base/prng.ts';
import type { Budget } from '../../budget/budget.ts';
import { HashValue } from '../../keyspace/hash/value.ts';
import { MAX_STRING_BYTES } from '../../keyspace/string/value.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, PairsReply, type Reply } from '../../resp/reply.ts';
import { readInteger } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { readAs } from '../lookup.ts';
import { PAIR_BYTES } from './hgetall.ts';
import { READ } from './key.ts';

type Pair = readonly [string, string];

interface RandomRequest {
  readonly key: string;
  /** Negative: this many draws, each from all fields. Undefined: one field, not in an array. */
  readonly count: number | undefined;
  readonly values: boolean;
}

const MAX_INT64: bigint = 2n ** 63n - 1n;
/** Redis returns any number of repeated fields; here the reply must fit in memory. */
const MAX_REPEATED: number = 2 ** 24;
/** Fields are drawn by number if at least one number in this many belongs to a field still wanted. */
const SPARSE = 3;
/** Larger JS Sets get slow, and finally full. */
const MAX_REMEMBERED = 1_000_000;

const TOO_NEGATIVE: ErrorReply = new ErrorReply(
  `ERR value is out of range, value must between -${MAX_INT64} and ${MAX_INT64}`,
);
const OUT_OF_RANGE: ErrorReply = new ErrorReply('ERR value is out of range');

/** `HRANDFIELD key [count [WITHVALUES]]`. */
function parseHrandfield(args: Args): RandomRequest | ErrorReply {
  const key = args.string(1);
  if (args.count === 2) return { key, count: undefined, values: false };
  const count = readInteger(args, 2);
  if (isError(count)) return count;
  if (count < -MAX_INT64) return TOO_NEGATIVE;
  if (args.count > 4) return SYNTAX_ERROR;
  if (args.count === 3) return { key, count: Number(count), values: false };
  if (!args.is(3, 'WITHVALUES')) return SYNTAX_ERROR;
  const most = MAX_INT64 / 2n;
  if (count < -most || count > most) return OUT_OF_RANGE;
  return { key, count: Number(count), values: true };
}

function runHrandfield(context: RunContext, { key, count, values }: RandomRequest): Reply {
  const hash = readAs(context, key, HashValue);
  if (isError(hash)) return hash;
  if (count === undefined) {
    if (hash === undefined) return null;
    spendDraws(context.budget, hash, { count: 1, values: false });
    return drawer(hash, context.random(), 1)()[0];
  }
  if (hash === undefined || count === 0) return [];
  const drawn = count < 0 ? Math.min(-count, MAX_REPEATED) : Math.min(count, hash.fields);
  spendDraws(context.budget, hash, { count: drawn, values });
  const random = context.random();
  if (count < 0) return repeated(hash, random, { count: -count, values });
  const pairs = sample(hash, random, count);
  return values ? new PairsReply(pairs.flat()) : pairs.map(([field]) => field);
}

/** Charges in advance for `count` draws, which may need a list of all fields. */
function spendDraws(budget: Budget, hash: HashValue, { count, values }: Repeated): void {
  budget.find(count);
  budget.answer(values ? 2 * count : count);
  if (count > MAX_REMEMBERED || !isSparse(hash, count)) budget.answer(hash.fields, PAIR_BYTES);
}

interface Repeated {
  readonly count: number;
  readonly values: boolean;
}

/** `count` fields, each drawn from all. */
function repeated(hash: HashValue, random: Prng, { count, values }: Repeated): Reply {
  if (count > MAX_REPEATED) return OUT_OF_RANGE;
  const items: string[] = [];
  const draw = drawer(hash, random, count);
  let bytes = 0;
  for (let i = 0; i < count; i++) {
    const [field, value] = draw();
    items.push(field);
    if (values) items.push(value);
    bytes += field.length + (values ? value.length : 0);
    if (bytes > MAX_STRING_BYTES) return OUT_OF_RANGE;
  }
  return values ? new PairsReply(items) : items;
}

/** Returns a function that draws a field, all equally likely; it will be called `count` times. */
function drawer(hash: HashValue, random: Prng, count: number): () => Pair {
  if (!isSparse(hash, count)) {
    const all = allPairs(hash);
    return () => all[random.below(all.length)] as Pair;
  }
  return () => {
    for (;;) {
      const pair = hash.pairAt(random.below(hash.fields));
      if (pair !== undefined) return pair;
    }
  };
}

/** `count` distinct fields, or all if there are no more. */
function sample(hash: HashValue, random: Prng, count: number): Pair[] {
  if (count <= MAX_REMEMBERED && isSparse(hash, count)) {
    const numbers = new Set<number>();
    const drawn: Pair[] = [];
    while (drawn.length < count) {
      const at = random.below(hash.fields);
      if (numbers.has(at)) continue;
      numbers.add(at);
      const pair = hash.pairAt(at);
      if (pair !== undefined) drawn.push(pair);
    }
    return drawn;
  }
  const all = allPairs(hash);
  if (count >= all.length) return all;
  for (let i = 0; i < count; i++) {
    const from = i + random.below(all.length - i);
    const pair = all[from] as Pair;
    all[from] = all[i] as Pair;
    all[i] = pair;
  }
  return all.slice(0, count);
}

/** Whether a random number mostly belongs to an existing field that is not yet among `count`. */
function isSparse(hash: HashValue, count: number): boolean {
  return count * SPARSE <= hash.size && hash.fields <= hash.size * SPARSE;
}

function allPairs(hash: HashValue): Pair[] {
  const pairs: Pair[] = [];
  hash.forEach((field, value) => {
    pairs.push([field, value]);
  });
  return pairs;
}

export const hrandfield: DataCommand = dataCommand<RandomRequest>({
  name: 'hrandfield',
  kind: 'read',
  arity: -2,
  flags: ['readonly'],
  keys: READ,
  group: 'hash',
  since: '6.2.0',
  summary: 'Returns one or more fields of a hash at random.',
  complexity: 'O(N) for N fields returned',
  syntax: 'key [count [WITHVALUES]]',
  tips: ['nondeterministic_output'],
  parse: parseHrandfield,
  run: runHrandfield,
});
