import t from 'tap';
import { DISK_LOW, NO_SPACE_FOR_ENTRY } from '../../../../src/replica/space/verdict.ts';
import { Simulation } from '../../machine/sim-world.ts';
import { pass } from '../../scene.ts';
import { memberOf, WitnessCluster } from '../../witness/witness-cluster.ts';
import { Flood } from './flood.ts';
import { ask, fill, isLow, onVolumes, recovers, SEED, SMALL, VALUE } from './volumes.ts';

for (const level of ['2', '3']) {
  t.test(`overwrites never fill a small volume, at level ${level}`, async (t) => {
    const cluster = onVolumes([SMALL], '--raft.max-feature-level', level);
    const writes = new Flood(cluster, cluster.client([cluster.node(0).address]), { keys: 10 });
    writes.write(2 * SMALL);
    t.same(writes.errors, []);
  });
}

const FREEING: Record<string, (keys: string[]) => string[][]> = {
  DEL: (keys) => [['DEL', ...keys]],
  FLUSHALL: () => [['FLUSHALL']],
  expiry: (keys) => keys.map((key) => ['EXPIRE', key, '2']),
  'a script': (keys) => [['EVAL', "return redis.call('DEL', unpack(ARGV))", '0', ...keys]],
};

for (const [name, commands] of Object.entries(FREEING)) {
  t.test(`a volume full of live data is freed by ${name}`, async (t) => {
    const cluster = onVolumes([SMALL]);
    const { keys, last } = fill(cluster);
    t.equal(last, DISK_LOW.text);
    t.ok(keys.length * VALUE.length > 0.45 * SMALL, `${keys.length} keys`);
    t.match(ask(cluster, 'INFO', 'raft'), /space_status:low\r\nraft_space_refuses:adding/);
    const replies = commands(keys.slice(0, 30)).map((words) => ask(cluster, ...words));
    t.match(replies.join(''), /^(OK|\d+)$/);
    t.ok(recovers(cluster));
  });
}

for (const [name, first] of [
  ['equal volumes', SMALL],
  ['small followers', null],
] as const) {
  t.test(`a group with ${name} refuses data, and is freed by DEL`, async (t) => {
    const cluster = onVolumes([first, SMALL, SMALL + 250_000]);
    const { keys, last } = fill(cluster);
    t.equal(last, DISK_LOW.text);
    // A follower with a late sync may have needed a snapshot, because writers do not wait for it.
    const snapshots = () => cluster.nodes.map((node) => memberOf(node).snapshots.received);
    const before = snapshots();
    t.ok(cluster.isConverged, 'no member is left behind');
    t.equal(ask(cluster, 'DEL', ...keys.slice(0, 30)), '30');
    t.ok(recovers(cluster));
    t.same(snapshots(), before);
  });
}

t.test('a group goes on without one small node, which returns after deletions', async (t) => {
  const cluster = onVolumes([SMALL, null, null]);
  const { keys, last } = fill(cluster, 1.5 * SMALL);
  t.equal(last, 'OK');
  t.notOk(cluster.node(0).leads);
  t.equal(memberOf(cluster.node(0)).space.status, 'ok', 'its disk is not full');
  ask(cluster, 'DEL', ...keys);
  t.ok(recovers(cluster));
});

t.test(
  'a witness that is needed and has no room stops growth until keys are deleted',
  async (t) => {
    const cluster = new WitnessCluster(new Simulation({ seed: SEED }), []);
    cluster.form();
    cluster.witness.machine.disk.volume.capacity = SMALL;
    cluster.node(1).crash('kill');
    const { keys, last } = fill(cluster);
    t.equal(last, DISK_LOW.text);
    t.equal(ask(cluster, 'DEL', ...keys.slice(10)), String(keys.length - 10));
    cluster.until('it has space', () => !isLow(cluster.witness));
    cluster.node(1).restart();
    pass(cluster, 1000);
    t.ok(recovers(cluster));
  },
);

t.test('deleting frees a volume that another program has filled', async (t) => {
  const cluster = onVolumes([8 * SMALL], '--raft.disk-reserve', '2mb');
  const { keys } = fill(cluster, SMALL);
  pass(cluster, 1000);
  cluster.node(0).machine.disk.volume.fill();
  pass(cluster, 1000);
  t.equal(ask(cluster, 'SET', 'key', 'value'), DISK_LOW.text);
  t.match(ask(cluster, 'SAVE'), /^ERR/);
  // More than the log has preallocated.
  for (const key of keys) t.equal(ask(cluster, 'DEL', key, 'x'.repeat(4000)), '1');
  t.ok(recovers(cluster));
});

t.test('a command that would fill the disk is refused, unless the reserve is off', async (t) => {
  const cluster = onVolumes([SMALL]);
  const large = ['SET', 'key', 'v'.repeat(0.9 * SMALL)];
  t.equal(ask(cluster, ...large), NO_SPACE_FOR_ENTRY.text);
  ask(cluster, 'CONFIG', 'SET', 'raft.disk-reserve', '0');
  t.equal(ask(cluster, ...large), 'OK');
});
