import { folderOf } from '../../../base/paths.ts';
import { MANIFEST } from '../../../redis-files/archive-format.ts';
import type { Files } from '../../../world/world.ts';
import { timeText } from './point-in-time.ts';

// An archive has a folder for each full synchronization, which is an append-only folder as Redis has it.

const NAME = /^(\d{6,})-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;

export interface Base {
  readonly path: string;
  readonly number: number;
  /** When its RDB file was made, in seconds since the epoch. */
  readonly time: number;
}

/** Creates the folder of an archive and its parents, so that they outlast a power cut. */
export function makeArchiveFolder(files: Files, folder: string): void {
  if (files.exists(folder)) return;
  const parent = folderOf(folder);
  if (parent !== folder) makeArchiveFolder(files, parent);
  files.makeDirectory(folder);
  files.syncDirectory(parent);
}

export function baseName(number: number, time: number): string {
  return `${String(number).padStart(6, '0')}-${timeText(time).replace(/[-:]/g, '')}`;
}

/** The oldest first. Empty if `folder` is no archive. */
export function listBases(files: Files, folder: string): readonly Base[] {
  return listFolders(files, folder).filter(({ path }) => files.exists(`${path}/${MANIFEST}`));
}

/** The same with the unfinished ones. */
export function listFolders(files: Files, folder: string): readonly Base[] {
  let names: readonly string[];
  try {
    names = files.list(folder);
  } catch {
    return [];
  }
  const bases = names.flatMap((name) => {
    const [, number, year, month, day, ...clock] = NAME.exec(name) ?? [];
    const path = `${folder.replace(/\/+$/, '')}/${name}`;
    if (number === undefined) return [];
    const time = Date.parse(`${year}-${month}-${day}T${clock.join(':')}Z`) / 1000;
    return [{ path, number: Number(number), time }];
  });
  return bases.sort((a, b) => a.number - b.number);
}

/** The last base made by `until`, or else the oldest; and when the next was made. Null: no archive. */
export function baseFor(
  files: Files,
  folder: string,
  until: number = Number.POSITIVE_INFINITY,
): { readonly path: string; readonly next: number | null } | null {
  const bases = listBases(files, folder);
  const at = Math.max(
    0,
    bases.findLastIndex(({ time }) => time <= until),
  );
  const base = bases[at];
  return base === undefined ? null : { path: base.path, next: bases[at + 1]?.time ?? null };
}
