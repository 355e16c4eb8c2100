import type { Budget } from '../../budget/budget.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { RawString } from '../../keyspace/string/raw-string.ts';
import { LARGE_STRING_BYTES, textOf } from '../../keyspace/string/value.ts';
import { isString, type Value } from '../../keyspace/value.ts';
import { type FunctionFacts, functionKey } from '../../lua/functions.ts';
import { ProgramMemo } from '../program-memo.ts';

/** What keys of `keyspace.programs` begin with; scripts are there too. */
export const LIBRARY = 'library:';
export const FUNCTION = 'function:';
const BYTES_OF_A_KEY = 200;

export interface Library {
  readonly name: string;
  /** As given to FUNCTION LOAD. */
  readonly code: string;
  readonly functions: readonly FunctionFacts[];
}

export interface StoredFunction extends FunctionFacts {
  /** The name of its library. */
  readonly library: string;
}

/** By library: one string for each, so that caches keyed by it need not hash it at every call. */
const bodies: Map<string, { readonly stored: Value; readonly body: string }> = new Map();
const MAX_BODIES = 100;

/** What Lua gets of the code of a library: all but its first line. */
export function findBody(keyspace: Keyspace, library: string): string {
  return foundBodies.get(keyspace, library);
}

const foundBodies: ProgramMemo<string> = new ProgramMemo(readBody);

function readBody({ programs }: Keyspace, library: string): string {
  const stored = programs.peek(LIBRARY + library);
  if (stored === undefined || !isString(stored)) return '';
  const known = bodies.get(library);
  if (known?.stored === stored) return known.body;
  const code = textOf(stored);
  const body = code.slice(code.indexOf('\n'));
  if (bodies.size >= MAX_BODIES) bodies.clear();
  bodies.set(library, { stored, body });
  return body;
}

export function hasLibrary({ programs }: Keyspace, name: string): boolean {
  return programs.has(LIBRARY + name);
}

export function findFunction(keyspace: Keyspace, name: string): StoredFunction | undefined {
  return foundFunctions.get(keyspace, name);
}

const foundFunctions: ProgramMemo<StoredFunction | undefined> = new ProgramMemo(readFunction);

function readFunction(keyspace: Keyspace, name: string): StoredFunction | undefined {
  const text = read(keyspace, FUNCTION + functionKey(name));
  return text === undefined ? undefined : (JSON.parse(text) as StoredFunction);
}

/** All libraries and their functions, by name: the order of keys may differ between nodes. */
export function listLibraries(keyspace: Keyspace, budget: Budget): readonly Library[] {
  const { programs } = keyspace;
  budget.look(programs.size);
  const libraries = new Map<string, Library & { readonly functions: FunctionFacts[] }>();
  const functions: StoredFunction[] = [];
  programs.forEach((key, value) => {
    if (!isString(value)) return;
    if (key.startsWith(LIBRARY)) {
      const name = key.slice(LIBRARY.length);
      const code = textOf(value);
      budget.answer(1, code.length);
      libraries.set(name, { name, code, functions: [] });
    } else if (key.startsWith(FUNCTION)) {
      const text = textOf(value);
      budget.answer(1, text.length);
      functions.push(JSON.parse(text) as StoredFunction);
    }
  });
  budget.sort(libraries.size + functions.length);
  for (const one of functions.sort(byName)) libraries.get(one.library)?.functions.push(one);
  return [...libraries.values()].sort(byName);
}

/** Charges for {@link keepLibrary}, so that this cannot fail halfway. */
export function spendLibrary({ code, functions }: Library, budget: Budget): void {
  budget.put(functions.length + 1, BYTES_OF_A_KEY, code.length);
  budget.find(functions.length);
}

/** Adds a library. Neither it nor functions of the same names may exist. */
export function keepLibrary({ programs }: Keyspace, library: Library): void {
  const { name, code, functions } = library;
  programs.set(LIBRARY + name, kept(code), 0);
  for (const { name: called, description, flags } of functions) {
    const stored: StoredFunction = { library: name, name: called, description, flags };
    programs.set(FUNCTION + functionKey(called), kept(JSON.stringify(stored)), 0);
  }
}

/** Removes these libraries; null: all. */
export function dropLibraries(
  keyspace: Keyspace,
  names: readonly string[] | null,
  budget: Budget,
): void {
  const { programs } = keyspace;
  const dropped = names === null ? null : new Set(names);
  for (const { name, functions } of listLibraries(keyspace, budget)) {
    if (dropped?.has(name) === false) continue;
    programs.delete(LIBRARY + name, 0);
    for (const one of functions) programs.delete(FUNCTION + functionKey(one.name), 0);
  }
}

function read({ programs }: Keyspace, key: string): string | undefined {
  const value = programs.peek(key);
  return value !== undefined && isString(value) ? textOf(value) : undefined;
}

function kept(text: string): string | RawString {
  return text.length > LARGE_STRING_BYTES ? RawString.ofText(text) : text;
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : a.name > b.name ? 1 : 0;
}
