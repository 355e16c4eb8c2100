/** What following refuses, and what it reports, when the source is in use and set up like balsa. */
import t from 'tap';
import { type Command, Dataset } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pass, pipeline, scene } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { FakeSource } from './fake-source.ts';
import { following } from './followed.ts';

function keys(count: number, prefix = 'key'): Command[] {
  return Array.from({ length: count }, (_, i) => ['SET', `${prefix}:${i}`, 'v']);
}

const withKeys = (count: number) => (source: FakeSource) => {
  source.file = new Dataset(keys(count)).rdb();
};

for (const [name, commands] of [
  ['a heartbeat', [['SET', 'heartbeat', '1']]],
  ['as many other keys', keys(3000, 'other')],
  ['a third of its keys', keys(1000)],
] as const) {
  t.test(`a source that comes back with ${name} does not replace the copy`, async (t) => {
    const { cluster, source, ask, caughtUp, info } = following(SEED, withKeys(3000));
    caughtUp();
    Object.assign(source, { id: 'b'.repeat(40), file: new Dataset(commands).rdb() });
    source.disconnect();
    pass(cluster, 5000);
    t.match(info(), /source_state:halted.*without most of the 3000 here/s);
    t.same(ask(['DBSIZE'], ['REPLICAOF', source.host, '6379']), [3000, 'OK']);
    caughtUp();
    t.same(ask(['DBSIZE']), [commands.length]);
  });
}

t.test(
  'another history replaces the copy if it lacks only a few keys, and expired ones',
  async (t) => {
    const { cluster, source, ask, caughtUp } = following(SEED, withKeys(100));
    source.write(...keys(500, 'brief').map((words) => [...words, 'PX', '100']));
    caughtUp();
    pass(cluster, 1000);
    Object.assign(source, { id: 'b'.repeat(40), fileOffset: source.offset });
    withKeys(80)(source);
    source.disconnect();
    pass(cluster, 5000);
    t.same(ask(['DBSIZE']), [80]);
  },
);

for (const level of ['2', '3']) {
  t.test(
    `no node reports following before the new source has answered, level ${level}`,
    async (t) => {
      const options = ['--raft.max-feature-level', level];
      const { cluster, source, ask, caughtUp } = following(SEED, withKeys(100), options);
      const states = (): unknown[] => {
        pass(cluster, 3000);
        return cluster.nodes.map((node) => {
          const [info] = pipeline(cluster, cluster.client([node.address]), ['INFO', 'replication']);
          return /source_state:(\w+)/.exec(String(info))?.[1];
        });
      };
      caughtUp();
      const other = new FakeSource(cluster.simulation, 'other');
      Object.assign(other, { id: 'b'.repeat(40), file: Buffer.from('REDIS0009') });
      ask(['REPLICAOF', other.host, '6379']);
      t.same(states(), Array(3).fill('connecting'));
      ask(['REPLICAOF', source.host, '6379']);
      t.same([states(), source.syncs], [Array(3).fill('following'), { full: 1, partial: 1 }]);
      other.file = new Dataset(keys(1, 'other')).rdb();
      ask(['REPLICAOF', other.host, '6379']);
      t.same([states(), ask(['DBSIZE'])], [Array(3).fill('following'), [1]]);
    },
  );
}

t.test('the offset of a file is not acknowledged before it is loaded', async (t) => {
  const { cluster, source, caughtUp } = following(SEED, (source) => {
    source.write(['SET', 'k', '1']);
    source.fileOffset = source.offset;
    source.file = new Dataset(keys(50_000)).rdb().subarray(0, -12);
  });
  let most = -1;
  for (let i = 0; i < 1000; i++) {
    pass(cluster, 3);
    most = Math.max(most, source.acknowledged);
  }
  t.ok(source.syncs.full > 0 && most <= 0, `acknowledged ${most}`);
  withKeys(1)(source);
  caughtUp();
});

t.test('a cut-over from a replica is unverified', async (t) => {
  const { source, ask, caughtUp } = following(SEED);
  source.role = 'slave';
  caughtUp();
  source.write(['SET', 'k', 'v']);
  t.match(ask(['REPLICAOF', 'NO', 'ONE']), [/^OK unverified: .* it is a replica/]);
  t.same(ask(['APPEND', 'k', 'w']), [2]);
});

t.test('maxmemory holds up neither the file nor the stream', async (t) => {
  const large = Array.from({ length: 12 }, (_, i) => ['SET', `k${i}`, 'v'.repeat(500_000)]);
  const { cluster, source, ask, caughtUp } = following(
    SEED,
    (source) => Object.assign(source, { file: new Dataset(large).rdb() }),
    ['--maxmemory', '3mb', '--maxmemory-policy', 'allkeys-lru'],
  );
  const sizeAfter = (...commands: Command[]): unknown => {
    for (const words of commands) {
      source.write(words);
      pass(cluster, 200);
    }
    caughtUp();
    return ask(['DBSIZE'])[0];
  };
  t.same([sizeAfter(), sizeAfter(['FLUSHALL'], ...large), sizeAfter(['FLUSHALL'])], [12, 12, 0]);
});

t.test('the source may use the names of rename-command, and the canonical ones', async (t) => {
  const renames = [
    ...['--rename-command', 'FLUSHDB', 'wipe'],
    ...['--rename-command', 'DEL', 'drop'],
  ];
  const { cluster, source, ask, caughtUp } = following(SEED, withKeys(5), renames);
  source.write(['wipe'], ...keys(3), ['DROP', 'key:0'], ['DEL', 'key:1']);
  caughtUp();
  t.same([ask(['KEYS', '*']), new Set(cluster.converge()).size], [[['key:2']], 1]);
});

t.test('REPLICAOF with a node of the own cluster changes nothing', async (t) => {
  const { cluster, leader, followers, direct, relayed } = scene(SEED);
  const of = ({ address }: typeof leader): string[] => [
    'REPLICAOF',
    address.host,
    `${address.port}`,
  ];
  for (const client of [relayed, direct]) {
    t.same(pipeline(cluster, client, of(leader), ...followers.map(of), ['SET', 'k', 'v']), [
      'OK Already connected to specified master',
      'ERR',
      'ERR',
      'OK',
    ]);
  }
});

t.test('a replicaof line with a node of the own cluster is ignored', async (t) => {
  const simulation = new Simulation({ seed: SEED });
  const cluster = new SimCluster(simulation, 3, ['--raft.follower-proxy', 'yes']);
  cluster.form();
  const { host, port } = cluster.node(0).address;
  for (const node of cluster.nodes) {
    (node.options as string[]).splice(2, 3, '--replicaof', host, `${port}`);
    node.crash('kill');
    node.restart();
  }
  t.equal(cluster.ask(cluster.client(), ['INCR', 'n']), 1);
});

t.test('a backup is refused if an import begins before its snapshot is taken', async (t) => {
  const { cluster, direct, other } = scene(SEED);
  // It is connected first, so that its command arrives first.
  pipeline(cluster, direct, ['PING']);
  const backup = new Pending(direct, 'RAFT.BACKUP', 'BEGIN');
  t.same(pipeline(cluster, other, ['RAFT.LOAD', 'BEGIN', 'x']), ['OK']);
  pass(cluster, 2000);
  t.match(backup.outcome, { reply: { text: /while the snapshot was taken/ } });
});
