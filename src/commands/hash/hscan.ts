import { MAX_FLAT_FIELDS } from '../../keyspace/hash/fields.ts';
import { HashValue } from '../../keyspace/hash/value.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { readAs } from '../lookup.ts';
import {
  type ElementScan,
  filterOf,
  readElementScan,
  scanBudget,
  scanSome,
} from '../scan-options.ts';
import { READ } from './key.ts';

function runHscan(context: RunContext, { key, cursor, options }: ElementScan): Reply {
  const hash = readAs(context, key, HashValue);
  if (hash === undefined) return ['0', []];
  if (isError(hash)) return hash;
  if (isError(options)) return options;
  const { pattern, count, values } = options;
  context.budget.find(Math.min(count, hash.fields));
  // A flat hash hashes all its fields for each stretch of positions.
  if (hash.fields <= MAX_FLAT_FIELDS) context.budget.find(4 * hash.fields);
  const isWanted = filterOf(scanBudget(context), pattern);
  const items: string[] = [];
  const next = scanSome(hash, { cursor, count }, (field, value) => {
    if (!isWanted(field)) return;
    items.push(field);
    if (values) items.push(value);
  });
  return [next, items];
}

export const hscan: DataCommand = dataCommand<ElementScan>({
  name: 'hscan',
  kind: 'read',
  arity: -3,
  flags: ['readonly'],
  keys: READ,
  group: 'hash',
  since: '2.8.0',
  summary: 'Iterates over the fields of a hash with a cursor.',
  complexity: 'O(1) for each call, O(N) for a whole iteration over N fields',
  syntax: 'key cursor [MATCH pattern] [COUNT count] [NOVALUES]',
  tips: ['nondeterministic_output'],
  parse: (args) => readElementScan(args, 'NOVALUES'),
  run: runHscan,
  isScan: true,
  isPaired: ({ options }) => !isError(options) && options.values,
});
