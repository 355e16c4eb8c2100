import { isAbsolutePath } from '../../base/paths.ts';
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

function aofPaths(config: Config): string[] {
  const aof = setting(config, 'appendfilename');
  const manifest = `${setting(config, 'appenddirname')}/${aof}.manifest`;
  return [manifest, aof].map((name) => inDir(config, name));
}

/** What a new cluster loads: with `appendonly yes` the append-only file, otherwise the RDB file. */
export function redisDataPath(config: Config, files: Folder): string | null {
  const aofs = setting(config, 'appendonly') === 'yes' ? aofPaths(config) : [];
  const paths = [...aofs, inDir(config, setting(config, 'dbfilename'))];
  return paths.find((path) => files.exists(path)) ?? null;
}

/** Null unless the RDB file is loaded although `dir` has an append-only file, which is usually newer. */
function ignoredAofWarning(config: Config, files: Folder): string | null {
  const path = redisDataPath(config, files);
  if (path !== inDir(config, setting(config, 'dbfilename'))) return null;
  const found = aofPaths(config).find((aof) => files.exists(aof));
  if (found === undefined) return null;
  return (
    `WARNING: ${found} is NOT loaded, because appendonly is no. It may have later writes than ${path}: ` +
    'to load it instead, create the cluster with appendonly yes'
  );
}

/** Null: the node keeps no log. */
export function raftLogPath(config: Config): string | null {
  const log = config.settings.raftLogFilename;
  if (log === '') return null;
  return isAbsolutePath(log) ? log : inDir(config, log);
}

/** For a node without a Raft log: what will become of Redis's data in `dir`. Null: there is none. */
export function redisDataWarning(config: Config, exists: Folder['exists']): string | null {
  const files = { exists };
  const { dir } = config.settings;
  const log = raftLogPath(config);
  if (log !== null && files.exists(log)) return null;
  const path = redisDataPath(config, files);
  if (path !== null) {
    const fate = `${path} is loaded if this node creates a cluster, and ignored if it joins one`;
    return [fate, ignoredAofWarning(config, files) ?? []].flat().join('. ');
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
