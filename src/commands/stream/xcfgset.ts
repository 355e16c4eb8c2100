import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { HIGHEST_PRODUCER_LIMITS, type ProducerLimits } from '../../keyspace/stream/producers.ts';
import { RECEIPT_STEPS } from '../../keyspace/stream/producers-rdb.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { olderGroupsRefusal } from '../definitions/older-groups.ts';
import { NO_SUCH_KEY, SYNTAX_ERROR } from '../errors.ts';
import { allProducers } from '../feed/producer-notes.ts';
import { producerFactsOf } from './idempotence.ts';
import { findStream, noteGroupChange } from './lookup.ts';

interface ConfigRequest {
  readonly key: string;
  /** An error is reported only if the stream exists. */
  readonly limits: Partial<ProducerLimits> | ErrorReply;
}

const OPTIONS = [
  { word: 'IDMP-DURATION', limit: 'duration', unit: 'seconds' },
  { word: 'IDMP-MAXSIZE', limit: 'maxSize', unit: 'entries' },
] as const;

function readLimits(args: Args): Partial<ProducerLimits> | ErrorReply {
  if (args.count === 2) return new ErrorReply('ERR At least one parameter must be specified');
  const limits: { duration?: number; maxSize?: number } = {};
  for (let i = 2; i < args.count; i += 2) {
    const option = OPTIONS.find(({ word }) => args.is(i, word));
    if (option === undefined || i + 1 === args.count) return SYNTAX_ERROR;
    const { word, limit, unit } = option;
    if (limit in limits) return new ErrorReply(`ERR ${word} specified multiple times`);
    const value = readNumber(args, i + 1);
    if (isError(value)) return value;
    const highest = HIGHEST_PRODUCER_LIMITS[limit];
    if (value < 1 || value > highest)
      return new ErrorReply(`ERR ${word} must be between 1 and ${highest} ${unit}`);
    limits[limit] = value;
  }
  return limits;
}

function runConfig(context: RunContext, { key, limits }: ConfigRequest): Reply {
  const refusal = olderGroupsRefusal(context.keyspace, 'XCFGSET');
  if (refusal !== null) return refusal;
  const stream = findStream(context.db, key) ?? NO_SUCH_KEY;
  if (isError(stream)) return stream;
  if (isError(limits)) return limits;
  const before = producerFactsOf(context.keyspace, stream);
  const facts = { ...before, ...limits };
  const isSame = facts.duration === before.duration && facts.maxSize === before.maxSize;
  if (isSame && stream.producers !== undefined) return OK;
  context.budget.spendSteps((stream.producers?.size ?? 0) * RECEIPT_STEPS);
  const producers = stream.useProducers(facts);
  producers.clear();
  producers.facts = facts;
  noteGroupChange(context, key);
  return OK;
}

export const xcfgset: DataCommand = dataCommand<ConfigRequest>({
  name: 'xcfgset',
  kind: 'write',
  arity: -2,
  flags: ['write', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['update'] }],
  group: 'stream',
  since: '8.6.0',
  level: FIFTH_LEVEL,
  summary: 'Sets how long and how many idempotent ids a stream remembers. A change forgets all.',
  complexity: 'O(N) with N ids forgotten',
  syntax: 'key [IDMP-DURATION seconds] [IDMP-MAXSIZE count]',
  event: null,
  effect: allProducers,
  parse: (args) => ({ key: args.string(1), limits: readLimits(args) }),
  run: runConfig,
});
