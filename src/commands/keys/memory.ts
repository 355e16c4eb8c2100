import { keyBytes } from '../../keyspace/weight.ts';
import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError, OK, type Reply, VerbatimReply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import {
  type ContainerCommand,
  type DataCommand,
  dataCommand,
  type LocalCommand,
  type RunContext,
} from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { helpCommand } from '../help.ts';
import { memoryAdvice, memoryStatistics } from './memory-report.ts';

const DEFAULT_SAMPLES = 5;

export interface UsageRequest {
  readonly key: string;
  /** Elements of a collection that level 1 looks at; 0: all. Later levels always count all. */
  readonly samples: number;
}

/** `MEMORY USAGE key [SAMPLES n]`. */
function parseUsage(args: Args): UsageRequest | ErrorReply {
  let samples = DEFAULT_SAMPLES;
  for (let i = 3; i < args.count; i += 2) {
    if (!args.is(i, 'SAMPLES') || i + 1 >= args.count) return SYNTAX_ERROR;
    const given = readNumber(args, i + 1);
    if (isError(given)) return given;
    if (given < 0) return SYNTAX_ERROR;
    samples = given;
  }
  return { key: args.string(2), samples };
}

/** Not an access: changes nothing. */
function runUsage(context: RunContext, { key }: UsageRequest): Reply {
  const value = context.db.peek(key);
  return value === undefined ? null : keyBytes(key, value);
}

const usage: DataCommand = dataCommand<UsageRequest>({
  name: 'memory|usage',
  kind: 'read',
  arity: -3,
  flags: ['readonly'],
  keys: [{ first: 2, last: 2, step: 1, access: 'RO' }],
  group: 'server',
  since: '4.0.0',
  summary: 'Estimates the bytes that a key and its value use.',
  complexity: 'O(1)',
  syntax: 'key [SAMPLES count]',
  parse: parseUsage,
  run: runUsage,
});

function localCommand(
  facts: Pick<LocalCommand, 'name' | 'summary' | 'run'>,
  tips: readonly string[],
): LocalCommand {
  return {
    ...facts,
    kind: 'local',
    arity: 2,
    flags: [],
    group: 'server',
    since: '4.0.0',
    complexity: 'O(N) with N clients',
    syntax: '',
    tips,
  };
}

const SPECIAL: readonly string[] = [
  'nondeterministic_output',
  'request_policy:all_shards',
  'response_policy:special',
];

const doctor: LocalCommand = localCommand(
  {
    name: 'memory|doctor',
    summary: 'Reports memory problems of this node.',
    run: ({ node }) => new VerbatimReply('txt', memoryAdvice(node.memory())),
  },
  SPECIAL,
);

const mallocStats: LocalCommand = localCommand(
  {
    name: 'memory|malloc-stats',
    summary: 'Reports that allocator statistics are not available.',
    run: () =>
      new VerbatimReply(
        'txt',
        'The heap is that of V8, which tells no more than MEMORY STATS shows',
      ),
  },
  SPECIAL,
);

/** V8 gives heap memory back itself. */
const purge: LocalCommand = localCommand(
  {
    name: 'memory|purge',
    summary: 'Has no effect: the heap releases memory automatically.',
    run: () => OK,
  },
  ['request_policy:all_shards', 'response_policy:all_succeeded'],
);

const stats: LocalCommand = localCommand(
  {
    name: 'memory|stats',
    summary: 'Returns a breakdown of the memory use of this node.',
    run: ({ node }) => memoryStatistics(node.memory()),
  },
  SPECIAL,
);

const subcommands: readonly (DataCommand | LocalCommand)[] = [
  doctor,
  mallocStats,
  purge,
  stats,
  usage,
];

export const memory: ContainerCommand = {
  name: 'memory',
  kind: 'container',
  arity: -2,
  flags: [],
  group: 'server',
  since: '4.0.0',
  summary: 'Commands that inspect memory use.',
  complexity: 'Depends on the subcommand',
  syntax: '',
  subcommands: [
    ...subcommands,
    helpCommand('memory', { group: 'server', since: '4.0.0' }, subcommands),
  ],
};
