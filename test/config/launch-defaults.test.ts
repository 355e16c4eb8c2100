import t from 'tap';
import { launch } from '../../src/config/launch.ts';

function settings(conf: string, ...options: string[]) {
  const files = { conf, defaults: 'port 1\nmaxclients 1\ntimeout 1\nstandalone yes' };
  return launch(['conf', ...options, '--defaults', 'defaults'], (path) => files[path]).config
    .settings;
}

t.test('the file and the options override --defaults', async (t) => {
  const expected = { port: 2, maxclients: 3, timeout: 1, raftInit: true, raftStandalonePort: 2 };
  t.has(settings('port 2\ncluster-enabled no', '--maxclients', '3'), expected);
});

t.test('a node that is meant for a cluster is not standalone by default', async (t) => {
  for (const line of [
    'standalone no',
    'cluster-enabled yes',
    'raft.peers a:1,b:1',
    'raft.addr a:1',
    'raft.witness yes',
    'raft.cluster-password nodes',
    'loadmodule /redisraft.so',
  ])
    t.has(settings(line), { standalone: false, raftInit: false, raftStandalonePort: 0 }, line);
});
