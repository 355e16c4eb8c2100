import type { Keyspace } from '../../keyspace/keyspace.ts';
import { isIntact } from '../../keyspace/rdb/dump.ts';
import { functionKey } from '../../lua/functions.ts';
import type { Args } from '../../resp/args.ts';
import {
  ErrorReply,
  isError,
  MapReply,
  OK,
  type Reply,
  SetReply,
  SimpleString,
} from '../../resp/reply.ts';
import { storedText } from '../acl/stored-users.ts';
import {
  type CommandFacts,
  type CommandFlag,
  type ContainerCommand,
  type DataCommand,
  dataCommand,
  type LocalCommand,
  type RunContext,
} from '../command.ts';
import {
  cameFromElsewhere,
  FLUSH_LIBRARIES,
  noteChange,
  noteFlush,
} from '../definitions/stamps.ts';
import { Glob } from '../glob.ts';
import { helpCommand } from '../help.ts';
import { stageLibrary } from '../load/staged-libraries.ts';
import { readLibrary } from './function-code.ts';
import { readFunctions, writeFunctions } from './function-payload.ts';
import {
  dropLibraries,
  findFunction,
  hasLibrary,
  keepLibrary,
  LIBRARY,
  type Library,
  listLibraries,
  spendLibrary,
} from './libraries.ts';
import type { ScriptEngine } from './script-run.ts';

const NOT_BUSY = new ErrorReply('NOTBUSY No scripts in execution right now.');
const NO_LIBRARY = new ErrorReply('ERR Library not found');
const NO_PATTERN = new ErrorReply('ERR library name argument was not given');
const WRONG_FLUSH = new ErrorReply('ERR FUNCTION FLUSH only supports SYNC|ASYNC option');
const WRONG_POLICY = new ErrorReply(
  'ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.',
);
const BAD_FOOTER = new ErrorReply('ERR DUMP payload version or checksum are wrong');

const COMMON: Pick<CommandFacts, 'group' | 'flags' | 'since'> = {
  group: 'scripting',
  flags: ['noscript'],
  since: '7.0.0',
};
const WRITE: readonly CommandFlag[] = ['write', 'noscript'];
const GROW: readonly CommandFlag[] = ['write', 'denyoom', 'noscript'];
const ON_ALL: readonly string[] = ['request_policy:all_shards', 'response_policy:all_succeeded'];

function tooMany(args: Args): ErrorReply {
  const what = `unknown subcommand or wrong number of arguments for '${args.string(1)}'`;
  return new ErrorReply(`ERR ${what}. Try FUNCTION HELP.`);
}

/** What happens to libraries that exist: all go, those of the same names go, or that is an error. */
type Policy = 'flush' | 'replace' | 'append';

/** Whether another group has sent this very library, so that loading it here too is no error. */
function hasArrived(keyspace: Keyspace, name: string, code: string): boolean {
  return (
    cameFromElsewhere(keyspace, LIBRARY + name) && storedText(keyspace, LIBRARY + name) === code
  );
}

/** Adds libraries, or none of them if a name is taken by one that stays. */
function addLibraries(
  { keyspace, budget }: RunContext,
  libraries: readonly Library[],
  policy: Policy,
): ErrorReply | null {
  const same = libraries.map(({ name }) => name).filter((name) => hasLibrary(keyspace, name));
  const taken = libraries.find(
    ({ name, code }) => hasLibrary(keyspace, name) && !hasArrived(keyspace, name, code),
  );
  if (policy === 'append' && taken !== undefined) {
    return new ErrorReply(`ERR Library ${taken.name} already exists`);
  }
  for (const library of libraries) {
    spendLibrary(library, budget);
    for (const { name } of policy === 'flush' ? [] : library.functions) {
      const other = findFunction(keyspace, name);
      if (other !== undefined && !same.includes(other.library)) {
        return new ErrorReply(`ERR Function ${name} already exists`);
      }
    }
  }
  if (policy === 'flush') dropLibraries(keyspace, null, budget);
  else if (same.length > 0) dropLibraries(keyspace, same, budget);
  if (policy === 'flush') noteFlush(keyspace, FLUSH_LIBRARIES);
  for (const library of libraries) {
    keepLibrary(keyspace, library);
    noteChange(keyspace, LIBRARY + library.name);
  }
  return null;
}

export interface LoadRequest {
  readonly code: string;
  readonly replaces: boolean;
  /** For an import: the library takes effect when that ends. */
  readonly isStaged?: boolean;
}

function load(engine: ScriptEngine): DataCommand {
  return dataCommand<LoadRequest>({
    ...COMMON,
    name: 'function|load',
    kind: 'write',
    arity: -3,
    flags: GROW,
    summary: 'Adds a library of functions, on every node, and returns its name.',
    complexity: 'That of running the code of the library',
    syntax: '[REPLACE] code',
    tips: ON_ALL,
    effect: null,
    parse(args) {
      const last = args.count - 1;
      for (let i = 2; i < last; i++) {
        if (!args.is(i, 'REPLACE')) {
          return new ErrorReply(`ERR Unknown option given: ${args.string(i)}`);
        }
      }
      return { code: args.string(last), replaces: last > 2 };
    },
    run(context, { code, replaces, isStaged }): Reply {
      const isTaken = (name: string): boolean =>
        !replaces &&
        hasLibrary(context.keyspace, name) &&
        !hasArrived(context.keyspace, name, code);
      const library = readLibrary(engine, context, code, isTaken);
      if (isError(library)) return library;
      if (isStaged === true) return stageLibrary(context, library) ?? library.name;
      return addLibraries(context, [library], replaces ? 'replace' : 'append') ?? library.name;
    },
  });
}

const remove: DataCommand = dataCommand<string>({
  ...COMMON,
  name: 'function|delete',
  kind: 'write',
  arity: 3,
  flags: WRITE,
  summary: 'Deletes a library with its functions.',
  complexity: 'O(N) for N scripts and functions',
  syntax: 'library-name',
  tips: ON_ALL,
  effect: null,
  parse: (args) => args.string(2),
  run({ keyspace, budget }, name): Reply {
    if (!hasLibrary(keyspace, name) && !cameFromElsewhere(keyspace, LIBRARY + name))
      return NO_LIBRARY;
    dropLibraries(keyspace, [name], budget);
    noteChange(keyspace, LIBRARY + name, true);
    return OK;
  },
});

const flush: DataCommand = dataCommand<null>({
  ...COMMON,
  name: 'function|flush',
  kind: 'write',
  arity: -2,
  flags: WRITE,
  summary: 'Deletes all libraries.',
  complexity: 'O(N) for N scripts and functions',
  syntax: '[ASYNC | SYNC]',
  tips: ON_ALL,
  effect: null,
  parse(args) {
    if (args.count > 3) return tooMany(args);
    const isKnown = args.count === 2 || args.is(2, 'SYNC') || args.is(2, 'ASYNC');
    return isKnown ? null : WRONG_FLUSH;
  },
  run({ keyspace, budget }): Reply {
    dropLibraries(keyspace, null, budget);
    noteFlush(keyspace, FLUSH_LIBRARIES);
    return OK;
  },
});

interface ListRequest {
  /** In lower case; null: all libraries. */
  readonly pattern: string | null;
  readonly withCode: boolean;
}

function parseList(args: Args): ListRequest | ErrorReply {
  let pattern: string | null = null;
  let withCode = false;
  for (let i = 2; i < args.count; i++) {
    if (!withCode && args.is(i, 'WITHCODE')) {
      withCode = true;
    } else if (pattern === null && args.is(i, 'LIBRARYNAME')) {
      if (++i === args.count) return NO_PATTERN;
      pattern = args.string(i).toLowerCase();
    } else {
      return new ErrorReply(`ERR Unknown argument ${args.string(i)}`);
    }
  }
  return { pattern, withCode };
}

function describe({ name, code, functions }: Library, withCode: boolean): Reply {
  const described = functions.map((one) => {
    const flags = new SetReply(one.flags.map((flag) => new SimpleString(flag)));
    return new MapReply([
      ['name', one.name],
      ['description', one.description],
      ['flags', flags],
    ]);
  });
  const facts: (readonly [string, Reply])[] = [
    ['library_name', name],
    ['engine', 'LUA'],
    ['functions', described],
  ];
  if (withCode) facts.push(['library_code', code]);
  return new MapReply(facts);
}

const list: DataCommand = dataCommand<ListRequest>({
  ...COMMON,
  name: 'function|list',
  kind: 'read',
  arity: -2,
  summary: 'Lists libraries and their functions.',
  complexity: 'O(N) for N scripts and functions',
  syntax: '[LIBRARYNAME pattern] [WITHCODE]',
  tips: ['nondeterministic_output_order'],
  parse: parseList,
  run({ keyspace, budget }, { pattern, withCode }): Reply {
    const libraries = listLibraries(keyspace, budget);
    const glob = pattern === null ? null : new Glob(pattern, budget);
    return libraries
      .filter(({ name }) => glob === null || glob.matches(name.toLowerCase()))
      .map((library) => describe(library, withCode));
  },
});

const stats: DataCommand = dataCommand<null>({
  ...COMMON,
  name: 'function|stats',
  kind: 'read',
  arity: 2,
  flags: ['noscript', 'allow_busy'],
  summary: 'Counts libraries and functions.',
  complexity: 'O(N) for N scripts and functions',
  syntax: '',
  tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  parse: () => null,
  run({ keyspace, budget }): Reply {
    const libraries = listLibraries(keyspace, budget);
    const functions = libraries.reduce((sum, library) => sum + library.functions.length, 0);
    const lua = new MapReply([
      ['libraries_count', libraries.length],
      ['functions_count', functions],
    ]);
    return new MapReply([
      ['running_script', null],
      ['engines', new MapReply([['LUA', lua]])],
    ]);
  },
});

/** Like SCRIPT KILL: functions end by themselves. */
const kill: LocalCommand = {
  ...COMMON,
  name: 'function|kill',
  kind: 'local',
  arity: 2,
  flags: ['noscript', 'allow_busy'],
  summary: 'Returns NOTBUSY: functions are limited by a budget and cannot be killed.',
  complexity: 'O(1)',
  syntax: '',
  tips: ['request_policy:all_shards', 'response_policy:one_succeeded'],
  run: () => NOT_BUSY,
};

const dump: DataCommand = dataCommand<null>({
  ...COMMON,
  name: 'function|dump',
  kind: 'read',
  arity: 2,
  summary: 'Serializes all libraries for FUNCTION RESTORE, in the format of Redis.',
  complexity: 'O(N) with N bytes of code',
  syntax: '',
  parse: () => null,
  run({ keyspace, budget }): Reply {
    const codes = listLibraries(keyspace, budget).map(({ code }) => code);
    for (const code of codes) budget.raw(2 * code.length);
    return writeFunctions(codes);
  },
});

interface RestoreRequest {
  readonly payload: Buffer;
  readonly policy: Policy;
}

function parseRestore(args: Args): RestoreRequest | ErrorReply {
  if (args.count > 4) return tooMany(args);
  const policies = ['flush', 'append', 'replace'] as const;
  const policy =
    args.count === 3 ? 'append' : policies.find((one) => args.is(3, one.toUpperCase()));
  if (policy === undefined) return WRONG_POLICY;
  const payload = args.bytes(2);
  return isIntact(payload) ? { payload, policy } : BAD_FOOTER;
}

/** The libraries of a payload, which must not have names in common. */
function readLibraries(
  engine: ScriptEngine,
  context: RunContext,
  payload: Buffer,
): readonly Library[] | ErrorReply {
  const { codes, problem } = readFunctions(payload, context.budget);
  const libraries = new Map<string, Library>();
  const functions = new Set<string>();
  for (const code of codes) {
    const library = readLibrary(engine, context, code, (name) => libraries.has(name));
    if (isError(library)) return library;
    for (const { name } of library.functions) {
      const key = functionKey(name);
      if (functions.has(key)) return new ErrorReply(`ERR Function ${name} already exists`);
      functions.add(key);
    }
    libraries.set(library.name, library);
  }
  return problem ?? [...libraries.values()];
}

function restore(engine: ScriptEngine): DataCommand {
  return dataCommand<RestoreRequest>({
    ...COMMON,
    name: 'function|restore',
    kind: 'write',
    arity: -3,
    flags: GROW,
    summary: 'Loads the libraries of a FUNCTION DUMP payload atomically.',
    complexity: 'That of running the code of the libraries',
    syntax: 'payload [FLUSH | APPEND | REPLACE]',
    tips: ON_ALL,
    effect: null,
    parse: parseRestore,
    run(context, { payload, policy }): Reply {
      const libraries = readLibraries(engine, context, payload);
      if (isError(libraries)) return libraries;
      return addLibraries(context, libraries, policy) ?? OK;
    },
  });
}

/** FUNCTION. Libraries are part of the dataset, so every node has the same. */
export function functionCommand(engine: ScriptEngine): ContainerCommand {
  const subcommands = [load(engine), remove, list, flush, stats, kill, dump, restore(engine)];
  return {
    kind: 'container',
    name: 'function',
    arity: -2,
    flags: [],
    group: 'scripting',
    since: '7.0.0',
    summary: 'Commands about functions.',
    complexity: 'Depends on the sub-command.',
    syntax: '',
    subcommands: [
      ...subcommands,
      helpCommand('function', { group: 'scripting', since: '7.0.0' }, subcommands),
    ],
  };
}
