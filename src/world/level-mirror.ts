import * as fs from 'node:fs/promises';
import * as os from 'node:os';
import * as path from 'node:path';
import { messageOf } from '../base/message-of.ts';
import { RealSnapshotStores } from './real-snapshot-store.ts';
import type { SnapshotStore } from './snapshot-store.ts';

/** A store never changes the tables and blob files that it finds; the others are small. */
const TABLE = /\.(ldb|sst|blob)$/;
const LOCK = 'LOCK';
/** For people, rewritten at every start. */
const NOTES: readonly string[] = ['LOG', 'LOG.old'];

/** A LevelDB as it is in its folder, in which nothing is changed. */
export interface LevelMirror {
  /** Writes to it are lost. */
  readonly store: SnapshotStore;
  /** Replaces the name of the mirror's folder with that of the original. */
  readonly spell: (text: string) => string;
  readonly close: (done: (error: Error | null) => void) => void;
}

/**
 * LevelDB cannot open a folder without writing to it: it starts a new manifest, and stores what was
 * only in its log. So it gets a temporary folder in which the tables are links and everything else
 * is a copy. Its lock is a link, too: the mirror cannot be opened while a server has the store open
 * (an error with the code LOCKED), and vice versa.
 */
export function openLevelMirror(
  folder: string,
  done: (error: Error | null, view: LevelMirror | null) => void,
): void {
  open(path.resolve(folder)).then(
    (view) => queueMicrotask(() => done(null, view)),
    (error: unknown) => {
      const known = error instanceof Error ? error : new Error(String(error));
      queueMicrotask(() => done(known, null));
    },
  );
}

async function open(folder: string): Promise<LevelMirror> {
  const view = await fs.mkdtemp(path.join(os.tmpdir(), 'balsa-view-'));
  const spell = (text: string): string => text.replaceAll(view, folder);
  try {
    await fill(view, folder);
    const store = await openStore(view).catch(async (error: unknown) => {
      // Without write access the lock cannot be taken, but reading is still allowed.
      if (codeOf(error) !== 'EACCES' && codeOf(error) !== 'EROFS') throw error;
      await fs.rm(path.join(view, LOCK), { force: true });
      return openStore(view);
    });
    const close: LevelMirror['close'] = (closed) => {
      store.close((error) => {
        const removed = fs.rm(view, { recursive: true, force: true });
        removed.then(
          () => queueMicrotask(() => closed(error)),
          () => queueMicrotask(() => closed(error)),
        );
      });
    };
    return { store, spell, close };
  } catch (error) {
    await fs.rm(view, { recursive: true, force: true });
    throw respelt(error, spell);
  }
}

/** On Windows a symbolic link needs a privilege, and a hard link cannot lead to another drive. */
function link(from: string, to: string): Promise<void> {
  if (process.platform !== 'win32') return fs.symlink(from, to);
  return fs.link(from, to).catch(() => fs.copyFile(from, to));
}

async function fill(view: string, folder: string): Promise<void> {
  for (const entry of await fs.readdir(folder, { withFileTypes: true })) {
    const { name } = entry;
    const from = path.join(folder, name);
    const to = path.join(view, name);
    if (!entry.isFile() || NOTES.includes(name)) continue;
    if (name === LOCK || TABLE.test(name)) await link(from, to);
    else await fs.copyFile(from, to);
  }
}

function openStore(view: string): Promise<SnapshotStore> {
  return new Promise((resolve, reject) => {
    new RealSnapshotStores().open(view, (error, store) => {
      if (store !== null) resolve(store);
      else reject(error ?? new Error('the store cannot be opened'));
    });
  });
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

function respelt(error: unknown, spell: (text: string) => string): Error {
  const text = messageOf(error);
  return Object.assign(new Error(spell(text)), { code: codeOf(error) });
}
