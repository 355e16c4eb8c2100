/** The files of a log as a whole: listing, moving and removing them. */
import { dirname } from 'node:path';
import type { FileSystem } from './file-system.ts';
import { indexPath } from './index-file.ts';
import { newPath } from './new-file.ts';
import { readHead } from './segments/head.ts';
import { segmentsBefore, sparePath, tombstonePath } from './segments/names.ts';

export interface LogFiles {
  /** The files with batches, oldest first; the head if it is all that is left. None: there is no log. */
  readonly data: string[];
  /** Files that can be rebuilt, the head among them, and temporary ones. */
  readonly other: string[];
}

/** The paths of all files of the log at `path`, damaged or not. Each begins with `path`. */
export function logFiles(files: FileSystem, path: string): LogFiles {
  const exists = (name: string): boolean => files.exists(name);
  const segments = segmentsBefore(files, path, Infinity);
  const own = [path].filter(exists);
  const rest = [indexPath(path), newPath(path), sparePath(path), tombstonePath(path)].filter(
    exists,
  );
  return segments.length > 0 && !hasLeftovers(files, path)
    ? { data: segments, other: [...own, ...rest] }
    : { data: own, other: [...segments, ...rest] };
}

export function logExists(files: FileSystem, path: string): boolean {
  return files.exists(path) || logFiles(files, path).data.length > 0;
}

/** Whether the segments beside `path` are from an interrupted migration, move or removal. */
function hasLeftovers(files: FileSystem, path: string): boolean {
  if (!files.exists(path)) return files.exists(tombstonePath(path));
  const found = readHead(files, path);
  return found.kind === 'log' && found.header.part === undefined;
}

/** Durably removes a log that is not open, or what is left of one. A crash leaves all of it or no log. */
export function removeLog(files: FileSystem, path: string): void {
  const { data, other } = logFiles(files, path);
  if (data.length + other.length === 0) return;
  const tombstone = tombstonePath(path);
  if (files.exists(path)) files.rename(path, tombstone);
  else files.open(tombstone, { create: true }).close();
  files.syncDirectory(dirname(path));
  for (const name of [...data, ...other])
    if (name !== path && name !== tombstone) files.remove(name);
  files.syncDirectory(dirname(path));
  files.remove(tombstone);
}

/**
 * Durably renames a log within its folder, replacing any at `to`. After a crash each of the two paths
 * has the whole log or none.
 */
export function moveLog(files: FileSystem, from: string, to: string): void {
  const sync = (): void => files.syncDirectory(dirname(from));
  const segments = logFiles(files, from).data.filter((name) => name !== from);
  removeLog(files, to);
  for (const path of [from, to]) files.open(tombstonePath(path), { create: true }).close();
  sync();
  if (files.exists(from)) files.rename(from, tombstonePath(to));
  sync();
  for (const name of [...segments, indexPath(from)]) {
    if (files.exists(name)) files.rename(name, to + name.slice(from.length));
  }
  sync();
  files.rename(tombstonePath(to), to);
  removeLog(files, from);
}
