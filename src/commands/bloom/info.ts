import { isScaling, type Layout, total } from '../../keyspace/bloom/layout.ts';
import type { Args } from '../../resp/args.ts';
import {
  ErrorReply,
  isError,
  MapReply,
  ProtocolReply,
  type Reply,
  SimpleString,
} from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { wrongArity } from '../errors.ts';
import { NOT_FOUND, READS, readFilter } from './common.ts';

/** What Redis counts for a filter and for each sub-filter, besides their bits. */
const REDIS_FILTER_BYTES = 32;
const REDIS_SUB_FILTER_BYTES = 64;

interface Field {
  readonly word: string;
  readonly title: string;
  readonly of: (layout: Layout) => Reply;
}

const FIELDS: readonly Field[] = [
  { word: 'CAPACITY', title: 'Capacity', of: (layout) => total(layout, 'capacity') },
  {
    word: 'SIZE',
    title: 'Size',
    of: (layout) =>
      REDIS_FILTER_BYTES +
      layout.subFilters.length * REDIS_SUB_FILTER_BYTES +
      total(layout, 'bytes'),
  },
  { word: 'FILTERS', title: 'Number of filters', of: (layout) => layout.subFilters.length },
  { word: 'ITEMS', title: 'Number of items inserted', of: (layout) => total(layout, 'items') },
  {
    word: 'EXPANSION',
    title: 'Expansion rate',
    of: (layout) => (isScaling(layout) ? layout.expansion : null),
  },
];

interface InfoRequest {
  readonly key: string;
  /** None: an unknown one was asked for. */
  readonly fields: readonly Field[];
}

function parseInfo(args: Args): InfoRequest | ErrorReply {
  if (args.count > 3) return wrongArity('bf.info');
  return {
    key: args.string(1),
    fields: FIELDS.filter(({ word }) => args.count === 2 || args.is(2, word)),
  };
}

function runInfo(context: RunContext, { key, fields }: InfoRequest): Reply {
  const filter = readFilter(context, key);
  if (isError(filter)) return filter;
  if (fields.length === 0) return new ErrorReply('Invalid information value');
  const map = new MapReply(
    fields.map(({ title, of }) => [new SimpleString(title), of(filter.layout)]),
  );
  return fields.length > 1
    ? map
    : new ProtocolReply(
        map.pairs.map(([, value]) => value),
        map,
      );
}

function runCard(context: RunContext, key: string): Reply {
  const filter = readFilter(context, key);
  if (filter === NOT_FOUND) return 0;
  return isError(filter) ? filter : total(filter.layout, 'items');
}

const LINE_BYTES = 200;

function runDebug(context: RunContext, key: string): Reply {
  const filter = readFilter(context, key);
  if (isError(filter)) return filter;
  context.budget.put(filter.size, LINE_BYTES, filter.size * LINE_BYTES);
  const lines = filter.layout.subFilters.map(
    ({ bytes, hashes, capacity, items, errorRate }) =>
      `bytes:${bytes} bits:${8 * bytes} hashes:${hashes} hashwidth:64 capacity:${capacity} ` +
      `size:${items} ratio:${formatRate(errorRate)}`,
  );
  return [`size:${total(filter.layout, 'items')}`, ...lines];
}

/** Like C's `%g`: six digits, and a tie goes to the even one. */
function formatRate(rate: number): string {
  const tie = /^(\d\.\d{4}[02468])50+(e.*)$/.exec(rate.toExponential(30));
  const rounded = Number(tie === null ? rate.toExponential(5) : `${tie[1]}${tie[2]}`);
  return rounded >= 1e-4 ? String(rounded) : rounded.toExponential().replace(/-(\d)$/, '-0$1');
}

export const bfInfo: DataCommand = dataCommand<InfoRequest>({
  ...READS,
  name: 'bf.info',
  kind: 'read',
  arity: -2,
  summary: 'Describes a Bloom filter.',
  complexity: 'O(N) with N sub-filters',
  syntax: 'key [CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION]',
  parse: parseInfo,
  run: runInfo,
});

export const bfCard: DataCommand = dataCommand<string>({
  ...READS,
  name: 'bf.card',
  kind: 'read',
  arity: 2,
  summary: 'Returns how many items a Bloom filter has taken as new.',
  complexity: 'O(N) with N sub-filters',
  syntax: 'key',
  parse: (args) => args.string(1),
  run: runCard,
});

export const bfDebug: DataCommand = dataCommand<string>({
  ...READS,
  name: 'bf.debug',
  kind: 'read',
  arity: 2,
  summary: 'Describes each sub-filter of a Bloom filter.',
  complexity: 'O(N) with N sub-filters',
  syntax: 'key',
  parse: (args) => args.string(1),
  run: runDebug,
});
