import fs from 'node:fs';

const IS_WINDOWS: boolean = process.platform === 'win32';

/** How Windows refuses to flush a directory. NTFS journals changes of names in any case. */
const WINDOWS_REFUSALS: readonly string[] = ['EPERM', 'EACCES', 'EISDIR', 'EINVAL', 'ENOTSUP'];

function isRefusedByWindows(error: unknown): boolean {
  return IS_WINDOWS && WINDOWS_REFUSALS.includes((error as NodeJS.ErrnoException).code ?? '');
}

/** Returns a descriptor for the functions below, which the caller must close. */
export function openDirectory(path: string): number {
  if (!IS_WINDOWS) return fs.openSync(path, 'r');
  try {
    // Windows flushes only what is open for writing.
    return fs.openSync(path, 'r+');
  } catch {
    return fs.openSync(path, 'r');
  }
}

/** Makes the names in an open directory durable. */
export function flushDirectory(descriptor: number, done: (error: Error | null) => void): void {
  fs.fsync(descriptor, (error) => done(error === null || isRefusedByWindows(error) ? null : error));
}

export function flushDirectorySync(descriptor: number): void {
  try {
    fs.fsyncSync(descriptor);
  } catch (error) {
    if (!isRefusedByWindows(error)) throw error;
  }
}
