import t from 'tap';
import { FROM_CLUSTER, isOwnOfGateway } from '../../../src/config/gateway/parameters.ts';
import { launch } from '../../../src/config/launch.ts';
import { findParameter, isSensitive } from '../../../src/config/parameters.ts';

const launched = (...options) => launch(['--gateway', 'a:1 b:2', ...options], () => '');

t.test('a gateway refuses what would make it a node, or promise a protection', async (t) => {
  for (const option of [
    '--raft.cluster-password x',
    '--raft.peers a:1',
    '--raft.init yes',
    '--cluster-enabled yes',
    '--aclfile users.acl',
    '--user shop on',
    '--replicaof a 1',
  ])
    t.match(
      launched(...option.split(' ')).lines?.join(),
      /gateway and .* exclude each other: /,
      option,
    );
});

t.test('it warns of each setting that only a node uses, and of no other', async (t) => {
  const { warnings } = launched(
    '--maxmemory',
    '1gb',
    '--protected-mode',
    'no',
    '--timeout',
    '5',
    '--port',
    '7',
  );
  t.same(
    warnings.map((text) => text.split(' has no effect')[0]),
    ['protected-mode', 'maxmemory'],
  );
});

t.test('bad addresses are refused', async (t) => {
  t.equal(launch(['--gateway', 'no-port'], () => '').kind, 'fatal');
  t.match(launch(['--gateway', ''], () => '').lines.join(), /gateway is empty/);
});

t.test('what it takes from the cluster exists, and is neither a secret nor its own', async (t) => {
  const isWrong = (name) =>
    findParameter(name) === undefined || isSensitive(name) || isOwnOfGateway(name);
  t.same(FROM_CLUSTER.filter(isWrong), []);
});
