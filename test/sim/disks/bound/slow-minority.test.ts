/**
 * A slow follower is no worse than a dead one. Log, data, writes and link are in the proportions of 128 MB,
 * 10 MB, 5 MB/s and 3 Mbit/s.
 */
import t from 'tap';
import { HTTP, Web } from '../../http/support.ts';
import { Simulation } from '../../machine/sim-world.ts';
import { pass } from '../../scene.ts';
import { SimCluster } from '../../sim-cluster.ts';
import { memberOf, nameOf, WitnessCluster } from '../../witness/witness-cluster.ts';
import { Flood } from './flood.ts';
import { logBytes } from './log-size.ts';

const LIMIT = 4_000_000;
const OPTIONS = ['--raft.log-max-file-size', `${LIMIT}`, '--raft.follower-proxy', 'yes', ...HTTP];
const DURATION = 12_000;

const link =
  (megabits) =>
  (node, { simulation, nodes }) =>
    simulation.network.setBandwidth(nodes[0].machine.name, node.machine.name, megabits);
const thinLink = link(0.6);

/** The third member is harmed, and a client of the second writes about 1 MB/s. */
function under(harm, { isWitness = false, duration = DURATION } = {}) {
  const simulation = new Simulation({ seed: Number(process.env['SEED'] ?? 1) });
  const cluster = isWitness
    ? new WitnessCluster(simulation, OPTIONS)
    : new SimCluster(simulation, 3, OPTIONS);
  cluster.form();
  const [leader, healthy, slow] = cluster.nodes;
  harm(slow, cluster);
  const writes = new Flood(cluster, cluster.client([healthy.address]), { keys: 16, pause: 320 });
  pass(cluster, duration);
  const problems = () => new Web(cluster, leader).cluster.problems;
  return { cluster, leader, healthy, slow, writes, problems };
}

function timeOf({ simulation }, task) {
  const started = simulation.now;
  task();
  return simulation.now - started;
}

t.test('writes keep their pace, and status names only the slow member', async (t) => {
  const dead = under((node) => node.crash('kill')).writes;
  for (const [kind, harm, options] of [
    ['link', thinLink],
    ['link of a witness', thinLink, { isWitness: true }],
    ['disk', ({ machine }) => machine.disk.slowSyncs(2500)],
    ['CPU', ({ machine }) => machine.slowCpu(2000)],
  ]) {
    const { cluster, leader, slow, writes, problems } = under(harm, options);
    const share = writes.acknowledged / dead.acknowledged;
    t.ok(share >= 0.95, `${kind}: ${share} of the rate`);
    t.ok(writes.longestWait < dead.longestWait + 100, `${kind}: ${writes.longestWait} ms`);
    t.ok(logBytes(leader) < 2 * LIMIT);
    t.same(writes.errors, []);
    const found = problems();
    t.ok(
      found.some(({ code }) => code === 'node-slow'),
      kind,
    );
    t.same(
      found.filter(({ text }) => !text.includes(nameOf(slow))),
      [],
    );
    const client = cluster.client([leader.address]);
    t.ok(timeOf(cluster, () => cluster.ask(client, ['ACL', 'SETUSER', 'new'])) < 100, kind);
  }
});

t.test(
  'a slow member is not ready, and after the writes a snapshot spares it the log',
  async (t) => {
    const { cluster, slow, writes, problems } = under(thinLink, { duration: 7000 });
    cluster.until('it knows', () => memberOf(slow).space.isLeftBehind(memberOf(slow).self));
    t.match(new Web(cluster, slow).get('/readyz'), /^503 .*slow/);
    const { checkpoints } = memberOf(cluster.node(0)).snapshots;
    cluster.until('3 MB are in no snapshot, which take 40 s', () => checkpoints.entries > 150);
    writes.stop();
    const took = timeOf(cluster, () =>
      cluster.until('it has caught up', () => cluster.isConverged),
    );
    t.ok(took < 20_000, `${took} ms`);
    pass(cluster, 1000);
    t.same(problems(), []);
  },
);

t.test('snapshots that writes outrun become rare, until the member is needed', async (t) => {
  const { cluster, leader, healthy } = under(thinLink, { duration: 19_000 });
  const { senders } = memberOf(leader).snapshots;
  const before = senders.stats.bytes;
  pass(cluster, 20_000);
  const sent = senders.stats.bytes - before;
  t.ok(sent > 0 && sent < 700_000, `${sent} of the 1.5 MB that the link could carry`);
  healthy.crash('kill');
  const write = () =>
    t.equal(cluster.ask(cluster.client([leader.address]), ['SET', 'a', '1']).text, 'OK');
  const took = timeOf(cluster, write);
  t.ok(took < 30_000, `${took} ms, where the log would take 50 s`);
});

t.test('a member catches up under the writes once its link is faster than they are', async (t) => {
  const { cluster, leader, slow } = under(thinLink);
  link(16)(slow, cluster);
  cluster.until('it has caught up', () => memberOf(slow).applied === memberOf(leader).applied);
  t.equal(memberOf(leader).snapshots.bound.waiting.milliseconds, 0);
});
