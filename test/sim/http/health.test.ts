/** Provokes each cause of refused writes, and compares all views of health. */
import t, { type Test } from 'tap';
import { Flood } from '../disks/bound/flood.ts';
import { LEAST_LIMIT } from '../disks/bound/log-size.ts';
import { fill, LARGE } from '../disks/disk-fixture.ts';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending } from '../scene.ts';
import type { SimNode } from '../sim-cluster.ts';
import { clusterStatus } from './cluster-status.ts';
import { basic, HTTP, nameOf, Web } from './support.ts';

function formed(sizes: readonly number[], options: readonly string[] = []): ShardedCluster {
  const s = new ShardedCluster(new Simulation({ seed: 1 }), [...HTTP, ...options]);
  if (sizes.length > 1) s.form(sizes);
  else s.start(sizes[0]).form();
  s.pass(500);
  return s;
}

/** All views must have the same codes. */
async function judged(t: Test, s: ShardedCluster, node: SimNode) {
  const web = new Web(s.groups[0], node);
  const { cluster, metrics } = web;
  const { code: exit, text } = await clusterStatus(s.groups, node, true);
  const codesOf = (problems) => [...new Set(problems.map(({ code }) => code))].sort();
  const codes = codesOf(cluster.problems);
  const exported = Object.keys(metrics)
    .filter((name) => metrics[name] === 1)
    .flatMap((name) => /^balsa_problem\{code=([\w-]+)/.exec(name)?.[1] ?? []);
  t.same(codesOf(JSON.parse(text).findings), codes, 'cluster status agrees');
  t.same(exported.sort(), codes, 'the metrics agree');
  t.equal(metrics['balsa_accepts_writes'], Number(cluster.acceptsWrites));
  return { ...cluster, codes, exit, isReady: web.get('/readyz') === '200 ok' };
}

interface Cause {
  readonly code: string;
  /** The first word of what a write gets. */
  readonly reply: string;
  readonly sizes?: readonly number[];
  readonly options?: readonly string[];
  readonly isReady?: false;
  readonly exit?: 0;
  provoke(s: ShardedCluster, node: SimNode): unknown;
}

const send =
  (line: string): Cause['provoke'] =>
  (s, node) =>
    s.must(node, ...line.split(' '));

function kill(nodes: readonly SimNode[]): void {
  for (const node of nodes) node.crash('kill');
}

const CAUSES: readonly Cause[] = [
  { code: 'maxmemory', reply: 'OOM', provoke: send('CONFIG SET maxmemory 1') },
  {
    code: 'memory-full',
    reply: 'OOM',
    provoke: (_, node) => Object.assign(node.server.world.process.limits, { usable: 1 << 20 }),
  },
  {
    code: 'min-replicas',
    reply: 'NOREPLICAS',
    provoke: send('CONFIG SET min-replicas-to-write 1'),
  },
  { code: 'client-pause', reply: 'nothing yet', provoke: send('CLIENT PAUSE 60000 WRITE') },
  {
    code: 'maxclients',
    reply: 'ERR',
    provoke(s, node) {
      new Pending(s.client(node), 'CONFIG', 'SET', 'maxclients', '1');
    },
  },
  {
    code: 'importing',
    reply: 'LOADING',
    isReady: false,
    provoke: send('RAFT.LOAD BEGIN x REPLACE'),
  },
  {
    code: 'following',
    reply: 'READONLY',
    exit: 0,
    provoke(s, node) {
      const source = s.start(1);
      source.form();
      s.must(node, 'REPLICAOF', source.leader().address.host, 6379);
    },
  },
  {
    code: 'copy-behind',
    reply: 'READONLY',
    provoke: (s, node) => s.must(node, 'REPLICAOF', s.simulation.machine('redis').address, 6379),
  },
  {
    code: 'disk-full',
    reply: 'MISCONF',
    provoke(s, node) {
      fill(node);
      new Pending(s.client(node), 'SET', 'b', LARGE);
    },
  },
  {
    code: 'disk-hangs',
    reply: 'MISCONF',
    provoke(s, node) {
      node.machine.disk.slowSyncs(1e9);
      new Pending(s.client(node), 'SET', 'b', '1');
    },
  },
  {
    code: 'disk-reserve',
    reply: 'MISCONF',
    provoke(s, { machine: { disk } }) {
      disk.volume.capacity = 8_000_000;
      s.pass(1000);
      disk.volume.fill();
    },
  },
  {
    code: 'log-full',
    reply: 'MISCONF',
    options: ['--raft.log-max-file-size', `${LEAST_LIMIT}`, '--raft.snapshot-fail', 'yes'],
    provoke(s, node) {
      const flood = new Flood(s.groups[0], s.client(node));
      s.groups[0].until('a refusal', () => flood.errors.length > 0);
      flood.stop();
    },
  },
  {
    code: 'no-majority',
    reply: 'CLUSTERDOWN',
    sizes: [3],
    isReady: false,
    provoke: (s, node) => kill(s.groups[0].nodes.filter((one) => one !== node)),
  },
  {
    code: 'group-unreachable',
    reply: 'MOVED',
    sizes: [1, 1],
    provoke: (s) => kill(s.groups[1].nodes),
  },
  {
    code: 'move-stuck',
    reply: 'MOVED',
    sizes: [1, 1],
    provoke(s, node) {
      new Pending(s.client(node), 'RAFT.SLOTS', 'MOVE', s.id(1), '3300');
      s.groups[0].until('the release', () => Boolean(s.view(node).state.departure));
      kill(s.groups[1].nodes);
    },
  },
];

for (const { code, reply, sizes = [1], options, isReady = true, exit = 1, provoke } of CAUSES) {
  t.test(`${code}: a write gets ${reply}, and every view says why`, async (t) => {
    const s = formed(sizes, options);
    const node = s.groups[0].leader();
    s.must(node, 'SET', 'b', '1');
    t.has(await judged(t, s, node), { level: 'ok', acceptsWrites: true, exit: 0, isReady: true });
    provoke(s, node);
    // Groups call each other only every five seconds.
    s.pass(sizes.length > 1 ? 14_000 : 8000);
    const write = new Pending(s.client(node), 'SET', 'a', '1');
    s.simulation.run(() => write.outcome !== null, { maxTime: s.simulation.now + 4000 });
    t.equal(write.reply, reply);
    const found = await judged(t, s, node);
    t.ok(found.codes.includes(code), found.codes.join());
    t.has(found, { acceptsWrites: false, exit, isReady });
  });
}

t.test('a follower that has no room for entries is no spare voter', async (t) => {
  const s = formed([3]);
  const leader = s.groups[0].leader();
  const web = new Web(s.groups[0], leader);
  const { volume } = s.nodes.find((node) => node !== leader).machine.disk;
  volume.capacity = 8_000_000;
  s.pass(1000);
  t.has(web.cluster, { failuresTolerated: 1 });
  volume.fill();
  s.pass(8000);
  s.must(leader, 'SET', 'a', '1');
  t.has(web.cluster, { failuresTolerated: 0 });
  t.has(web.metrics, { balsa_failures_tolerated: 0 });
  t.has(await judged(t, s, leader), { codes: ['disk-reserve'], acceptsWrites: true });
});

t.test('slots without a group are named', async (t) => {
  const s = formed([1], ['--raft.slot-config', '0:9999']);
  const node = s.leader(0);
  t.match(s.call(node, 'SET', 'a', '1'), /CLUSTERDOWN/);
  const problems = [{ code: 'slots-unassigned', text: '10000-16383' }];
  t.match(await judged(t, s, node), { problems, acceptsWrites: false, exit: 1, isReady: true });
});

t.test('settings that differ in a group, or between groups, are a warning', async (t) => {
  const s = formed([3, 1]);
  const leader = s.groups[0].leader();
  const [first, ...others] = s.groups[0].nodes.toReversed();
  const change = send('CONFIG SET maxmemory-policy allkeys-lfu');
  const warning = { level: 'warning', codes: ['settings-differ'], exit: 0, isReady: true };
  change(s, first);
  const text = `maxmemory-policy differs between nodes: "allkeys-lfu" on ${nameOf(first)}; "noeviction"`;
  t.match(await judged(t, s, leader), { ...warning, problems: [{ text }] });
  for (const node of others) change(s, node);
  t.match(await judged(t, s, leader), { ...warning, problems: [{ text: 'between groups' }] });
  change(s, s.leader(1));
  s.must(s.leader(1), 'CONFIG', 'SET', 'maxmemory', '1gb');
  s.pass(1000);
  t.has(await judged(t, s, leader), { level: 'ok' }, 'groups may differ in size');
});

t.test('passwords that differ are a warning before a link breaks, and stay secret', async (t) => {
  for (const name of ['requirepass', 'raft.cluster-password']) {
    const s = formed([3]);
    const web = new Web(s.groups[0], s.nodes[0], basic('default', 'sesame'));
    t.has(web.cluster, { level: 'ok' });
    const clients = s.nodes.map((node) => s.client(node));
    const set = (i: number, value: string) =>
      s.groups[0].ask(clients[i], ['CONFIG', 'SET', name, value]);
    for (const [i, value] of ['sesame', 'sesame', 'sesame2'].entries()) set(i, value);
    s.pass(1000);
    const text = new RegExp(`^${name} differs .*"fingerprint \\w{4}" on ${nameOf(s.nodes[2])}[;.]`);
    t.match(web.cluster, { level: 'warning', problems: [{ code: 'settings-differ', text }] });
    t.notMatch(JSON.stringify(s.nodes[2].server.status.read()), /sesame/);
    set(2, 'sesame');
    s.pass(1000);
    t.has(web.cluster, { level: 'ok' });
  }
});

t.test(
  'a command that one node renames stops its scripts, and the name stays secret',
  async (t) => {
    const s = formed([3]);
    const node = s.groups[0].node(2);
    node.crash('kill');
    node.options = [...node.options, '--rename-command', 'KEYS', 'sesame'];
    node.restart();
    s.pass(5000);
    t.match(s.call(node, 'EVAL', 'return 1', 0), /TRYAGAIN/);
    t.same((await judged(t, s, node)).codes, ['scripts-refused', 'settings-differ']);
    t.notMatch(JSON.stringify(node.server.status.read()), /sesame/i);
  },
);

t.test("a witness's zone counts", async (t) => {
  const s = formed([2], ['--availability-zone', 'a']);
  const leader = s.groups[0].leader();
  s.must(leader, 'CONFIG', 'SET', 'availability-zone', 'b');
  const witness = s.start(1, ['--raft.witness', 'yes']).node(0);
  s.must(witness, 'RAFT.CLUSTER', 'JOIN', nameOf(leader));
  s.pass(2000);
  const problems = [{ code: 'failure-domain', text: /^The loss of zone a .* third zone/ }];
  t.match(await judged(t, s, leader), { exit: 0, problems });
  t.has(new Web(s.groups[0], witness).metrics, { balsa_failures_tolerated: 1 });
  s.must(witness, 'CONFIG', 'SET', 'availability-zone', 'c');
  s.pass(6000);
  t.has(await judged(t, s, leader), { level: 'ok' });
});

t.test("the metrics have redis_exporter's families of CLUSTER INFO", async (t) => {
  const s = formed([3]);
  const web = new Web(s.groups[0], s.groups[0].node(0));
  const usual = { redis_cluster_enabled: 1, redis_cluster_known_nodes: 3 };
  t.has(web.metrics, { ...usual, redis_cluster_state: 1, redis_cluster_slots_ok: 16_384 });
  t.same(
    Object.entries(web.metrics).filter(([, value]) => Number.isNaN(value)),
    [],
  );
  kill(s.groups[0].nodes.slice(1));
  s.pass(8000);
  t.has(web.metrics, { ...usual, redis_cluster_state: 0, redis_cluster_slots_fail: 16_384 });
});
