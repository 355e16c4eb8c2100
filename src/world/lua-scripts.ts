import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type FeatureLevel, NEWEST_LEVEL } from '../base/feature-level.ts';
import { LIBRARIES } from '../lua/libraries.ts';
import { Scripts } from '../lua/scripts.ts';

const PROGRAM = 'wasmoon-lua5.1/dist/liblua5.1.wasm';

const byLevel: Map<FeatureLevel, Scripts> = new Map();

/** This process's Lua for a level, started when it is first needed. Simulated nodes share it. */
export function sharedScripts(level: FeatureLevel = NEWEST_LEVEL): Scripts {
  let scripts = byLevel.get(level);
  if (scripts === undefined) {
    scripts = new Scripts(readFileSync(createRequire(import.meta.url).resolve(PROGRAM)), LIBRARIES);
    byLevel.set(level, scripts);
  }
  return scripts;
}
