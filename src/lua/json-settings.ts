import { LUA_BOOLEAN, LUA_NIL, LUA_NUMBER, type Lua, type LuaFunction } from './lua.ts';

export const TYPE_NAMES: readonly string[] =
  'nil boolean userdata number string table function userdata thread'.split(' ');
/** Where a module has what a script has changed. Every script begins with the defaults. */
const SETTINGS = 0x6a736f6e;
export const SPARSE_AS_OBJECT = 0;
export const SPARSE_RATIO = 1;
export const SPARSE_SAFE = 2;
export const ENCODE_DEPTH = 3;
const KEEP_BUFFER = 4;
export const PRECISION = 5;
export const ENCODE_INVALID = 6;
export const DECODE_DEPTH = 7;
export const DECODE_INVALID = 8;
export const MARK_ARRAYS = 9;
/** Later settings are off. Level 1 stores this very list in Lua's memory. */
const DEFAULTS: readonly number[] = [0, 2, 10, 1000, 1, 14, 0, 1000, 1];
export const MAX_INT: number = 2 ** 31 - 1;

const PARSE_STEPS = 800;

export const JSON_CONSTANTS: Readonly<Record<string, string | null>> = {
  _NAME: 'cjson',
  _VERSION: '2.1.0',
  null: null,
};

/** What the functions of `cjson` need to know about the table that they belong to. */
export interface JsonModule {
  /** The pseudo-index of the table that holds the settings. */
  readonly holder: number;
  /** Gives the table on top of the stack a metatable that says it is an array. */
  markArray?(): void;
  isMarkedArray?(): boolean;
}

/** The functions of `cjson` that read and change settings. */
export function settingFunctions(module: JsonModule): Record<string, LuaFunction> {
  return {
    encode_sparse_array: (lua) => {
      expectAtMost(lua, 3);
      chooseOption(lua, module, SPARSE_AS_OBJECT);
      integerOption(lua, module, SPARSE_RATIO, 0, MAX_INT, 2);
      return 2 + integerOption(lua, module, SPARSE_SAFE, 0, MAX_INT, 3);
    },
    encode_max_depth: (lua) => integerOption(lua, module, ENCODE_DEPTH, 1, MAX_INT),
    encode_keep_buffer: (lua) => chooseOption(lua, module, KEEP_BUFFER),
    encode_number_precision: (lua) => integerOption(lua, module, PRECISION, 1, 14),
    encode_invalid_numbers: (lua) =>
      chooseOption(lua, module, ENCODE_INVALID, ['off', 'on', 'null']),
    decode_max_depth: (lua) => integerOption(lua, module, DECODE_DEPTH, 1, MAX_INT),
    decode_invalid_numbers: (lua) => chooseOption(lua, module, DECODE_INVALID),
  };
}

export function readSettings(lua: Lua, module: JsonModule): readonly number[] {
  lua.getIndex(module.holder, SETTINGS);
  const changed = lua.text(-1);
  lua.pop();
  if (changed === null) return DEFAULTS;
  lua.surcharge(PARSE_STEPS);
  return changed.split(' ').map(Number);
}

function changeSetting(lua: Lua, module: JsonModule, setting: number, value: number): void {
  const settings = [...readSettings(lua, module)];
  settings[setting] = value;
  lua.push(settings.join(' '));
  lua.setIndex(module.holder, SETTINGS);
}

function expectAtMost(lua: Lua, count: number): void {
  if (lua.top > count) lua.badArgument(count + 1, 'found too many arguments');
  lua.setTop(count);
}

/** Changes a setting if the argument is not nil, and pushes it. */
function integerOption(
  lua: Lua,
  module: JsonModule,
  setting: number,
  min: number,
  max: number,
  argument = 1,
): number {
  if (argument === 1) expectAtMost(lua, 1);
  const type = lua.type(argument);
  if (type !== LUA_NIL) {
    const given = lua.number(argument);
    if (type !== LUA_NUMBER && given === 0 && Number(lua.text(argument)?.trim() || 'none') !== 0) {
      lua.badArgument(argument, `number expected, got ${TYPE_NAMES[type]}`);
    }
    // The low 32 bits, as C converts it.
    const value = Math.abs(given) < 2 ** 63 ? given | 0 : 0;
    if (value < min || value > max) {
      lua.badArgument(1, `expected integer between ${min} and ${max}`);
    }
    changeSetting(lua, module, setting, value);
  }
  lua.push(readSettings(lua, module)[setting] as number);
  return 1;
}

export function chooseOption(
  lua: Lua,
  module: JsonModule,
  setting: number,
  names: readonly string[] = ['off', 'on'],
): number {
  if (setting !== SPARSE_AS_OBJECT) expectAtMost(lua, 1);
  const type = lua.type(1);
  if (type === LUA_BOOLEAN) changeSetting(lua, module, setting, lua.boolean(1) ? 1 : 0);
  else if (type !== LUA_NIL) {
    const name = textArgument(lua).replace(/\0.*/s, '');
    const value = names.indexOf(name);
    if (value === -1) lua.badArgument(1, `invalid option '${name}'`);
    changeSetting(lua, module, setting, value);
  }
  const value = readSettings(lua, module)[setting] as number;
  lua.push(value === 2 ? 'null' : value === 1);
  return 1;
}

export function textArgument(lua: Lua): string {
  return lua.text(1) ?? lua.badArgument(1, `string expected, got ${TYPE_NAMES[lua.type(1)]}`);
}
