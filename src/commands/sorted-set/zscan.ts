import { SortedSet } from '../../keyspace/sorted-set/sorted-set.ts';
import type { Args } from '../../resp/args.ts';
import { formatDouble } from '../../resp/numbers.ts';
import { type ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { readAs } from '../lookup.ts';
import {
  type ElementScan,
  filterOf,
  readElementScan,
  scanBudget,
  scanSome,
} from '../scan-options.ts';
import { formatLong } from './long-format.ts';

function runZscan(context: RunContext, request: ElementScan): Reply {
  const set = readAs(context, request.key, SortedSet);
  if (set === undefined || isError(set)) return set ?? ['0', []];
  if (isError(request.options)) return request.options;
  const { pattern, count, values } = request.options;
  // Redis prints the scores of the large form differently.
  const format = set.encoding() === 'skiplist' ? formatLong : formatDouble;
  context.budget.find(Math.min(count, set.size));
  const isWanted = filterOf(scanBudget(context), pattern);
  const items: string[] = [];
  const next = scanSome(set, { cursor: request.cursor, count }, (member, score) => {
    if (!isWanted(member)) return;
    items.push(member);
    if (values !== false) items.push(format(score));
  });
  return [next, items];
}

/** NOSCORES is Valkey's. Invalid options get the error that Redis gives. */
function parseZscan(args: Args): ElementScan | ErrorReply {
  const request = readElementScan(args, 'NOSCORES');
  return isError(request) || isError(request.options) ? readElementScan(args, null) : request;
}

export const zscan: DataCommand = dataCommand<ElementScan>({
  name: 'zscan',
  kind: 'read',
  arity: -3,
  flags: ['readonly'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RO', effects: ['access'] }],
  group: 'sorted-set',
  since: '2.8.0',
  summary: 'Iterates over the members and scores of a sorted set with a cursor.',
  complexity: 'O(1) for each call, O(N) for a whole iteration over N members',
  syntax: 'key cursor [MATCH pattern] [COUNT count] [NOSCORES]',
  tips: ['nondeterministic_output'],
  parse: parseZscan,
  run: runZscan,
  isScan: true,
  isPaired: () => true,
});
