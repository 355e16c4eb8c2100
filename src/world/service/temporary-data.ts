/** A sync protects against a power cut, which the temporary data of `start()` need not survive. */
import path from 'node:path';

let temporary: { readonly folder: string; readonly isSynced: () => boolean } | null = null;

/** From now on, this thread syncs nothing in `folder`, except while `isSynced` says so. */
export function declareTemporary(folder: string, isSynced: () => boolean): void {
  temporary = { folder: path.resolve(folder) + path.sep, isSynced };
}

/** Whether a sync of this file or directory must really be made. */
export function needsSync(file: string): boolean {
  if (temporary === null || temporary.isSynced()) return true;
  return !(path.resolve(file) + path.sep).startsWith(temporary.folder);
}
