import { folderOf } from '../base/paths.ts';
import type { Files } from './world.ts';

/**
 * Atomically replaces a text file by the result of `change`: a reader, or a crash, sees the old
 * text or the new one. Throws what the file calls throw.
 */
export function rewriteFile(files: Files, path: string, change: (old: string) => string): void {
  const old = files.open(path, { create: false });
  const bytes = Buffer.alloc(old.size());
  old.read(bytes, 0, bytes.length, 0);
  old.close();
  const temporary = `${path}.tmp`;
  // It may be a link, which must not be written through.
  if (files.exists(temporary)) files.remove(temporary);
  const file = files.open(temporary, { create: true, like: path });
  try {
    file.write([Buffer.from(change(bytes.latin1Slice()), 'latin1')], 0);
    file.sync();
  } catch (error) {
    files.remove(temporary);
    throw error;
  } finally {
    file.close();
  }
  files.rename(temporary, path);
  files.syncDirectory(folderOf(path));
}

/** The bytes of a file. Reads to its end, because a pipe or a device must not pass for an empty file. */
export function readBytes(files: Files, path: string): string {
  const file = files.open(path, { create: false, readOnly: true });
  try {
    const size = file.size();
    const bytes = Buffer.alloc(size + 1);
    if (file.read(bytes, 0, bytes.length, 0) !== size) throw new Error('its size has changed');
    return bytes.latin1Slice(0, size);
  } finally {
    file.close();
  }
}
