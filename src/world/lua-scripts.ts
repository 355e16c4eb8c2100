import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type FeatureLevel, FIRST_LEVEL, NEWEST_LEVEL } from '../base/feature-level.ts';
import { sha1 } from '../base/sha1.ts';
import { FILE_SHA256, type LuaFile } from '../lua/binary/layout.ts';
import { Level1Machine } from '../lua/level-1/machine.ts';
import { MeteredMachine } from '../lua/metered-machine.ts';
import { Scripts } from '../lua/scripts.ts';

const REMEDY = 'Reinstall balsa, or in a clone run `make clean programs`';

const files: Map<LuaFile, Uint8Array> = new Map();
const byLevel: Map<FeatureLevel, Scripts> = new Map();

/** This process's Lua for a level, started when it is first needed. Simulated nodes share it. */
export function sharedScripts(level: FeatureLevel = NEWEST_LEVEL): Scripts {
  let scripts = byLevel.get(level);
  if (scripts === undefined) {
    scripts = new Scripts(
      level === FIRST_LEVEL
        ? new Level1Machine(luaFile('stock.wasm'), luaFile('stock.image'))
        : new MeteredMachine(luaFile('metered.wasm'), sha1, luaFile('metered.image')),
    );
    byLevel.set(level, scripts);
  }
  return scripts;
}

/** Reads and checks what the build has written, and keeps it: an upgrade may replace the files. */
export function loadLuaFiles(): void {
  for (const name of Object.keys(FILE_SHA256)) luaFile(name as LuaFile);
}

function luaFile(name: LuaFile): Uint8Array {
  const bytes = files.get(name) ?? readLuaFile(name);
  files.set(name, bytes);
  return bytes;
}

/** A file of Lua is missing, or is not the one that the feature levels are defined by. */
class LuaProgramError extends Error {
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
