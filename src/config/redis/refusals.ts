/**
 * Values that would change replies in Redis, that balsa lacks, and that earlier releases accepted without
 * effect. They are refused, but an upgrade must not stop a node: one that has data starts, with a warning.
 */
import { fileNameOf, folderPrefix } from '../../base/paths.ts';
import type { Config } from '../config.ts';
import type { ConfigFiles } from '../file-reader.ts';
import { raftLogPath } from './data-files.ts';

export function hasRaftLog(config: Config, list: ConfigFiles['list']): boolean {
  const path = raftLogPath(config);
  try {
    return path !== null && list(folderPrefix(path) || '.').includes(fileNameOf(path));
  } catch {
    // The start reports a folder that cannot be read.
    return false;
  }
}

/** Null unless a parameter that is only shown contradicts one that has an effect. */
export function contradictionIn(config: Config): string | null {
  const { databases, clusterAnnounceHostname } = config.settings;
  const chosen = (name: string): string | undefined =>
    config.isChosen(name) ? config.get([name])[0]?.[1] : undefined;
  const count = chosen('cluster-databases') ?? '1';
  if (count !== '1' && count !== `${databases}`)
    return `cluster-databases ${count} is not supported beside databases ${databases}: give both the same value`;
  if (chosen('cluster-preferred-endpoint-type') === 'ip' && clusterAnnounceHostname !== '')
    return 'cluster-preferred-endpoint-type ip is not supported beside cluster-announce-hostname, which clients get: remove one of them';
  return null;
}
