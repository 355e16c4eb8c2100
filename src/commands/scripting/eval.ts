import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { readNumber, readStrings } from '../args.ts';
import { type CommandFlag, type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { scopeOf } from '../cross-group/scope.ts';
import {
  findOnFollower,
  findScript,
  hashOf,
  keepOnFollower,
  keepScript,
  noteUse,
  recentScript,
} from './programs.ts';
import type { ScriptEngine } from './script-run.ts';
import { readShebang } from './shebang.ts';

export const NO_SCRIPT: ErrorReply = new ErrorReply(
  'NOSCRIPT No matching script. Please use EVAL.',
);
const NEGATIVE_KEYS = new ErrorReply("ERR Number of keys can't be negative");
const TOO_MANY_KEYS = new ErrorReply("ERR Number of keys can't be greater than number of args");

/** Keys and arguments of a script or function. */
export interface Call {
  readonly keys: readonly string[];
  readonly args: readonly string[];
}

export interface EvalRequest extends Call {
  /** The script, or its hash. */
  readonly script: string;
}

/** The arguments from index 2 on: `numkeys [key ...] [arg ...]`. */
export function readCall(args: Args): Call | ErrorReply {
  const count = readNumber(args, 2);
  if (isError(count)) return count;
  if (count > args.count - 3) return TOO_MANY_KEYS;
  if (count < 0) return NEGATIVE_KEYS;
  const keys = new Array<string>(count);
  for (let i = 0; i < count; i++) keys[i] = args.string(3 + i);
  return { keys, args: readStrings(args, 3 + count) };
}

function parseEval(args: Args): EvalRequest | ErrorReply {
  const call = readCall(args);
  return isError(call) ? call : { keys: call.keys, args: call.args, script: args.string(1) };
}

interface Form {
  readonly name: string;
  readonly isReadOnly: boolean;
  /** The script is named by its hash. */
  readonly isHash: boolean;
  readonly since: string;
  readonly summary: string;
}

const FORMS: readonly Form[] = [
  {
    name: 'eval',
    isReadOnly: false,
    isHash: false,
    since: '2.6.0',
    summary: 'Runs a Lua script.',
  },
  {
    name: 'evalsha',
    isReadOnly: false,
    isHash: true,
    since: '2.6.0',
    summary: 'Runs a cached Lua script by its SHA-1.',
  },
  {
    name: 'eval_ro',
    isReadOnly: true,
    isHash: false,
    since: '7.0.0',
    summary: 'Runs a read-only Lua script.',
  },
  {
    name: 'evalsha_ro',
    isReadOnly: true,
    isHash: true,
    since: '7.0.0',
    summary: 'Runs a cached read-only Lua script by its SHA-1.',
  },
];

function runEval(
  engine: ScriptEngine,
  form: Form,
  context: RunContext,
  request: EvalRequest,
): Reply {
  const { keyspace } = context;
  const mode = context.scriptNode?.mode ?? 'entry';
  const hash = form.isHash ? request.script.toLowerCase() : hashOf(request.script);
  // A log that refuses entries cannot cache the script, so the client gets NOSCRIPT and sends it again.
  const caches = mode === 'entry' || keyspace.trial?.isLastResort === false;
  const known = visibleScript(context, hash);
  const source = known ?? (form.isHash ? scopeOf(keyspace)?.script(hash) : request.script);
  if (source === undefined) return NO_SCRIPT;
  const shebang = readShebang(source);
  if (isError(shebang)) return shebang;
  const problem = known === undefined ? engine.check(context, shebang.body) : null;
  if (problem !== null) return problem;
  if (mode === 'follower-read') keepOnFollower(keyspace, hash, source);
  // For the read-only forms the leader appends entries of its own: see `cacheCommands`.
  else if (mode === 'leader-read' && known === undefined) context.scriptNode?.cache?.compiled(hash);
  else if (caches && !form.isReadOnly) {
    if (known === undefined) keepScript(keyspace, hash, source);
    else noteUse(keyspace, hash);
  }
  const script = { source: shebang.body, name: hash, keys: request.keys, args: request.args };
  return engine.run(context, script, shebang, form.isReadOnly);
}

/** The source that a hash stands for where this command runs. */
export function visibleScript(
  { keyspace, scriptNode }: RunContext,
  hash: string,
): string | undefined {
  const source = findScript(keyspace, hash);
  if (source !== undefined) return source;
  if (scriptNode?.mode === 'follower-read') return findOnFollower(keyspace, hash);
  return scriptNode?.mode === 'dry-run' ? recentScript(hash) : scriptNode?.cache?.inLog(hash);
}

/** EVAL and its kin. Those that may write are entries of the log, and run on every node. */
export function evalCommands(engine: ScriptEngine): readonly DataCommand[] {
  return FORMS.map((form) => {
    const flags: CommandFlag[] = ['noscript', 'stale', 'skip_monitor', 'no_mandatory_keys'];
    if (form.isReadOnly) flags.push('readonly');
    flags.push('movablekeys');
    return dataCommand<EvalRequest>({
      name: form.name,
      kind: form.isReadOnly ? 'read' : 'write',
      arity: -3,
      flags,
      keys: [
        {
          countAt: 2,
          first: 3,
          step: 1,
          access: form.isReadOnly ? 'RO' : 'RW',
          effects: form.isReadOnly ? ['access'] : ['access', 'update'],
          notes: 'We cannot tell how the keys will be used so we assume the worst, RW and UPDATE',
        },
      ],
      group: 'scripting',
      since: form.since,
      summary: form.summary,
      complexity: 'That of the script',
      syntax: `${form.isHash ? 'sha1' : 'script'} numkeys [key [key ...]] [arg [arg ...]]`,
      runsOthers: true,
      effect: null,
      parse: parseEval,
      run: (context, request) => runEval(engine, form, context, request),
    });
  });
}
