import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import {
  type CommandFacts,
  type ContainerCommand,
  type DataCommand,
  dataCommand,
  type LocalCommand,
} from '../command.ts';
import { FLUSH_SCRIPTS, noteChange, noteFlush } from '../definitions/stamps.ts';
import { helpCommand } from '../help.ts';
import { visibleScript } from './eval.ts';
import { forgetScripts, hashOf, LOADED, loadScript } from './programs.ts';
import type { ScriptEngine } from './script-run.ts';
import { readShebang } from './shebang.ts';

const NOT_BUSY = new ErrorReply('NOTBUSY No scripts in execution right now.');
const NO_SCRIPT = new ErrorReply('NOSCRIPT No matching script.');
const WRONG_FLUSH = new ErrorReply('ERR SCRIPT FLUSH only support SYNC|ASYNC option');
const NO_DEBUGGER = new ErrorReply('ERR there is no debugger of scripts here');

const COMMON: Pick<CommandFacts, 'group' | 'flags' | 'since'> = {
  group: 'scripting',
  flags: ['noscript'],
  since: '2.6.0',
};

function load(engine: ScriptEngine): DataCommand {
  return dataCommand<string>({
    ...COMMON,
    name: 'script|load',
    kind: 'write',
    arity: 3,
    flags: ['noscript', 'stale'],
    summary: 'Caches a script for EVALSHA, on every node, and returns its SHA-1.',
    complexity: 'O(N) with N bytes of the script',
    syntax: 'script',
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    effect: null,
    parse: (args) => args.string(2),
    run(context, source): Reply {
      const shebang = readShebang(source);
      if (isError(shebang)) return shebang;
      const problem = engine.check(context, shebang.body);
      if (problem !== null) return problem;
      const hash = hashOf(source);
      loadScript(context.keyspace, hash, source);
      noteChange(context.keyspace, LOADED + hash);
      return hash;
    },
  });
}

const exists: DataCommand = dataCommand<readonly string[]>({
  ...COMMON,
  name: 'script|exists',
  kind: 'read',
  arity: -3,
  summary: 'Checks which scripts are cached.',
  complexity: 'O(N) for N scripts',
  syntax: 'sha1 [sha1 ...]',
  tips: ['request_policy:all_shards', 'response_policy:agg_logical_and'],
  parse: (args) => readStrings(args, 2).map((hash) => hash.toLowerCase()),
  run: (context, hashes) =>
    hashes.map((hash) => (visibleScript(context, hash) === undefined ? 0 : 1)),
});

const show: DataCommand = dataCommand<string>({
  ...COMMON,
  name: 'script|show',
  kind: 'read',
  arity: 3,
  since: '8.0.0',
  summary: 'Returns a script by its SHA-1.',
  complexity: 'O(1)',
  syntax: 'sha1',
  parse: (args) => args.string(2).toLowerCase(),
  run: (context, hash) => visibleScript(context, hash) ?? NO_SCRIPT,
});

const flush: DataCommand = dataCommand<null>({
  ...COMMON,
  name: 'script|flush',
  kind: 'write',
  arity: -2,
  summary: 'Empties the script cache on every node.',
  complexity: 'O(N) for N scripts',
  syntax: '[ASYNC | SYNC]',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  effect: null,
  parse: (args) => {
    if (args.count === 2) return null;
    return args.count === 3 && (args.is(2, 'SYNC') || args.is(2, 'ASYNC')) ? null : WRONG_FLUSH;
  },
  run({ keyspace }): Reply {
    forgetScripts(keyspace);
    noteFlush(keyspace, FLUSH_SCRIPTS);
    return OK;
  },
});

/** Scripts end by themselves after a bounded amount of work, the same on every node. */
const kill: LocalCommand = {
  ...COMMON,
  name: 'script|kill',
  kind: 'local',
  arity: 2,
  flags: ['noscript', 'allow_busy'],
  summary: 'Returns NOTBUSY: scripts are limited by a budget and cannot be killed.',
  complexity: 'O(1)',
  syntax: '',
  tips: ['request_policy:all_shards', 'response_policy:one_succeeded'],
  run: () => NOT_BUSY,
};

const debug: LocalCommand = {
  ...COMMON,
  name: 'script|debug',
  kind: 'local',
  arity: 3,
  since: '3.2.0',
  summary: 'Not available: there is no debugger.',
  complexity: 'O(1)',
  syntax: 'YES | SYNC | NO',
  run: (_context, args) => (args.is(2, 'NO') ? OK : NO_DEBUGGER),
};

export function scriptCommand(engine: ScriptEngine): ContainerCommand {
  const subcommands = [load(engine), exists, show, flush, kill, debug];
  return {
    kind: 'container',
    name: 'script',
    arity: -2,
    flags: [],
    group: 'scripting',
    since: '2.6.0',
    summary: 'Commands about scripts.',
    complexity: 'Depends on the sub-command.',
    syntax: '',
    subcommands: [
      ...subcommands,
      helpCommand('script', { group: 'scripting', since: '5.0.0' }, subcommands),
    ],
  };
}
