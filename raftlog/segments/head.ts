/**
 * The head is the file at the path of a segmented log: one file header, which names the first segment
 * and the base. It is overwritten in place, which takes no space. If it is torn, damaged or lost, the log
 * begins with its oldest segment.
 */
import { closeQuietly, type FileSystem, type LogFile } from '../file-system.ts';
import {
  type Base,
  decodeFileHeader,
  encodeFileHeader,
  FILE_HEADER_BYTES,
  type FileHeader,
  type HeaderFound,
  withIdentity,
} from '../layout.ts';

/** What the first bytes of the file at `path` are; `empty` if there is none. Changes nothing. */
export function readHeader(files: FileSystem, path: string): HeaderFound {
  if (!files.exists(path)) return { kind: 'empty' };
  const file = files.open(path, { create: false });
  try {
    const bytes = Buffer.alloc(FILE_HEADER_BYTES);
    return decodeFileHeader(bytes.subarray(0, file.read(bytes, 0, FILE_HEADER_BYTES, 0)));
  } finally {
    file.close();
  }
}

/** The same, but an unreadable file counts as damaged. */
export function readHead(files: FileSystem, path: string): HeaderFound {
  try {
    return readHeader(files, path);
  } catch {
    return { kind: 'damaged-header' };
  }
}

export function headFor(first: FileHeader, base: Base, contentVersion: number): FileHeader {
  return withIdentity({ ...first, part: 'head', base, contentVersion });
}

/** Returns the open file, which is not yet synced. */
export function writeHead(files: FileSystem, path: string, head: FileHeader): LogFile {
  const file = files.open(path, { create: true });
  try {
    file.write([encodeFileHeader(head)], 0);
    return file;
  } catch (error) {
    closeQuietly(file);
    throw error;
  }
}

/** Writes the head and blocks until it is durable. This ends a single-file log at `path`. */
export function storeHead(files: FileSystem, path: string, head: FileHeader): void {
  const file = writeHead(files, path, head);
  try {
    file.sync();
    if (file.size() > FILE_HEADER_BYTES) file.truncate(FILE_HEADER_BYTES);
  } finally {
    closeQuietly(file);
  }
}

/** Rewrites a head that is damaged or lost. */
export function repairHead(files: FileSystem, path: string, head: FileHeader): void {
  const found = readHead(files, path);
  if (found.kind === 'log' && found.header.identity === head.identity) return;
  try {
    storeHead(files, path, head);
  } catch {
    // The log opens without it, and the next compaction tries again.
  }
}
