import * as fs from 'node:fs';
import * as path from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { FileReader, readOnlyNodeFiles } from '../../../raftlog/index.ts';
import { SnapshotStoreError } from '../level-errors.ts';
import { LogCheck } from '../level-log.ts';
import { checkTable } from '../level-table.ts';
import { Inventory } from './inventory.ts';

/** Bytes of small tables that are checked in one step. */
const STEP_BYTES: number = 256 * 1024;

/**
 * Verifies the files of an open LevelDB, a few at a time. LevelDB has their indexes in memory, and reads
 * its log and manifest only when it opens, so reading the records would miss damage there.
 */
export class FileScrub {
  readonly #folder: string;
  readonly #inventory: Inventory;
  /** Those that this pass has not reached; null: no pass is under way. */
  #tables: string[] | null = null;

  constructor(folder: string, inventory: Inventory) {
    this.#folder = folder;
    this.#inventory = inventory;
  }

  /** Returns the bytes read, or 0 at the end of a pass. Throws if a file is damaged. */
  step(isWriting: boolean): number {
    let bytes = 0;
    if (this.#tables === null) bytes = this.#checkManifest() + (isWriting ? 0 : this.#checkLog());
    const tables = this.#tables ?? [...this.#inventory.tables().keys()];
    while (bytes < STEP_BYTES && tables.length > 0) bytes += this.checkTable(tables.pop() ?? '');
    this.#tables = bytes === 0 ? null : tables;
    return bytes;
  }

  #checkManifest(): number {
    const { name, bytes } = this.#inventory.manifest;
    if (this.#read('CURRENT')?.toString('latin1') !== `${name}\n`)
      this.#fail('CURRENT does not name the manifest');
    const content = this.#read(name);
    if (content === null || content.length < bytes) this.#fail(`${name} is cut short or missing`);
    return this.#checkRecords(name, content.subarray(0, bytes));
  }

  #checkLog(): number {
    const names = fs.readdirSync(this.#folder).filter((name) => /^\d+\.log$/.test(name));
    if (names.length === 0) this.#fail('its log is missing');
    // One that is gone by now has become a table.
    return names.reduce(
      (sum, name) => sum + this.#checkRecords(name, this.#read(name) ?? Buffer.alloc(0)),
      0,
    );
  }

  #checkRecords(name: string, bytes: Buffer): number {
    const check = new LogCheck();
    check.add(name, bytes);
    if (check.damage !== null) this.#fail(`${name} cannot be read at byte ${check.damage.offset}`);
    return bytes.length;
  }

  /** Returns its size. */
  checkTable(name: string): number {
    const at = path.join(this.#folder, name);
    const file = unlessMissing(() => readOnlyNodeFiles.open(at, { create: false }));
    if (file === null) {
      if (this.#inventory.tables().has(name)) this.#fail(`${name} is missing`);
      return 0;
    }
    try {
      const size = file.size();
      const [damage] = checkTable(new FileReader(file, at, size));
      if (damage !== undefined) this.#fail(`${name} at byte ${damage.offset}: ${damage.what}`);
      return size;
    } finally {
      file.close();
    }
  }

  #read(name: string): Buffer | null {
    return unlessMissing(() => fs.readFileSync(path.join(this.#folder, name)));
  }

  #fail(what: string): never {
    throw new SnapshotStoreError(
      'CORRUPT',
      `the snapshot store in ${this.#folder} is damaged: ${what}`,
    );
  }
}

/** LevelDB trusts the blocks of its tables, and ends the process on some that are damaged. */
export async function checkTables(folder: string): Promise<void> {
  let inventory: Inventory;
  try {
    inventory = new Inventory(folder);
  } catch {
    // Opening the store says what is wrong with its manifest.
    return;
  }
  const scrub = new FileScrub(folder, inventory);
  for (const name of [...inventory.tables().keys()]) {
    if (fs.existsSync(path.join(folder, name))) scrub.checkTable(name);
    await setImmediate();
  }
}

function unlessMissing<T>(open: () => T): T | null {
  try {
    return open();
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return null;
    throw error;
  }
}
