import type { Config } from '../config.ts';
import { fromByteString } from '../words.ts';

/** A warning if a node without a Raft log starts beside Redis's data. `exists` looks in `dir`. */
export function redisDataWarning(config: Config, exists: (name: string) => boolean): string | null {
  const { dir, raftLogFilename } = config.settings;
  if (raftLogFilename !== '' && exists(raftLogFilename)) return null;
  const configured = config
    .get(['dbfilename', 'appenddirname', 'appendfilename'])
    .map(([, name]) => fromByteString(name));
  const found = [...new Set([...configured, 'dump.rdb', 'appendonlydir', 'appendonly.aof'])].filter(
    exists,
  );
  if (found.length === 0) return null;
  return (
    `WARNING: Redis data in ${dir} is NOT loaded: ${found.join(', ')}. balsa cannot import RDB or AOF ` +
    'files, so a cluster created here starts EMPTY. The files are left untouched. To migrate, run Redis ' +
    'on them and copy the keys with DUMP and RESTORE'
  );
}
