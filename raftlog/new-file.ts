import { dirname } from 'node:path';
import { ioError } from './errors.ts';
import type { FileSystem, LogFile } from './file-system.ts';
import { decodeFileHeader, encodeFileHeader, type FileHeader } from './layout.ts';
import { headFor, storeHead } from './segments/head.ts';
import { segmentPath } from './segments/names.ts';

/** Path of a log under construction, which is worthless until it is renamed. */
export function newPath(path: string): string {
  return `${path}.new`;
}

/** Starts a new file beside the log at `path`, not yet durable. Leaves no file if that fails. */
export function writeFileHeader(
  files: FileSystem,
  path: string,
  fields: Omit<FileHeader, 'identity'>,
): { readonly file: LogFile; readonly header: FileHeader } {
  const bytes = encodeFileHeader(fields);
  const decoded = decodeFileHeader(bytes);
  if (decoded.kind !== 'log') throw new Error('a new file header must be readable');
  let file: LogFile | null = null;
  try {
    // The compaction of a log that is being replaced may still write to an earlier one.
    if (files.exists(newPath(path))) files.remove(newPath(path));
    file = files.open(newPath(path), { create: true });
    file.write([bytes], 0);
    return { file, header: decoded.header };
  } catch (error) {
    dropNewFile(files, path, file);
    throw ioError(newPath(path), 'creating a log', error);
  }
}

/** Removes an unfinished file, and frees its space. */
export function dropNewFile(files: FileSystem, path: string, file: LogFile | null): void {
  try {
    file?.close();
    files.remove(newPath(path));
  } catch {
    // The next opening of the log removes a leftover file.
  }
}

/**
 * Replaces the log with the new file, which is finished, synced and closed. Its name is then
 * durable.
 */
export function replaceLog(files: FileSystem, path: string, header: FileHeader): Installed {
  const isSingle = header.part === undefined;
  const target = isSingle ? path : segmentPath(path, header.generation);
  const head = isSingle ? header : headFor(header, header.base, header.contentVersion ?? 1);
  files.rename(newPath(path), target);
  files.syncDirectory(dirname(path));
  if (!isSingle) storeHead(files, path, head);
  return { path: target, file: files.open(target, { create: false }), header, head };
}

/** The only data file of a new log. */
export interface Installed {
  readonly path: string;
  readonly file: LogFile;
  readonly header: FileHeader;
  /** What is at the log's path: the same header, or a head. */
  readonly head: FileHeader;
}
