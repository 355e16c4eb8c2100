import { SetValue } from '../../keyspace/set/value.ts';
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
import { READ } from './keys.ts';

function runSscan(context: RunContext, { key, cursor, options }: ElementScan): Reply {
  const set = readAs(context, key, SetValue);
  if (set === undefined) return ['0', []];
  if (isError(set)) return set;
  if (isError(options)) return options;
  const { pattern, count } = options;
  context.budget.find(Math.min(count, set.size));
  const isWanted = filterOf(scanBudget(context), pattern);
  const members: string[] = [];
  const next = scanSome(set, { cursor, count }, (member) => {
    if (isWanted(member)) members.push(member);
  });
  return [next, members];
}

export const sscan: DataCommand = dataCommand<ElementScan>({
  name: 'sscan',
  kind: 'read',
  arity: -3,
  flags: ['readonly'],
  keys: READ,
  group: 'set',
  since: '2.8.0',
  summary: 'Iterates over the members of a set with a cursor.',
  complexity: 'O(1) for each call, O(N) for a whole iteration over N members',
  syntax: 'key cursor [MATCH pattern] [COUNT count]',
  tips: ['nondeterministic_output'],
  parse: (args) => readElementScan(args, null),
  run: runSscan,
  isScan: true,
});
