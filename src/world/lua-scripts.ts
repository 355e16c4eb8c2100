import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import {
  type FeatureLevel,
  FIFTH_LEVEL,
  FIRST_LEVEL,
  NEWEST_LEVEL,
} from '../base/feature-level.ts';
import { messageOf } from '../base/message-of.ts';
import { sha1 } from '../base/sha1.ts';
import { FILE_SHA256, type LuaFile } from '../lua/binary/layout.ts';
import { WasmModule } from '../lua/binary/module.ts';
import { Level1Machine } from '../lua/level-1/machine.ts';
import { MeteredMachine } from '../lua/metered-machine.ts';
import { Scripts } from '../lua/scripts.ts';
import { MAX_MEMORY_PAGES } from '../lua/wasm.ts';
import { ADDRESS_SPACE_REMEDY, addressSpaceLimit } from './service/address-space.ts';

const REMEDY = 'Reinstall balsa, or in a clone run `make clean programs`';

const files: Map<LuaFile, Uint8Array> = new Map();
const byLevel: Map<FeatureLevel, Scripts> = new Map();
let meteredMachine: MeteredMachine | undefined;

/** This process's Lua for a level, started when it is first needed. Simulated nodes share it. */
export function sharedScripts(level: FeatureLevel = NEWEST_LEVEL): Scripts {
  let scripts = byLevel.get(level);
  if (scripts === undefined) {
    scripts =
      level === FIRST_LEVEL
        ? new Scripts(new Level1Machine(program('stock.wasm'), luaFile('stock.image')))
        : meteredScripts(luaFile(level < FIFTH_LEVEL ? 'metered.image' : 'metered-5.image'));
    byLevel.set(level, scripts);
  }
  return scripts;
}

/** The later levels share a machine. Their images differ only in the version of Redis that they name. */
function meteredScripts(image: Uint8Array): Scripts {
  meteredMachine ??= new MeteredMachine(program('metered.wasm'), sha1, image);
  const machine = meteredMachine;
  return new Scripts(machine, () => machine.useImage(image));
}

/** Reads and checks what the build has written, and keeps it: an upgrade may replace the files. */
export function loadLuaFiles(): void {
  for (const name of Object.keys(FILE_SHA256)) luaFile(name as LuaFile);
}

/**
 * Where addresses are limited, Lua takes its own now: an entry that found none would end the node at
 * every start.
 */
export function claimLuaMemory(): void {
  if (addressSpaceLimit() === null) return;
  try {
    for (const level of [FIRST_LEVEL, NEWEST_LEVEL]) sharedScripts(level);
  } catch (cause) {
    throw new Error(
      `Lua does not fit into the limited address space (${messageOf(cause)}). ${ADDRESS_SPACE_REMEDY}, or use Node.js 20.15 or newer`,
      { cause },
    );
  }
}

/** The binaries declare 2 GB, of which Lua gets only a part. */
function program(name: LuaFile): Uint8Array {
  if (addressSpaceLimit() === null) return luaFile(name);
  const module = new WasmModule(luaFile(name));
  module.limitMemory(MAX_MEMORY_PAGES);
  return module.encode();
}

function luaFile(name: LuaFile): Uint8Array {
  const bytes = files.get(name) ?? readLuaFile(name);
  files.set(name, bytes);
  return bytes;
}

/** A file of Lua is missing, or is not the one that the feature levels are defined by. */
export class LuaProgramError extends Error {
  override readonly name = 'LuaProgramError';
  readonly code = 'LUA_PROGRAM_MISMATCH';
}

/**
 * Throws for any file but the pinned one, with which this node would diverge. package.json maps
 * `#lua`, so that bundles and single modules find the same files.
 */
export function readLuaFile(name: LuaFile, id = `#lua/${name}`): Uint8Array {
  let path: string;
  let bytes: Uint8Array;
  try {
    path = createRequire(import.meta.url).resolve(id);
    bytes = readFileSync(path);
  } catch (cause) {
    const [reason] = (cause as Error).message.split('\n');
    throw new LuaProgramError(`Lua file cannot be read: ${reason}. ${REMEDY}`, { cause });
  }
  const hash = createHash('sha256').update(bytes).digest('hex');
  if (hash === FILE_SHA256[name]) return bytes;
  throw new LuaProgramError(
    `Lua file ${path} has SHA-256 ${hash}, expected ${FILE_SHA256[name]}. ${REMEDY}`,
  );
}
