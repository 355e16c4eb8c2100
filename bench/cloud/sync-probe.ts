/**
 * Overwrites a few bytes and syncs them, as often as its argument says, and prints the milliseconds of each
 * time as JSON. It is a program so that it gets the same slow syncs as the servers.
 */
import { fdatasyncSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

const BYTES: Buffer = Buffer.alloc(128, 'x');
const folder: string = mkdtempSync(path.join(tmpdir(), 'balsa-sync-'));
const file: number = openSync(path.join(folder, 'probe'), 'w');

function timeSync(): number {
  const start = performance.now();
  writeSync(file, BYTES, 0, BYTES.length, 0);
  fdatasyncSync(file);
  return performance.now() - start;
}

// The first sync also stores the file's size.
timeSync();
console.log(JSON.stringify(Array.from({ length: Number(process.argv[2]) }, timeSync)));
rmSync(folder, { recursive: true });
