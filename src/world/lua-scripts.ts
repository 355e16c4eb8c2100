import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type FeatureLevel, FIRST_LEVEL, NEWEST_LEVEL } from '../base/feature-level.ts';
import { sha1 } from '../base/sha1.ts';
import { PROGRAM_SHA256 } from '../lua/binary/layout.ts';
import { Level1Machine } from '../lua/level-1/machine.ts';
import { MeteredMachine } from '../lua/metered-machine.ts';
import { Scripts } from '../lua/scripts.ts';

const PROGRAM = 'wasmoon-lua5.1/dist/liblua5.1.wasm';

const byLevel: Map<FeatureLevel, Scripts> = new Map();

/** This process's Lua for a level, started when it is first needed. Simulated nodes share it. */
export function sharedScripts(level: FeatureLevel = NEWEST_LEVEL): Scripts {
  let scripts = byLevel.get(level);
  if (scripts === undefined) {
    const program = readLuaProgram();
    scripts = new Scripts(
      level === FIRST_LEVEL ? new Level1Machine(program) : new MeteredMachine(program, sha1),
    );
    byLevel.set(level, scripts);
  }
  return scripts;
}

/** The installed binary of Lua is not the one that the feature levels are defined by. */
class LuaProgramError extends Error {
  override readonly name = 'LuaProgramError';
  readonly code = 'LUA_PROGRAM_MISMATCH';
}

/** Reads the binary of Lua. Throws for any other binary, with which this node would diverge. */
export function readLuaProgram(
  path: string = createRequire(import.meta.url).resolve(PROGRAM),
): Uint8Array {
  const program = readFileSync(path);
  const hash = createHash('sha256').update(program).digest('hex');
  if (hash === PROGRAM_SHA256) return program;
  throw new LuaProgramError(
    `Lua binary ${path} has SHA-256 ${hash}, expected ${PROGRAM_SHA256}. ` +
      'Reinstall the dependencies with `npm ci`',
  );
}
