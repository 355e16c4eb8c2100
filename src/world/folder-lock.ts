import { readdirSync, rmSync } from 'node:fs';
import type { ClassicLevel } from 'classic-level';
import { Level } from 'level';
import { snapshotStoreError } from './level-errors.ts';

const NativeLevel: typeof ClassicLevel = Level as unknown as typeof ClassicLevel;
/** Only its lock is used. */
const SMALLEST = { createIfMissing: true, writeBufferSize: 64 * 1024, cacheSize: 0 };

/** Keeps the stores from being garbage-collected, which would close them. */
const held: ClassicLevel[] = [];

/**
 * Locks the folder `path` until this process ends, however that happens: the system releases the
 * lock. Rejects with the code `LOCKED` if another process has it. (Node.js has no file locks of its
 * own; that of an empty LevelDB works on every system.)
 */
export async function holdFolder(path: string): Promise<void> {
  const lock = new NativeLevel(path, SMALLEST);
  try {
    await lock.open().catch((error: unknown) => {
      if (snapshotStoreError(path, error).code !== 'CORRUPT') throw error;
      // LevelDB reads its files only once it has the lock, and they hold nothing.
      for (const name of readdirSync(path)) if (name !== 'LOCK') rmSync(`${path}/${name}`);
      return lock.open();
    });
  } catch (error) {
    throw snapshotStoreError(path, error);
  }
  held.push(lock);
}
