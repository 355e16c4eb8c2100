/** Writes Lua's patched binary and start images to dist/lua. No node should spend that half second. */

import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { FIFTH_LEVEL, redisVersionAt } from '../src/base/feature-level.ts';
import { sha1 } from '../src/base/sha1.ts';
import { FILE_SHA256, type LuaFile } from '../src/lua/binary/layout.ts';
import { patchedProgram } from '../src/lua/binary/patches.ts';
import { Level1Machine } from '../src/lua/level-1/machine.ts';
import { MeteredMachine } from '../src/lua/metered-machine.ts';
import { readLuaFile } from '../src/world/lua-scripts.ts';

function write(name: LuaFile, bytes: Uint8Array): void {
  const hash = createHash('sha256').update(bytes).digest('hex');
  if (hash !== FILE_SHA256[name])
    throw new Error(
      `Lua's ${name} has SHA-256 ${hash}, expected ${FILE_SHA256[name]}. ` +
        'Pin it in src/lua/binary/layout.ts only if scripts keep their addresses and steps',
    );
  writeFileSync(`dist/lua/${name}`, bytes);
}

export function writeLuaFiles(): void {
  mkdirSync('dist/lua');
  const license = createRequire(import.meta.url).resolve('wasmoon-lua5.1/LICENSE');
  copyFileSync(license, 'dist/lua/LICENSE');
  const stock = readLuaFile('stock.wasm');
  // Nodes read this file from its library. The copy keeps a path that releases have exposed.
  write('stock.wasm', stock);
  write('stock.image', new Level1Machine(stock).image());
  const metered = patchedProgram(stock);
  write('metered.wasm', metered);
  write('metered.image', new MeteredMachine(metered, sha1).image());
  const version = redisVersionAt(FIFTH_LEVEL);
  write('metered-5.image', new MeteredMachine(metered, sha1, undefined, version).image());
}
