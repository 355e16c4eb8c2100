import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import type { CommandFlag, ContainerCommand, LocalCommand } from '../command.ts';
import { helpCommand, tooManyArguments } from '../help.ts';
import type { LocalCommandLog, LocalObserver, LoggedCommand } from '../observer.ts';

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
    return latest(node.observer.slowLog, args.count > 2 ? readNumber(args, 2) : DEFAULT_COUNT);
  },
};

function latest(log: LocalCommandLog | ErrorReply, count: number | ErrorReply): Reply {
  if (isError(count) || count < -1) return BAD_COUNT;
  if (isError(log)) return log;
  return (count === -1 ? log.commands : log.commands.slice(0, count)).map(rowOf);
}

function rowOf({ id, time, amount, words, address, clientName }: LoggedCommand): Reply {
  return [id, time, amount, words, address, clientName];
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

const TYPES = '<SLOW | LARGE-REQUEST | LARGE-REPLY>';
const BAD_TYPE = new ErrorReply(
  'ERR type should be one of the following: slow, large-request, large-reply',
);
/** Of Valkey. */
const SINCE = '8.1.0';

/** The log that the last argument names. */
function namedLog({ slowLog, large }: LocalObserver, args: Args): LocalCommandLog | ErrorReply {
  const at = args.count - 1;
  if (args.is(at, 'SLOW')) return slowLog;
  if (args.is(at, 'LARGE-REQUEST')) return large.requests;
  return args.is(at, 'LARGE-REPLY') ? large.replies : BAD_TYPE;
}

const ofAnyLog: readonly LocalCommand[] = [
  {
    ...slowlogGet,
    name: 'commandlog|get',
    arity: 4,
    since: SINCE,
    summary:
      'Returns the latest slow commands, large requests or large replies of this node; -1: all.',
    syntax: `count ${TYPES}`,
    run: ({ node }, args) => latest(namedLog(node.observer, args), readNumber(args, 2)),
  },
  {
    ...slowlogLen,
    name: 'commandlog|len',
    arity: 3,
    since: SINCE,
    summary: 'Returns the length of a command log.',
    syntax: TYPES,
    run({ node }, args) {
      const log = namedLog(node.observer, args);
      return isError(log) ? log : log.commands.length;
    },
  },
  {
    ...slowlogReset,
    name: 'commandlog|reset',
    arity: 3,
    since: SINCE,
    summary: 'Clears a command log.',
    syntax: TYPES,
    run({ node }, args) {
      const log = namedLog(node.observer, args);
      if (isError(log)) return log;
      log.clear();
      return OK;
    },
  },
];

export const commandlog: ContainerCommand = {
  ...slowlog,
  name: 'commandlog',
  since: SINCE,
  level: 3,
  summary: 'Commands of the logs of slow commands, large requests and large replies.',
  subcommands: [
    ...ofAnyLog,
    helpCommand('commandlog', { group: 'server', since: SINCE }, ofAnyLog),
  ],
};
