import { BAD_NAME, isName } from '../../lua/functions.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import type { RunContext } from '../command.ts';
import type { Library } from './libraries.ts';
import type { ScriptEngine } from './script-run.ts';
import { wordsOf } from './shebang.ts';

const BAD_METADATA = new ErrorReply('ERR Invalid library metadata');

interface Header {
  readonly name: string;
  /** The code without what stands in the first line, so that line numbers stay. */
  readonly body: string;
}

/** Reads the first line of a library: `#!lua name=mylib`. */
function readHeader(code: string): Header | ErrorReply {
  if (!code.startsWith('#!')) return new ErrorReply('ERR Missing library metadata');
  const end = code.indexOf('\n');
  if (end < 0) return BAD_METADATA;
  const [engine, ...options] = wordsOf(code.slice(0, end));
  if (engine === undefined) return BAD_METADATA;
  let name: string | null = null;
  for (const option of options) {
    if (!/^name=/i.test(option)) {
      return new ErrorReply(`ERR Invalid metadata value given: ${option}`);
    }
    if (name !== null) {
      return new ErrorReply('ERR Invalid metadata value, name argument was given multiple times');
    }
    name = option.slice('name='.length);
  }
  if (name === null) return new ErrorReply('ERR Library name was not given');
  if (!isName(name)) return BAD_NAME;
  if (engine.toLowerCase() !== '#!lua') {
    return new ErrorReply(`ERR Engine '${engine.slice(2)}' not found`);
  }
  return { name, body: code.slice(end) };
}

/** Runs the code of a library to see which functions it has. `isTaken`: whether its name is. */
export function readLibrary(
  engine: ScriptEngine,
  { keyspace, budget, stopwatch }: RunContext,
  code: string,
  isTaken: (name: string) => boolean,
): Library | ErrorReply {
  const header = readHeader(code);
  if (isError(header)) return header;
  const { name, body } = header;
  if (isTaken(name)) return new ErrorReply(`ERR Library '${name}' already exists`);
  const functions = engine.scripts(keyspace.level).functionsOf(
    body,
    (steps) => budget.spendSteps(steps),
    (level, text) => stopwatch?.scriptLogs?.(level, text),
  );
  return isError(functions)
    ? functions
    : { name, code, functions: [...functions.values()].map(({ facts }) => facts) };
}
