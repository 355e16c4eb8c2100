/** Writes Lua's binaries and start images to dist/lua. That takes half a second, which no node should spend. */
import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { sha1 } from '../dist/src/base/sha1.js';
import { FILE_SHA256 } from '../dist/src/lua/binary/layout.js';
import { patchedProgram } from '../dist/src/lua/binary/patches.js';
import { Level1Machine } from '../dist/src/lua/level-1/machine.js';
import { MeteredMachine } from '../dist/src/lua/metered-machine.js';

const PACKAGE = 'tools/node_modules/wasmoon-lua5.1';
const PIN = 'Pin it in src/lua/binary/layout.ts only if scripts keep their addresses and steps';

function write(name, bytes, remedy = PIN) {
  const hash = createHash('sha256').update(bytes).digest('hex');
  if (hash === FILE_SHA256[name]) return writeFileSync(`dist/lua/${name}`, bytes);
  console.error(`Lua's ${name} has SHA-256 ${hash}, expected ${FILE_SHA256[name]}. ${remedy}`);
  process.exit(1);
}

mkdirSync('dist/lua', { recursive: true });
copyFileSync(`${PACKAGE}/LICENSE`, 'dist/lua/LICENSE');
const stock = readFileSync(`${PACKAGE}/dist/liblua5.1.wasm`);
write('stock.wasm', stock, 'Delete tools/node_modules, and build again');
write('stock.image', new Level1Machine(stock).image());
const metered = patchedProgram(stock);
write('metered.wasm', metered);
write('metered.image', new MeteredMachine(metered, sha1).image());
