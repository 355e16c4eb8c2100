import type { Lua, LuaFunction } from './lua.ts';
import type { LuaExports } from './wasm.ts';

/** A global table of functions and constants. */
export interface LuaLibrary {
  readonly name: string;
  readonly functions: Readonly<Record<string, LuaFunction>>;
  /** Null: the value that stands for JSON's null, a pointer to nowhere. */
  readonly constants?: Readonly<Record<string, string | number | null>>;
}

/** The index of a table that only C code and the prelude can reach. */
export const REGISTRY = -10000;
export const GLOBALS = -10002;
/** For libraries that need the functions of C which they replace. */
export type LibraryMaker = (exports: LuaExports, lua: Lua) => LuaLibrary;
