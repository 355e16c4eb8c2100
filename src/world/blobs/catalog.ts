import { isDamage } from '../level-errors.ts';
import {
  behind,
  type SnapshotBatch,
  type SnapshotEntry,
  type SnapshotRange,
  type SnapshotStore,
} from '../snapshot-store.ts';
import type { Done } from './io.ts';
import { type Pointer, packPointer, unpackPointer } from './pointer.ts';

/**
 * The catalog is a second copy of all pointers, and their number, at the end of the index. With it,
 * opening a store learns what is live in each blob file without reading the small values.
 */
const PREFIX = '\xff\xff\xff\xffblob';
const COUNT_KEY: Buffer = keyOf(`${PREFIX}0`);
const COPIES: string = `${PREFIX}1`;
export const CATALOG: SnapshotRange = { from: COUNT_KEY, to: keyOf(`${PREFIX}2`) };
const CONTENT: SnapshotRange = { from: Buffer.alloc(0), to: CATALOG.from };
const READ = { limit: 2000, maxBytes: 1024 * 1024 } as const;

/** By key, as latin1 text. */
export type Pointers = Map<string, Pointer>;

type Loaded = (error: Error | null, pointers: Pointers) => void;

function keyOf(name: string): Buffer {
  return Buffer.from(name, 'latin1');
}

/** Stores a pointer as the value of its key, and in the catalog. */
export function putPointer(batch: SnapshotBatch, name: string, pointer: Pointer): void {
  const key = keyOf(name);
  const bytes = packPointer(key, pointer);
  batch.put(key, bytes);
  batch.put(keyOf(COPIES + name), bytes);
}

export function deleteFromCatalog(batch: SnapshotBatch, name: string): void {
  batch.delete(keyOf(COPIES + name));
}

export function putCount(batch: SnapshotBatch, count: number): void {
  batch.put(COUNT_KEY, Buffer.from(String(count)));
}

/** Reads all pointers. Files that none names will be deleted, so a catalog in doubt is rebuilt. */
export function loadCatalog(index: SnapshotStore, hasFiles: boolean, done: Loaded): void {
  const pointers: Pointers = new Map();
  const invalid: Buffer[] = [];
  let count: string | null = null;
  const visit = ({ key, value }: SnapshotEntry): void => {
    const own = key.subarray(COPIES.length);
    const pointer = unpackPointer(own, value);
    if (key.equals(COUNT_KEY)) count = value.latin1Slice();
    else if (pointer === null) invalid.push(key);
    else pointers.set(own.latin1Slice(), pointer);
  };
  scan(index, CATALOG, visit, (error) => {
    const isSound = error === null && invalid.length === 0 && count === String(pointers.size);
    if (error !== null && !isDamage(error)) done(error, pointers);
    else if (isSound || !hasFiles) done(null, pointers);
    else rebuild(index, [...invalid, ...[...pointers.keys()].map((n) => keyOf(COPIES + n))], done);
  });
}

/** Finds the pointers among all values, and replaces the `old` keys of the catalog. */
function rebuild(index: SnapshotStore, old: readonly Buffer[], done: Loaded): void {
  const pointers: Pointers = new Map();
  const visit = ({ key, value }: SnapshotEntry): void => {
    const pointer = unpackPointer(key, value);
    if (pointer !== null) pointers.set(key.latin1Slice(), pointer);
  };
  scan(index, CONTENT, visit, (error) => {
    // Without pointers all files are orphans, which may be what fills the disk: so nothing is written.
    if (error !== null || old.length + pointers.size === 0) {
      done(error, pointers);
      return;
    }
    const batch = index.batch();
    for (const key of old) batch.delete(key);
    for (const [name, pointer] of pointers) putPointer(batch, name, pointer);
    putCount(batch, pointers.size);
    batch.write((failed) => done(failed, pointers));
  });
}

function scan(
  index: SnapshotStore,
  range: SnapshotRange,
  visit: (entry: SnapshotEntry) => void,
  done: Done,
): void {
  const view = index.view();
  const readFrom = (from: Buffer): void => {
    view.read({ from, to: range.to, ...READ }, (error, entries) => {
      for (const entry of entries) visit(entry);
      const last = entries.at(-1);
      if (last !== undefined) {
        readFrom(behind(last.key));
        return;
      }
      view.close();
      done(error);
    });
  };
  readFrom(range.from);
}
