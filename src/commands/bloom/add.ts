import { BloomFilter } from '../../keyspace/bloom/filter.ts';
import type { Args } from '../../resp/args.ts';
import { parseDouble } from '../../resp/numbers.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type Call, type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { wrongArity } from '../errors.ts';
import { findAs } from '../lookup.ts';
import {
  FILTER_FULL,
  type Items,
  NO,
  NOT_FOUND,
  readItems,
  spendItems,
  WRITES,
  YES,
} from './common.ts';
import {
  createFilter,
  isCapacity,
  isErrorRate,
  isExpansion,
  type SizingOptions,
  sendCreation,
  spendGrowth,
} from './sizing.ts';

interface AddRequest {
  readonly items: Items;
  /** Null: a missing filter is not created. */
  readonly options: SizingOptions | null;
}

const DEFAULTS: SizingOptions = {};

function parseAdd(args: Args): AddRequest {
  return { items: readItems(args), options: DEFAULTS };
}

/** The options of BF.INSERT that have a value. */
const OPTIONS = [
  { word: 'CAPACITY', name: 'capacity', accepts: isCapacity, error: 'Bad capacity' },
  { word: 'ERROR', name: 'errorRate', accepts: isErrorRate, error: 'Bad error rate' },
  { word: 'EXPANSION', name: 'expansion', accepts: isExpansion, error: 'Bad expansion' },
] as const;

function parseInsert(args: Args): AddRequest | ErrorReply {
  const options: SizingOptions = {};
  let creates = true;
  let i = 2;
  for (; i < args.count && !args.is(i, 'ITEMS'); i++) {
    if (args.is(i, 'NOCREATE')) creates = false;
    else if (args.is(i, 'NONSCALING')) options.isScaling = false;
    else {
      const error = readOption(args, i++, options);
      if (error !== null) return error;
    }
  }
  if (i + 1 >= args.count) return wrongArity('bf.insert');
  return { items: readItems(args, i + 1), options: creates ? options : null };
}

function readOption(args: Args, i: number, into: SizingOptions): ErrorReply | null {
  const option = OPTIONS.find(({ word }) => args.is(i, word));
  if (option === undefined) return new ErrorReply('Unknown argument received');
  if (i + 1 === args.count) return wrongArity('bf.insert');
  const value =
    option.name === 'errorRate' ? parseDouble(args.string(i + 1)) : readNumber(args, i + 1);
  if (typeof value !== 'number' || !option.accepts(value)) return new ErrorReply(option.error);
  into[option.name] = value;
  return null;
}

/** A reply for each item, up to the first that finds the filter full. */
function addAll(context: RunContext, { items, options }: AddRequest): Reply[] | ErrorReply {
  const { db, budget } = context;
  const { key, hashes } = items;
  const old = findAs(db, key, BloomFilter);
  const filter = old ?? (options === null ? NOT_FOUND : createFilter(context, options));
  if (isError(filter)) return filter;
  spendItems(budget, items, 2 * filter.probes);
  const refusal = spendGrowth(budget, filter, items);
  if (refusal !== null) return refusal;
  const replies: Reply[] = [];
  let added = 0;
  for (let i = 0; i < hashes.count; i++) {
    const outcome = filter.add(hashes, i);
    if (outcome === 'full') {
      replies.push(FILTER_FULL);
      break;
    }
    if (outcome === 'added') added++;
    replies.push(outcome === 'added' ? YES : NO);
  }
  if (old === undefined) db.set(key, filter, added);
  else if (added > 0) db.touch(key, added);
  return replies;
}

function addOne(context: RunContext, request: AddRequest): Reply {
  const replies = addAll(context, request);
  return isError(replies) ? replies : (replies[0] as Reply);
}

function effect(call: Call): void {
  const isNew = !call.db.has((call.request as AddRequest).items.key);
  if (!call.run()) return;
  if (isNew) sendCreation(call);
  const { reply } = call;
  if (!Array.isArray(reply) || reply.at(-1) !== FILTER_FULL) {
    call.repeat();
    return;
  }
  // A replica may stop at any error, so it gets only the items before the one that did not fit.
  const { key, hashes } = (call.request as AddRequest).items;
  const items = call.words().strings().slice(-hashes.count);
  call.send(['BF.MADD', key, ...items.slice(0, reply.length - 1)]);
}

export const bfAdd: DataCommand = dataCommand<AddRequest>({
  ...WRITES,
  name: 'bf.add',
  kind: 'write',
  arity: 3,
  summary: 'Adds an item to a Bloom filter, and tells whether it is new.',
  complexity: 'O(K) with K hash functions in all sub-filters',
  syntax: 'key item',
  effect,
  parse: parseAdd,
  run: addOne,
});

export const bfMadd: DataCommand = dataCommand<AddRequest>({
  ...WRITES,
  name: 'bf.madd',
  kind: 'write',
  arity: -3,
  summary: 'Adds items to a Bloom filter, and tells which are new.',
  complexity: 'O(N*K) with N items and K hash functions in all sub-filters',
  syntax: 'key item [item ...]',
  event: 'bf.add',
  effect,
  parse: parseAdd,
  run: addAll,
});

export const bfInsert: DataCommand = dataCommand<AddRequest>({
  ...WRITES,
  name: 'bf.insert',
  kind: 'write',
  arity: -4,
  summary: 'Like BF.MADD, with options for a filter that does not exist yet.',
  complexity: 'O(N*K) with N items and K hash functions in all sub-filters',
  syntax:
    'key [CAPACITY capacity] [ERROR error] [EXPANSION expansion] [NOCREATE] [NONSCALING] ITEMS item [item ...]',
  event: 'bf.add',
  effect,
  parse: parseInsert,
  run: addAll,
});
