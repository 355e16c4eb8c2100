import type { Config } from '../config.ts';
import { fromByteString } from '../words.ts';

interface Folder {
  exists(path: string): boolean;
}

function setting(config: Config, name: string): string {
  return fromByteString(config.get([name])[0]?.[1] ?? '');
}

function inDir({ settings: { dir } }: Config, name: string): string {
  return dir === '' || dir === '.' ? name : `${dir}/${name}`;
}

/** What a new cluster loads: with `appendonly yes` the append-only file, otherwise the RDB file. */
export function redisDataPath(config: Config, files: Folder): string | null {
  const aof = setting(config, 'appendfilename');
  const manifest = `${setting(config, 'appenddirname')}/${aof}.manifest`;
  const names = setting(config, 'appendonly') === 'yes' ? [manifest, aof] : [];
  const paths = [...names, setting(config, 'dbfilename')].map((name) => inDir(config, name));
  return paths.find((path) => files.exists(path)) ?? null;
}

/** For a node without a Raft log: what will become of Redis's data in `dir`. Null: there is none. */
export function redisDataWarning(config: Config, exists: Folder['exists']): string | null {
  const files = { exists };
  const { dir, raftLogFilename: log } = config.settings;
  if (log !== '' && files.exists(log.startsWith('/') ? log : inDir(config, log))) return null;
  const path = redisDataPath(config, files);
  if (path !== null) {
    return `${path} is loaded if this node creates a cluster, and ignored if it joins one`;
  }
  const configured = ['appenddirname', 'appendfilename'].map((name) => setting(config, name));
  const found = [...new Set([...configured, 'dump.rdb', 'appendonlydir', 'appendonly.aof'])].filter(
    (name) => files.exists(inDir(config, name)),
  );
  if (found.length === 0) return null;
  return (
    `WARNING: Redis data in ${dir} is NOT loaded: ${found.join(', ')}. A cluster created here starts ` +
    'EMPTY. To load it, set appendonly and the file names as in Redis, or use balsa-admin import'
  );
}
