import { readdirSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import { dirname } from 'node:path';
import { withoutFirst } from '../../../raftlog/nodejs-files.ts';
import { settle } from '../level-errors.ts';
import { syncFolder } from '../level-folder.ts';
import { needsSync } from '../service/temporary-data.ts';
import { type BlobIo, blobNumber } from './io.ts';

/** Blob files on this machine. Like LevelDB, it reads and writes in other threads. */
export const realBlobIo: BlobIo = {
  names(folder: string): readonly string[] | null {
    try {
      return readdirSync(folder);
    } catch {
      return null;
    }
  },
  sizes: (folder, done) => settle(folder, sizes(folder), done),
  append: (path, pieces, position, done) =>
    settle(dirname(path), append(path, pieces, position), done),
  readInto: (path, position, into, done) =>
    settle(dirname(path), readInto(path, position, into), done),
  remove: (path, done) => settle(dirname(path), fs.rm(path, { force: true }), done),
};

async function sizes(folder: string): Promise<Map<number, number>> {
  const found = new Map<number, number>();
  for (const name of await fs.readdir(folder)) {
    const file = blobNumber(name);
    if (file !== null) found.set(file, (await fs.stat(`${folder}/${name}`)).size);
  }
  return found;
}

async function append(path: string, pieces: readonly Buffer[], position: number): Promise<void> {
  const file = await fs.open(path, position === 0 ? 'wx' : 'r+');
  try {
    let rest: readonly Uint8Array[] = pieces;
    for (let at = position; rest.length > 0; ) {
      const { bytesWritten } = await file.writev(rest, at);
      rest = withoutFirst(rest, bytesWritten);
      at += bytesWritten;
    }
    if (needsSync(path)) await file.datasync();
  } catch (error) {
    await file.truncate(position).catch(() => {});
    throw error;
  } finally {
    await file.close();
  }
  if (position === 0) await syncFolder(dirname(path));
}

async function readInto(path: string, position: number, into: readonly Buffer[]): Promise<number> {
  const file = await fs.open(path, 'r');
  try {
    let rest: readonly Uint8Array[] = into;
    let filled = 0;
    while (rest.length > 0) {
      const { bytesRead } = await file.readv(rest, position + filled);
      if (bytesRead === 0) break;
      rest = withoutFirst(rest, bytesRead);
      filled += bytesRead;
    }
    return filled;
  } finally {
    await file.close();
  }
}
