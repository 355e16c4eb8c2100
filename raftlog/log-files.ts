import type { FileSystem } from './file-system.ts';
import { indexPath } from './index-file.ts';
import { newPath } from './new-file.ts';

export interface LogFiles {
  /** The files with batches, oldest first. */
  readonly data: string[];
  /** Files that can be rebuilt, and temporary ones. */
  readonly other: string[];
}

/** The paths of all files of the log at `path`, damaged or not. */
export function logFiles(files: FileSystem, path: string): LogFiles {
  const exists = (name: string): boolean => files.exists(name);
  return { data: [path].filter(exists), other: [indexPath(path), newPath(path)].filter(exists) };
}
