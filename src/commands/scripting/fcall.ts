import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type CommandFlag, type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { type Call, readCall } from './eval.ts';
import { findBody, findFunction } from './libraries.ts';
import type { ScriptEngine } from './script-run.ts';
import { declaredFlags } from './shebang.ts';

export const NOT_FOUND: ErrorReply = new ErrorReply('ERR Function not found');
const BAD_COUNT = new ErrorReply('ERR Bad number of keys provided');

export interface FunctionCall {
  readonly name: string;
  /** An error counts only if there is such a function. */
  readonly call: Call | ErrorReply;
}

function parseCall(args: Args): FunctionCall {
  const call = isError(readNumber(args, 2)) ? BAD_COUNT : readCall(args);
  return { name: args.string(1), call };
}

function runCall(
  engine: ScriptEngine,
  context: RunContext,
  request: FunctionCall,
  mustRead: boolean,
): Reply {
  const found = findFunction(context.keyspace, request.name);
  if (found === undefined) return NOT_FOUND;
  const { call } = request;
  if (isError(call)) return call;
  const source = findBody(context.keyspace, found.library);
  const script = { source, name: found.name, keys: call.keys, args: call.args, isFunction: true };
  return engine.run(context, script, declaredFlags(found.flags), mustRead);
}

function fcallCommand(engine: ScriptEngine, isReadOnly: boolean): DataCommand {
  const flags: readonly CommandFlag[] = ['noscript', 'stale', 'skip_monitor', 'no_mandatory_keys'];
  return dataCommand<FunctionCall>({
    name: isReadOnly ? 'fcall_ro' : 'fcall',
    kind: isReadOnly ? 'read' : 'write',
    arity: -3,
    flags: [...(isReadOnly ? ['readonly' as const] : []), ...flags, 'movablekeys'],
    keys: [
      {
        countAt: 2,
        first: 3,
        step: 1,
        access: isReadOnly ? 'RO' : 'RW',
        effects: isReadOnly ? ['access'] : ['access', 'update'],
        notes:
          'We cannot tell how the keys will be used so we assume the worst, ' +
          (isReadOnly ? 'RO and ACCESS' : 'RW and UPDATE'),
      },
    ],
    group: 'scripting',
    since: '7.0.0',
    summary: isReadOnly ? 'Calls a function that only reads.' : 'Calls a function of a library.',
    complexity: 'That of the function',
    syntax: 'function numkeys [key [key ...]] [arg [arg ...]]',
    runsOthers: true,
    effect: null,
    parse: parseCall,
    run: (context, request) => runCall(engine, context, request, isReadOnly),
  });
}

/** FCALL and FCALL_RO. FCALL is an entry of the log, even if the function only reads. */
export function fcallCommands(engine: ScriptEngine): readonly DataCommand[] {
  return [fcallCommand(engine, false), fcallCommand(engine, true)];
}
