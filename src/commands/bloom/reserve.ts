import { BloomFilter } from '../../keyspace/bloom/filter.ts';
import { HIGHEST_LIMITS } from '../../keyspace/limits.ts';
import type { Args } from '../../resp/args.ts';
import { parseDouble } from '../../resp/numbers.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { SYNTAX_ERROR, wrongArity } from '../errors.ts';
import { findAs } from '../lookup.ts';
import { WRITES } from './common.ts';
import {
  createFilter,
  isCapacity,
  isErrorRate,
  isExpansion,
  type SizingOptions,
  sendCreation,
} from './sizing.ts';

interface ReserveRequest {
  readonly key: string;
  readonly options: SizingOptions;
}

const MAX_WORDS = 7;

function outOfRange(what: string, range: string): ErrorReply {
  return new ErrorReply(`ERR ${what} must be in the range ${range}`);
}

function parseReserve(args: Args): ReserveRequest | ErrorReply {
  if (args.count > MAX_WORDS) return wrongArity('bf.reserve');
  const errorRate = parseDouble(args.string(2));
  if (errorRate === undefined) return new ErrorReply('ERR bad error rate');
  if (!isErrorRate(errorRate)) return outOfRange('error rate', '(0.000000, 1.000000)');
  const capacity = readNumber(args, 3);
  if (isError(capacity)) return new ErrorReply('ERR bad capacity');
  if (!isCapacity(capacity)) return outOfRange('capacity', `[1, ${HIGHEST_LIMITS.bfInitialSize}]`);
  const options: SizingOptions = { errorRate, capacity };
  return readScaling(args, options) ?? { key: args.string(1), options };
}

function readScaling(args: Args, options: SizingOptions): ErrorReply | null {
  for (let i = 4; i < args.count; i++) {
    if (args.is(i, 'NONSCALING')) {
      options.isScaling = false;
      continue;
    }
    if (!args.is(i, 'EXPANSION')) return SYNTAX_ERROR;
    if (++i === args.count) return new ErrorReply('ERR no expansion');
    const expansion = readNumber(args, i);
    if (isError(expansion)) return new ErrorReply('ERR bad expansion');
    options.expansion = expansion;
  }
  const { expansion = 0 } = options;
  if (expansion !== 0 && options.isScaling === false)
    return new ErrorReply('Nonscaling filters cannot expand');
  return isExpansion(expansion)
    ? null
    : outOfRange('expansion', `[0, ${HIGHEST_LIMITS.bfExpansionFactor}]`);
}

function runReserve(context: RunContext, { key, options }: ReserveRequest): Reply {
  const old = findAs(context.db, key, BloomFilter);
  if (old !== undefined) return isError(old) ? old : new ErrorReply('ERR item exists');
  const filter = createFilter(context, options);
  if (isError(filter)) return filter;
  context.db.set(key, filter);
  return OK;
}

export const bfReserve: DataCommand = dataCommand<ReserveRequest>({
  ...WRITES,
  name: 'bf.reserve',
  kind: 'write',
  arity: -4,
  summary: 'Creates an empty Bloom filter.',
  complexity: 'O(1)',
  syntax: 'key error_rate capacity [EXPANSION expansion] [NONSCALING]',
  effect(call) {
    if (call.run()) sendCreation(call);
  },
  parse: parseReserve,
  run: runReserve,
});
