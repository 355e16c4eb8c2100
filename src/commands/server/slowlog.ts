import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import type { CommandFlag, ContainerCommand, LocalCommand } from '../command.ts';
import { helpCommand, tooManyArguments } from '../help.ts';
import type { SlowCommand } from '../observer.ts';

const FLAGS: readonly CommandFlag[] = ['admin', 'loading', 'stale'];
const DEFAULT_COUNT = 10;
const BAD_COUNT = new ErrorReply('ERR count should be greater than or equal to -1');

const slowlogGet: LocalCommand = {
  kind: 'local',
  name: 'slowlog|get',
  arity: -2,
  flags: FLAGS,
  group: 'server',
  since: '2.2.12',
  summary: 'Returns the latest slow log entries of this node; -1: all.',
  complexity: 'O(N) for N commands',
  syntax: '[count]',
  tips: ['request_policy:all_nodes', 'nondeterministic_output'],
  run({ node }, args) {
    if (args.count > 3) return tooManyArguments(args);
    const { commands } = node.observer.slowLog;
    const count = args.count > 2 ? readNumber(args, 2) : DEFAULT_COUNT;
    if (isError(count) || count < -1) return BAD_COUNT;
    return (count === -1 ? commands : commands.slice(0, count)).map(rowOf);
  },
};

function rowOf({ id, time, microseconds, words, address, clientName }: SlowCommand): Reply {
  return [id, time, microseconds, words, address, clientName];
}

const slowlogLen: LocalCommand = {
  kind: 'local',
  name: 'slowlog|len',
  arity: 2,
  flags: FLAGS,
  group: 'server',
  since: '2.2.12',
  summary: 'Returns the length of the slow log.',
  complexity: 'O(1)',
  syntax: '',
  tips: ['request_policy:all_nodes', 'response_policy:agg_sum', 'nondeterministic_output'],
  run: ({ node }) => node.observer.slowLog.commands.length,
};

const slowlogReset: LocalCommand = {
  kind: 'local',
  name: 'slowlog|reset',
  arity: 2,
  flags: FLAGS,
  group: 'server',
  since: '2.2.12',
  summary: 'Clears the slow log.',
  complexity: 'O(N) for N commands',
  syntax: '',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  run({ node }) {
    node.observer.slowLog.clear();
    return OK;
  },
};

const subcommands: readonly LocalCommand[] = [slowlogGet, slowlogLen, slowlogReset];

export const slowlog: ContainerCommand = {
  kind: 'container',
  name: 'slowlog',
  arity: -2,
  flags: [],
  group: 'server',
  since: '2.2.12',
  summary: 'Commands of the slow log.',
  complexity: 'Depends on the sub-command.',
  syntax: '',
  subcommands: [
    ...subcommands,
    helpCommand('slowlog', { group: 'server', since: '6.2.0' }, subcommands),
  ],
};
