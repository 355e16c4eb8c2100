import t from 'tap';
import type { Config } from '../../../src/config/config.ts';
import { launch } from '../../../src/config/launch.ts';
import { redisDataPath, redisDataWarning } from '../../../src/config/redis/data-files.ts';

function configured(...options: string[]): Config {
  const asked = launch(['--dir', '/d', '--dbfilename', 'a.rdb', ...options], () => '');
  if (asked.kind !== 'run') throw new Error(JSON.stringify(asked));
  return asked.config;
}

const among =
  (...names: string[]) =>
  (path: string): boolean =>
    names.includes(path.slice('/d/'.length));

t.test('the append-only file counts only with appendonly yes, as in Redis', async (t) => {
  const names = ['aofs/a.aof.manifest', 'a.aof', 'a.rdb'];
  const options = ['--appenddirname', 'aofs', '--appendfilename', 'a.aof'];
  t.equal(redisDataPath(configured(...options), { exists: among(...names) }), '/d/a.rdb');
  const config = configured(...options, '--appendonly', 'yes');
  t.same(
    [0, 1, 2, 3].map((from) => redisDataPath(config, { exists: among(...names.slice(from)) })),
    [...names.map((name) => `/d/${name}`), null],
  );
});

t.test("a node without a Raft log says what becomes of Redis's files", async (t) => {
  const warning = (...names: string[]): string | null =>
    redisDataWarning(configured(), among(...names));
  t.match(warning('a.rdb'), /^\/d\/a.rdb is loaded if this node creates a cluster/);
  t.match(warning('dump.rdb', 'appendonlydir'), /NOT loaded: appendonlydir, dump.rdb\./);
  t.same([warning('a.rdb', 'redisraft.db'), warning()], [null, null]);
});
