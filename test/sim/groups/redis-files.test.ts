/** A load never puts a key into a group that does not serve it, and an export has only served keys. */
import t from 'tap';
import { Dataset, put } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pipeline } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { sharded } from './sharded-cluster.ts';

/** In the slots 3300 and 15495. */
const [LOW, HIGH] = ['b', 'a'];
const piece = (key: string): string => `\x00\x01${key}\x01v`;

t.test('a piece with a foreign key voids the load, and slots stay while it lasts', async (t) => {
  const cluster = sharded(SEED, [1, 1]);
  const node = cluster.leader(0);
  cluster.must(node, 'RAFT.LOAD', 'BEGIN', 'x');
  cluster.must(node, 'RAFT.LOAD', 'PIECE', 'x', 0, 10, piece(LOW));
  t.match(cluster.call(node, 'RAFT.LOAD', 'PIECE', 'x', 1, 10, piece(HIGH)), /does not serve/);
  t.match(cluster.call(node, 'RAFT.LOAD', 'END', 'x', 1), /^-NOLOAD/);
  t.equal(node.server?.node.replica?.keyspace.size, 1);
  t.match(cluster.move(0, 1, 3300), /^-.*import/);
  cluster.settle();
  t.ok(cluster.view(node).serves(3300));
  t.equal(cluster.leader(1).server.node.replica.keyspace.size, 0);
  cluster.must(node, 'RAFT.LOAD', 'ABORT');
  t.equal(cluster.move(0, 1, 3300), 'OK');
});

function founded(
  options: readonly string[],
  ...keys: string[]
): { cluster: SimCluster; log: string[] } {
  const log: string[] = [];
  const simulation = new Simulation({ seed: SEED, log: (_name, line) => log.push(line) });
  const cluster = new SimCluster(simulation, 1, options);
  put(
    cluster.node(0).machine.world.files,
    'dump.rdb',
    new Dataset(keys.map((key) => ['SET', key, 'v'])).rdb(),
  );
  return { cluster, log };
}

t.test('a group with some slots starts on a file only if it serves all keys', async (t) => {
  const options = ['--raft.init', 'yes', '--raft.sharding', 'yes', '--raft.slot-config', '0:8000'];
  const { cluster } = founded(options, LOW);
  t.equal(cluster.ask(cluster.client(), ['GET', LOW]), 'v');
  t.same(pipeline(cluster, cluster.client(), ['GET', HIGH]), ['CLUSTERDOWN']);
  const refused = founded(options, LOW, HIGH);
  refused.cluster.until('it stops', () => refused.cluster.node(0).exitCode === 1);
  t.match(refused.log.join(''), /key "a": its slot, 15495, is not served/);
});

t.test('a server that waits for its slots ignores the file, and says so', async (t) => {
  const { cluster, log } = founded(['--cluster-enabled', 'yes'], LOW, HIGH);
  const client = cluster.client();
  cluster.ask(client, ['CLUSTER', 'ADDSLOTSRANGE', '0', '16383']);
  t.equal(cluster.ask(client, ['DBSIZE']), 0);
  t.match(log.join(''), /NOT loaded: use balsa-admin import/);
});

t.test(
  'a server that has left its group does not found another with its old RDB file',
  async (t) => {
    const s = sharded(SEED, [2], ['--save', '900', '1']);
    const node = s.groups[0].nodes.find((one) => one !== s.leader(0));
    s.must(s.leader(0), 'SET', LOW, 'old');
    s.pass(500);
    s.must(node, 'SAVE');
    t.ok(node.machine.world.files.exists('dump.rdb'));
    s.must(node, 'CLUSTER', 'RESET');
    s.groups[0].until('it has left', () => node.exitCode === 0);
    node.restart();
    s.pass(500);
    s.must(node, 'CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
    s.pass(1000);
    t.equal(s.call(node, 'DBSIZE'), 0);
  },
);
