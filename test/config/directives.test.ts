import t from 'tap';
import type { Config } from '../../src/config/config.ts';
import { launch } from '../../src/config/launch.ts';

function configOf(file: string, ...options: string[]): Config {
  const result = launch(['redis.conf', ...options], () => file);
  if (result.kind !== 'run') throw new Error(JSON.stringify(result));
  return result.config;
}

t.test('raft.peers may have spaces, and survives CONFIG REWRITE', async (t) => {
  const file = 'raft.peers a:1, b:2 c:3\n';
  t.equal(configOf(configOf(file).rewrite(file)).settings.raftPeers, 'a:1, b:2 c:3');
  t.equal(configOf('', '--raft.peers', 'a:1', 'b:2').settings.raftPeers, 'a:1 b:2');
});

t.test('peers without a plaintext port use TLS between them', async (t) => {
  const file = 'raft.peers a:1\nport 0\ntls-port 1';
  t.equal(configOf(file).settings.tlsCluster, true);
  for (const option of ['--port 2', '--tls-cluster no', '--raft.peers ""']) {
    t.equal(configOf(file, option).settings.tlsCluster, false, option);
  }
});

t.test('a password may begin with dashes, but an option is no password', async (t) => {
  t.equal(configOf('', '--requirepass', '--x9', '--port', '1').settings.requirepass, '--x9');
  for (const next of [[], ['--save'], ['--appendonly yes'], ['--appendonly', 'yes']]) {
    t.throws(() => configOf('', '--requirepass', ...next), /wrong number of arguments/);
  }
});
