import * as fs from 'node:fs';
import * as path from 'node:path';
import { LogCheck } from '../level-log.ts';
import { Inventory } from './inventory.ts';

/** A compaction that has written nothing for so many ms has failed. */
const SILENT_MS = 1000;

/**
 * Tables that the manifest does not name: what a compaction has written so far. After a failure LevelDB
 * deletes them only once it has been opened again, for which it needs the space that they take.
 */
function orphansOf(folder: string, inventory: Inventory): string[] {
  const names = fs.readdirSync(folder).filter((name) => /^\d+\.ldb$/.test(name));
  const tables = inventory.tables();
  return names.filter((name) => !tables.has(name)).map((name) => path.join(folder, name));
}

/** Whether a compaction of this open store has failed. LevelDB tells only the next writer. */
export function hasFailedCompaction(folder: string, inventory: Inventory): boolean {
  try {
    const files = orphansOf(folder, inventory);
    const isSilent = (file: string): boolean => fs.statSync(file).mtimeMs < Date.now() - SILENT_MS;
    return files.length > 0 && files.every(isSilent);
  } catch {
    // One has just been deleted. Whoever reads or writes the store reports anything worse.
    return false;
  }
}

/** Deletes those of a closed store, unless its manifest is in doubt. Returns whether there were any. */
export function removeOrphans(folder: string): boolean {
  const inventory = new Inventory(folder);
  const { name } = inventory.manifest;
  const check = new LogCheck();
  check.add(name, fs.readFileSync(path.join(folder, name)).subarray(0, inventory.manifest.bytes));
  if (check.damage !== null || inventory.manifest.bytes === 0) return false;
  const files = orphansOf(folder, inventory);
  for (const file of files) fs.rmSync(file, { force: true });
  return files.length > 0;
}
