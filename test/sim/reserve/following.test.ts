/** Following leaves the disk reserve alone, and goes on by itself once there is space. */
import t from 'tap';
import { FakeSource } from '../follow/fake-source.ts';
import { pass } from '../scene.ts';
import {
  CAPACITY,
  KEYS_PER_MB,
  type OnSmallVolume,
  onSmallVolume,
  RESERVE,
  rdbOf,
  sets,
} from './small-volume.ts';

function follow({ cluster, ask }: OnSmallVolume, megabytes: number): FakeSource {
  const source = new FakeSource(cluster.simulation);
  source.file = rdbOf(megabytes);
  ask('SET', 'old', 'data');
  ask('REPLICAOF', source.host, '6379');
  return source;
}

function catchUp({ cluster }: OnSmallVolume, source: FakeSource): void {
  const hasAll = (): boolean => source.acknowledged === source.offset;
  source.write(['PING']);
  cluster.until('it has caught up', hasAll, 20_000);
}

for (const [name, megabytes, isDiskless] of [
  ['a dataset that does not fit beside its file', 3, true],
  ['a file larger than the volume', 9, true],
  ['such a file with a length', 9, false],
] as const) {
  t.test(`${name} replaces nothing until the volume is enlarged`, async (t) => {
    const node = onSmallVolume();
    const { ask, volume } = node;
    const source = Object.assign(follow(node, megabytes), { isDiskless });
    t.ok(node.leastAvailable(20_000) > RESERVE);
    t.equal(ask('GET', 'old'), 'data');
    const problem = /no disk space for its file .* (\d+) bytes must be available.* and (\d+) are/;
    const [, needed, available] = problem.exec(ask('INFO', 'replication')) ?? [];
    const missing = Number(needed) - Number(available);
    t.ok(missing > 0 && Number(available) > 0.9 * CAPACITY, `${needed}, ${available}`);
    t.same([source.syncs.full, node.logged(problem)], [1, 1]);
    // The reserve would grow with the volume.
    ask('CONFIG', 'SET', 'raft.disk-reserve', String(RESERVE));
    volume.capacity = CAPACITY + missing + 300_000;
    catchUp(node, source);
    t.same([ask('DBSIZE'), source.syncs.full], [String(megabytes * KEYS_PER_MB), 2]);
    t.notMatch(ask('INFO', 'replication'), /source_problem/);
  });
}

t.test('a source that has shrunk is copied after the pause', async (t) => {
  const node = onSmallVolume();
  const source = follow(node, 3);
  pass(node.cluster, 5000);
  source.file = rdbOf(1);
  pass(node.cluster, 60_000);
  t.same([node.ask('DBSIZE'), source.syncs.full], [String(KEYS_PER_MB), 2]);
});

t.test('the space of the old dataset counts for the new one', async (t) => {
  const node = onSmallVolume();
  for (const words of sets(1.8, (i) => `old${i}`)) node.ask(...words);
  pass(node.cluster, 2000);
  const source = follow(node, 1.2);
  catchUp(node, source);
  t.same([node.ask('DBSIZE'), source.syncs.full], [String(1.2 * KEYS_PER_MB), 1]);
});

t.test('the stream pauses at the reserve, and what waits does not take it', async (t) => {
  const node = onSmallVolume();
  const source = follow(node, 0);
  catchUp(node, source);
  source.write(...sets(18));
  t.ok(node.leastAvailable(10_000) > RESERVE / 2);
  t.match(node.ask('INFO', 'replication'), /source_problem:MISCONF Disk space/);
  t.equal(node.ask('EXISTS', 'key0'), '1');
  node.volume.capacity = 10 * CAPACITY;
  catchUp(node, source);
  t.same([node.ask('DBSIZE'), source.syncs.full], [String(18 * KEYS_PER_MB), 1]);
});

t.test('writes that wait in a file give its space up at the reserve', async (t) => {
  const node = onSmallVolume('--raft.disk-reserve', String(RESERVE));
  const { cluster, volume } = node;
  const { disk, world } = cluster.node(0).machine;
  volume.capacity = 10 * CAPACITY;
  const source = follow(node, 0);
  catchUp(node, source);
  disk.slowSyncs(200);
  source.write(...sets(20, (i) => `key${i % 10}`), ['SET', 'last', '1']);
  pass(cluster, 1000);
  t.match(world.files.list('.').join(), /temp-sync-\d+.stream/);
  volume.capacity = volume.used + RESERVE / 4;
  disk.slowSyncs(0);
  catchUp(node, source);
  t.same([node.ask('DBSIZE'), source.syncs.full], ['11', 1]);
  t.equal(node.logged(/is down: no disk space for the writes/), 1);
});
