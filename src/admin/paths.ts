import { fileNameOf, folderPrefix, isAbsolutePath } from '../base/paths.ts';
import { UsageError } from './tools.ts';

const DEFAULT_LOG = 'redisraft.db';

/** A node's files, named as its server names them. */
export interface NodePaths {
  readonly log: string;
  readonly snapshot: string;
  /** Held by a server running on these files. */
  readonly lock: string;
}

/** `logFilename`: the node's `raft.log-filename`, if it is not the default. */
export function nodePaths(dir: string, logFilename: string = DEFAULT_LOG): NodePaths {
  if (dir === '') throw new UsageError('--dir needs a directory');
  if (logFilename === '') throw new UsageError('--log-filename must not be empty');
  const log = isAbsolutePath(logFilename)
    ? logFilename
    : `${dir.replace(/(.)\/+$/, '$1')}/${logFilename}`;
  const lock = `${folderPrefix(log)}.${fileNameOf(log)}.lock`;
  return { log, snapshot: `${log}.image`, lock };
}
