import { closeSync, readdirSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import * as path from 'node:path';
import { promisify } from 'node:util';
import { flushDirectory, openDirectory } from '../../raftlog/nodejs-directory.ts';
import { damagedStore } from './level-errors.ts';
import { LogCheck } from './level-log.ts';
import { needsSync } from './service/temporary-data.ts';

/** Names of data files. LevelDB has other files before it has ever stored anything. */
const DATA_FILE = /^\d+\.(log|ldb|sst|blob)$/;

/** Whether a LevelDB was ever opened in this folder. */
export function holdsLevel(folder: string): boolean {
  try {
    return readdirSync(folder).some((name) => name === 'CURRENT' || DATA_FILE.test(name));
  } catch (error) {
    if (isMissing(error)) return false;
    throw error;
  }
}

/** Throws if files are not as LevelDB left them, in cases that it would not report. */
export async function checkLevel(folder: string): Promise<void> {
  const names = (await unlessMissing(fs.readdir(folder))) ?? [];
  const data = names.filter((name) => DATA_FILE.test(name));
  // LevelDB would start afresh, and take some of the old files for its own.
  if (!names.includes('CURRENT') && data.length > 0) {
    throw damagedStore(folder, `the file CURRENT is missing, but ${data[0]} is there`);
  }
  const logs = data.filter((name) => name.endsWith('.log'));
  const check = new LogCheck();
  for (const name of logs.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))) {
    const bytes = await unlessMissing(fs.readFile(path.join(folder, name)));
    const lost = bytes === null ? null : check.add(name, bytes);
    if (lost !== null) {
      throw damagedStore(
        folder,
        `${lost.name} cannot be read at byte ${lost.offset}, and later changes follow`,
      );
    }
  }
}

/** Makes a folder whose name survives a power failure; completes a deletion that was interrupted. */
export async function makeSafeFolder(folder: string): Promise<void> {
  const whole = path.resolve(folder);
  await fs.rm(doomedName(whole), { recursive: true, force: true });
  const made = (await fs.mkdir(whole, { recursive: true })) ?? whole;
  // Even if it was there: its creator may have been stopped before this.
  let name = whole;
  do {
    name = path.dirname(name);
    await syncFolder(name);
  } while (name.length >= made.length && name !== path.dirname(name));
}

/** Deletes a folder with everything in it. Its name is gone at once, even after a power failure. */
export async function removeFolder(folder: string): Promise<void> {
  const whole = path.resolve(folder);
  const doomed = doomedName(whole);
  await fs.rm(doomed, { recursive: true, force: true });
  const moved = await unlessMissing(fs.rename(whole, doomed).then(() => true));
  if (moved === null) return;
  await syncFolder(path.dirname(whole));
  await fs.rm(doomed, { recursive: true, force: true });
}

function doomedName(folder: string): string {
  return `${folder}.deleted`;
}

export async function syncFolder(folder: string): Promise<void> {
  if (!needsSync(folder)) return;
  const descriptor = openDirectory(folder);
  try {
    await promisify(flushDirectory)(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

async function unlessMissing<T>(promise: Promise<T>): Promise<T | null> {
  try {
    return await promise;
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ENOENT';
}
