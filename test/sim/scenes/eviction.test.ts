/** The leader decides which keys are evicted, and all nodes evict the same. */
import t, { type Test } from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { handOver, pass, pipeline, type Scene, scene } from '../scene.ts';
import type { Words } from '../sim-client.ts';

const EMPTY_BYTES = 131072;
const LIMIT = EMPTY_BYTES + 40_000;
const LIMITS = ['--maxmemory', String(LIMIT)];

function configure({ cluster }: Scene, ...pairs: string[]): void {
  for (const node of cluster.nodes) {
    const client = cluster.client([node.address]);
    pipeline(cluster, client, ['CONFIG', 'SET', ...pairs]);
    client.close();
  }
}

function sets(from: number, count: number, ...options: string[]): Words[] {
  const value = 'v'.repeat(100);
  return Array.from({ length: count }, (_, i) => ['SET', `k${from + i}`, value, ...options]);
}

function keyspaceOf({ cluster }: Scene) {
  const keyspace = cluster.leader()?.server?.node.replica?.keyspace;
  if (keyspace === undefined) throw new Error('a leader has a dataset');
  return keyspace;
}

function agree(t: Test, stage: Scene): void {
  t.equal(new Set(stage.cluster.converge()).size, 1, 'all nodes hold the same');
}

for (const policy of ['allkeys-lru', 'allkeys-lfu', 'allkeys-random']) {
  t.test(`${policy} keeps the dataset below the limit, and no write is refused`, async (t) => {
    const stage = scene(1, [...LIMITS, '--maxmemory-policy', policy]);
    for (let i = 0; i < 10; i++) {
      const replies = pipeline(stage.cluster, stage.direct, ...sets(100 * i, 100));
      t.same(new Set(replies), new Set(['OK']));
    }
    pass(stage.cluster, 100);
    const { bytes, size, evicted } = keyspaceOf(stage);
    t.ok(bytes <= LIMIT && bytes > LIMIT - 2000, `${bytes}`);
    t.equal(size + evicted, 1000);
    agree(t, stage);
  });
}

t.test(
  'volatile policies spare keys without a deadline, and then writes are refused',
  async (t) => {
    for (const policy of ['volatile-lru', 'volatile-lfu', 'volatile-random', 'volatile-ttl']) {
      const stage = scene(2, [...LIMITS, '--maxmemory-policy', policy]);
      const { cluster, direct, relayed } = stage;
      pipeline(cluster, direct, ...sets(0, 100));
      pipeline(cluster, direct, ...sets(1000, 200, 'EX', '1000'));
      pass(cluster, 100);
      t.equal(
        pipeline(cluster, direct, ...sets(0, 100).map(([, key = '']) => ['GET', key])).indexOf(
          null,
        ),
        -1,
      );
      pipeline(cluster, direct, ...sets(2000, 200));
      pass(cluster, 100);
      t.equal(keyspaceOf(stage).database(0).deadlines, 0);
      t.same(pipeline(cluster, direct, ['SET', 'more', '1'], ['DEL', 'k0']), ['OOM', 1]);
      t.same(pipeline(cluster, relayed, ['SET', 'more', '1']), ['OOM']);
      agree(t, stage);
    }
  },
);

t.test('volatile-ttl evicts what expires next', async (t) => {
  const stage = scene(3, ['--maxmemory-policy', 'volatile-ttl', '--maxmemory-samples', '64']);
  const { cluster, direct } = stage;
  for (let i = 0; i < 100; i++) pipeline(cluster, direct, ...sets(i, 1, 'EX', String(1000 + i)));
  configure(stage, 'maxmemory', String(EMPTY_BYTES + 10_000));
  pass(cluster, 100);
  const replies = pipeline(cluster, direct, ...sets(0, 100).map(([, key = '']) => ['EXISTS', key]));
  const left = replies.filter((reply) => reply === 1).length;
  t.ok(left > 50 && left < 70, `${left} keys of 160 bytes`);
  t.ok(replies.slice(-20).every((reply) => reply === 1));
});

t.test('a lower limit holds at once, and the next leader goes on with its own', async (t) => {
  const stage = scene(4);
  const { cluster, direct, followers } = stage;
  pipeline(cluster, direct, ...sets(0, 3000));
  configure(stage, 'maxmemory-policy', 'allkeys-lru', 'maxmemory', String(LIMIT));
  pass(cluster, 200);
  t.ok(keyspaceOf(stage).bytes <= LIMIT);
  const [follower] = followers;
  if (follower === undefined) throw new Error('there are followers');
  const other = cluster.client([follower.address]);
  pipeline(cluster, other, ['CONFIG', 'SET', 'maxmemory', String(LIMIT - 20_000)]);
  handOver(cluster, follower);
  pass(cluster, 200);
  t.ok(keyspaceOf(stage).bytes <= LIMIT - 20_000);
  agree(t, stage);
});

t.test('random commands, crashes and snapshots leave the same keys on all nodes', async (t) => {
  for (let seed = 1; seed <= 6; seed++) {
    const policy = seed % 2 === 0 ? 'allkeys-lfu' : 'allkeys-lru';
    const stage = scene(seed, [...LIMITS, '--maxmemory-policy', policy]);
    const random = new Prng(seed, 1);
    const { cluster } = stage;
    const client = cluster.client();
    for (let round = 0; round < 30; round++) {
      for (let i = 0; i < 60; i++) client.send(someCommand(random), () => {});
      pass(cluster, 20);
      const node = cluster.nodes[random.below(3)];
      if (random.chance(0.15)) {
        node?.crash(random.chance(0.5) ? 'kill' : 'power');
        pass(cluster, 300);
        node?.restart();
      } else if (random.chance(0.2) && node !== undefined) {
        const keeper = cluster.client([node.address]);
        keeper.send(['RAFT.DEBUG', 'COMPACT'], () => {});
        pass(cluster, 50);
        keeper.close();
      }
    }
    agree(t, stage);
    pass(cluster, 500);
    const keyspace = keyspaceOf(stage);
    t.ok(keyspace.bytes <= LIMIT && keyspace.evicted > 0, `${keyspace.evicted} evicted`);
  }
});

function someCommand(random: Prng): Words {
  const key = `k${Math.floor(1000 * random.float() ** 2)}`;
  const text = 'x'.repeat(random.below(300));
  switch (random.below(6)) {
    case 0:
      return ['HSET', `h${key}`, `f${random.below(20)}`, text];
    case 1:
      return ['RPUSH', `l${key}`, text];
    case 2:
      return ['SADD', `s${key}`, text];
    case 3:
      return ['GET', key];
    case 4:
      return ['SET', key, text, 'PX', String(1 + random.below(5000))];
    default:
      return ['SET', key, text];
  }
}

for (const policy of ['allkeys-lrm', 'volatile-lrm']) {
  t.test(`${policy} evicts what was changed first, however often it is read`, async (t) => {
    const stage = scene(3, ['--maxmemory-policy', policy, '--maxmemory-samples', '64']);
    const { cluster, direct } = stage;
    const keysFrom = (from: number): string[] => sets(from, 50).map(([, key = '']) => key);
    for (const from of [0, 50]) {
      pipeline(cluster, direct, ...sets(from, 50, 'EX', '1000'));
      pass(cluster, 2000);
    }
    pipeline(cluster, direct, ['MGET', ...keysFrom(0)]);
    configure(stage, 'maxmemory', String(EMPTY_BYTES + 12_000));
    pass(cluster, 100);
    t.ok(keyspaceOf(stage).evicted > 10);
    t.same(pipeline(cluster, direct, ['EXISTS', ...keysFrom(50)]), [50]);
    agree(t, stage);
  });
}
