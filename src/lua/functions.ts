import { ErrorReply } from '../resp/reply.ts';
import { type LuaLibrary, REGISTRY } from './library.ts';
import { LUA_FUNCTION, LUA_NIL, LUA_NUMBER, LUA_STRING, LUA_TABLE, type Lua } from './lua.ts';
import { raise } from './redis-library.ts';

/** What scripts and functions can say about themselves, in the order in which Redis lists it. */
export const PROGRAM_FLAGS: readonly string[] = [
  'no-writes',
  'allow-oom',
  'allow-stale',
  'no-cluster',
  'allow-cross-slot-keys',
];

/** A function as its library registers it. */
export interface FunctionFacts {
  readonly name: string;
  readonly description: string | null;
  /** Some of {@link PROGRAM_FLAGS}, in their order. */
  readonly flags: readonly string[];
}

export interface RegisteredFunction {
  readonly facts: FunctionFacts;
  /** Of its callback in Lua's registry. */
  readonly index: number;
}

/** Functions by {@link functionKey}, in the order in which they were registered. */
export type Functions = ReadonlyMap<string, RegisteredFunction>;

/** What a library has registered so far; null unless one is being loaded. */
export interface Registration {
  functions: Map<string, RegisteredFunction> | null;
}

const NAME = /^[A-Za-z0-9_]+$/;
export const BAD_NAME: ErrorReply = new ErrorReply(
  'ERR Library names can only contain letters, numbers, or underscores(_) ' +
    'and must be at least one character long',
);
const STEPS_PER_FUNCTION = 2000;
const STEPS_PER_CHAR = 5;

/** Whether a library or a function can have this name. */
export function isName(text: string): boolean {
  return NAME.test(text);
}

/**
 * `redis.register_function`. Callback number n (from 1 on) becomes item n of Lua's registry, where
 * no program can reach it. Errors name the table through which it was called.
 */
export function registrationLibrary(
  registration: Registration,
  api: 'redis' | 'server',
): LuaLibrary {
  return {
    name: api,
    functions: {
      register_function(lua) {
        const { functions } = registration;
        if (functions === null) {
          return raise(
            lua,
            `ERR ${api}.register_function can only be called on FUNCTION LOAD command`,
          );
        }
        lua.work(STEPS_PER_FUNCTION);
        const facts = readArguments(lua, api);
        if (!isName(facts.name)) raise(lua, BAD_NAME.text);
        const key = functionKey(facts.name);
        if (functions.has(key)) raise(lua, 'ERR Function already exists in the library');
        functions.set(key, { facts, index: functions.size + 1 });
        lua.setIndex(REGISTRY, functions.size);
        return 0;
      },
    },
  };
}

/** Functions can be called by their names in any case. */
export function functionKey(name: string): string {
  return name.toLowerCase();
}

/** Leaves the callback on top of the stack. */
function readArguments(lua: Lua, api: string): FunctionFacts {
  if (lua.top === 1) return readNamed(lua, api);
  if (lua.top !== 2) raise(lua, `ERR wrong number of arguments to ${api}.register_function`);
  const name = textAt(lua, 1);
  if (name === null) {
    return raise(lua, `ERR first argument to ${api}.register_function must be a string`);
  }
  if (lua.type(2) !== LUA_FUNCTION) {
    raise(lua, `ERR second argument to ${api}.register_function must be a function`);
  }
  return { name, description: null, flags: [] };
}

function readNamed(lua: Lua, api: string): FunctionFacts {
  if (lua.type(1) !== LUA_TABLE) {
    raise(
      lua,
      `ERR calling ${api}.register_function with a single argument is only applicable to Lua table ` +
        '(representing named arguments).',
    );
  }
  let name: string | null = null;
  let description: string | null = null;
  let flags: readonly string[] = [];
  // Here the callback goes.
  lua.push(null);
  lua.push(null);
  while (lua.next(1)) {
    const value = lua.top;
    switch (textAt(lua, value - 1)?.toLowerCase()) {
      case undefined:
        return raise(
          lua,
          `ERR named argument key given to ${api}.register_function is not a string`,
        );
      case 'function_name':
        name = argumentAt(lua, api, value, 'function_name argument');
        break;
      case 'description':
        description = argumentAt(lua, api, value, 'description argument');
        break;
      case 'callback':
        if (lua.type(value) !== LUA_FUNCTION) {
          raise(lua, `ERR callback argument given to ${api}.register_function must be a function`);
        }
        lua.copy(value);
        lua.replace(2);
        break;
      case 'flags':
        flags = readFlags(lua, api, value);
        break;
      default:
        raise(lua, `ERR unknown argument given to ${api}.register_function`);
    }
    lua.pop();
  }
  if (name === null) {
    return raise(lua, `ERR ${api}.register_function must get a function name argument`);
  }
  if (lua.type(2) !== LUA_FUNCTION) {
    raise(lua, `ERR ${api}.register_function must get a callback argument`);
  }
  return { name, description, flags };
}

function argumentAt(lua: Lua, api: string, index: number, what: string): string {
  const text = textAt(lua, index);
  return text ?? raise(lua, `ERR ${what} given to ${api}.register_function must be a string`);
}

function readFlags(lua: Lua, api: string, table: number): readonly string[] {
  if (lua.type(table) !== LUA_TABLE) {
    raise(
      lua,
      `ERR flags argument to ${api}.register_function must be a table representing function flags`,
    );
  }
  const given = new Set<string>();
  for (let i = 1; lua.getIndex(table, i) !== LUA_NIL; i++) {
    const flag = textAt(lua, lua.top)?.toLowerCase() ?? '';
    if (!PROGRAM_FLAGS.includes(flag)) raise(lua, 'ERR unknown flag given');
    given.add(flag);
    lua.pop();
  }
  lua.pop();
  return PROGRAM_FLAGS.filter((flag) => given.has(flag));
}

/** A string or a number; null for other types. The value itself stays as it is. */
function textAt(lua: Lua, index: number): string | null {
  const type = lua.type(index);
  if (type !== LUA_STRING && type !== LUA_NUMBER) return null;
  lua.work(lua.length(index) * STEPS_PER_CHAR);
  lua.copy(index);
  const text = lua.text(-1);
  lua.pop();
  return text;
}
