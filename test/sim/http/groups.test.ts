import t from 'tap';
import type { KeyPage, MatchPage, PrefixPage } from '../../../src/status/api-data-types.ts';
import type { ClusterStatsView, GroupView } from '../../../src/status/api-types.ts';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending } from '../scene.ts';
import type { SimCluster } from '../sim-cluster.ts';
import { basic, HTTP, idOf, nameOf, Web } from './support.ts';

/** Two groups of three, and a client of a follower of the first. */
function twoGroups(options: readonly string[]): { cluster: ShardedCluster; web: Web } {
  const cluster = new ShardedCluster(new Simulation({ seed: 1 }));
  const halves = [
    [cluster.start(3, HTTP), 0, 8191],
    [cluster.start(3, options), 8192, 16_383],
  ] as const;
  for (const [group, first, last] of halves) {
    cluster.must(group.node(0), 'CLUSTER', 'ADDSLOTSRANGE', first, last);
  }
  for (const [group] of halves) cluster.link(group);
  cluster.settle();
  const [[first]] = halves;
  return { cluster, web: new Web(first, first.node(1)) };
}

const groupOf = (web: Web, id: string): GroupView | undefined =>
  web.cluster.groups.find((group) => group.id === id);

t.test('any node shows all groups, and is as healthy as the worst', async (t) => {
  const { cluster, web } = twoGroups(HTTP);
  const [own, other] = [cluster.id(0), cluster.id(1)];
  const second = cluster.groups[1] as SimCluster;
  t.has(web.cluster, { level: 'ok', failuresTolerated: 1 });
  t.has(groupOf(web, own), { isOwn: true, slots: [[0, 8191]] });
  t.has(groupOf(web, other), { isOwn: false, slots: [[8192, 16_383]], workingVoters: 3 });
  t.ok(groupOf(web, other)?.nodes.every(({ details }) => details?.httpPort === 8080));
  t.has(web.metrics, { balsa_groups: 2, balsa_slots_served: 8192, balsa_slots_assigned: 16_384 });
  second.node(0).crash('kill');
  cluster.pass(4000);
  t.has(web.cluster, { level: 'warning', isAvailable: true, failuresTolerated: 0 });
  t.match(web.cluster.problems, [{ text: /^Group \w{8}: Node .* is down/ }]);
  second.node(1).crash('kill');
  cluster.pass(4000);
  t.has(web.cluster, { level: 'critical', isAvailable: false, failuresTolerated: null });
  t.has(groupOf(web, other), { hasAnswered: false, slots: [[8192, 16_383]] });
  t.has(groupOf(web, own), { failuresTolerated: 1 });
});

t.test('series add up the groups, and count commands and keys once', async (t) => {
  const { cluster, web } = twoGroups([...HTTP, '--raft.follower-proxy', 'yes']);
  const [own, other] = [cluster.id(0), cluster.id(1)];
  const second = cluster.groups[1] as SimCluster;
  const stats = (query = ''): ClusterStatsView => web.api(`cluster/stats?${query}`);
  cluster.must(cluster.leader(0), 'SET', 'b', 'v');
  const proxied = cluster.client(second.node(1));
  cluster.pass(2000);
  const from = (stats().points.at(-1)?.time ?? 0) + 1;
  for (let i = 0; i < 1000; i++) new Pending(proxied, 'SET', `{a}${i % 5}`, 'v');
  cluster.pass(3000);
  const { points, groups, databases, missing } = stats(`from=${from}`);
  const keys = groups.map(({ id, points }) => [id, points.at(-1)?.keys]);
  t.same(Object.fromEntries(keys), { [own]: 1, [other]: 5 });
  t.equal(points.at(-1)?.keys, 6);
  t.same(
    databases.map(({ id, points }) => [id, points.at(-1)?.keys]),
    [[0, 6]],
  );
  t.same(missing, []);
  const commands = points.reduce((sum, point) => sum + point.commandsPerSecond, 0);
  t.ok(commands > 900 && commands < 1200, `${commands} commands`);
  t.equal(stats(`group=${other}`).points.at(-1)?.keys, 5);
  t.same(stats('db=1').databases, []);
  const time = points.at(-2)?.time;
  t.same(stats(`from=${time}&to=${time}`).points, points.slice(-2, -1));
  t.match(web.get('/api/v1/cluster/stats?group=none'), /^404 .*Group none is not in this cluster/);
  for (const node of second.nodes) node.crash('kill');
  t.match(stats(), { groups: [{ id: own }], missing: [{ id: other, error: /no leader/ }] });
});

t.test('a group without http-port is shown as its leader sees it, with its moves', async (t) => {
  const { cluster, web } = twoGroups([]);
  const [own, other] = [cluster.id(0), cluster.id(1)];
  t.has(web.cluster, { level: 'ok', failuresTolerated: 1 });
  const target = cluster.client(cluster.leader(0));
  const delay = (yes: string): unknown =>
    cluster.groups[0]?.ask(target, ['CONFIG', 'SET', 'raft.log-disable-apply', yes]);
  delay('yes');
  const move = new Pending(
    cluster.client(cluster.leader(1)),
    'RAFT.SLOTS',
    'MOVE',
    own,
    '9000-9009',
  );
  cluster.pass(1000);
  const running = { source: other, target: own, slots: [[9000, 9009]], isRunning: true };
  t.has(groupOf(web, other)?.moves, [running]);
  delay('no');
  cluster.settle();
  t.equal(move.reply, 'OK');
  t.equal(cluster.move(0, 1, '0-99'), 'OK');
  cluster.settle();
  t.same(groupOf(web, own)?.slots, [
    [100, 8191],
    [9000, 9009],
  ]);
  t.same(groupOf(web, own)?.moves, []);
  t.match(web.events.slice(0, 2), [
    { text: `Moved slots 0-99 to group ${other.slice(0, 8)}: 0 keys` },
    { text: `RAFT.SLOTS MOVE ${other} 0-99`, author: /^default at / },
  ]);
  const atLeader = new Web(cluster.groups[0] as SimCluster, cluster.leader(0));
  t.equal(atLeader.metrics['balsa_slots_moved_total'], 100);
});

t.test('a group that knows of no slots is not ready', async (t) => {
  const cluster = new ShardedCluster(new Simulation({ seed: 1 }));
  const group = cluster.start(1, [...HTTP, '--raft.slot-config', '']);
  group.form();
  cluster.pass(1000);
  const web = new Web(group, group.node(0));
  t.match(web.get('/readyz'), /^503 no slots/);
  t.match(web.cluster.problems, [{ text: /^16384 slots belong to no known group/ }]);
});

t.test('the keys of all groups are browsed and edited through one node', async (t) => {
  const { cluster, web } = twoGroups([]);
  web.run(Array.from({ length: 250 }, (_, i) => `SET k${i} v`).join('\n'));
  const first = web.call<KeyPage>('keys/scan', {});
  t.equal(first.total, 250);
  t.equal(cluster.move(1, 0, '9000-12000'), 'OK');
  const pages = [first, ...web.pages<KeyPage>('keys/scan', { cursor: first.cursor })];
  t.equal(pages.flatMap(({ items }) => items).length, 250);
  const list = { db: 1, key: 'a', type: 'list', name: 0 };
  web.call('keys/create', { ...list, value: 'v', ttl: 100 });
  web.call('keys/update', { ...list, old: 'v', value: 'w' });
  t.equal(web.run('SELECT 1\nLINDEX a 0'), 'OK\n"w"');
  const clients = `/api/v1/clients?group=${cluster.id(1)}`;
  t.match(web.get(clients), /^409 .*no http-port/);
  for (const node of cluster.groups[1]?.nodes ?? []) node.crash('kill');
  t.match(web.post('keys/read', { key: 'a' }), /^503 /);
  const asked = cluster.simulation.now;
  t.match(web.post('keys/scan'), /^200 /);
  t.ok(cluster.simulation.now - asked < 2000, 'a page does not wait for the lost group');
  t.match(web.get(clients), /^503 /);
});

t.test('prefixes, searches and consumer groups cover all groups', async (t) => {
  const { web } = twoGroups([]);
  web.run('FT.CREATE jobs PREFIX 1 job: SCHEMA n NUMERIC');
  web.run(Array.from({ length: 30 }, (_, i) => `HSET job:${i} n ${i}`).join('\n'));
  const prefixes = web.pages<PrefixPage>('keys/prefixes', {}).flatMap((page) => page.prefixes);
  t.same(prefixes, [{ prefix: 'job:', keys: 30, only: null }]);
  const pages = web.pages<MatchPage>('indexes/search', {
    index: 'jobs',
    query: '*',
    options: 'SORTBY n',
  });
  t.same(
    pages.flatMap(({ items }) => items.map(({ key }) => key)),
    Array.from({ length: 30 }, (_, i) => `job:${i}`),
  );
  t.has(web.call('indexes/read', { index: 'jobs' }), { documents: 30 });
  web.run('XADD a 1 f v\nXGROUP CREATE a g 0\nXREADGROUP GROUP g c STREAMS a >');
  t.has(web.call('keys/pending', { key: 'a', name: 'g' }), {
    items: [{ id: '1-0', consumer: 'c' }],
  });
});

t.test('lists and actions of another group are relayed', async (t) => {
  const { cluster, web } = twoGroups(HTTP);
  const group = cluster.id(1);
  const target = (cluster.groups[1] as SimCluster).node(2);
  const node = idOf(target);
  t.has(web.api(`node?group=${group}&node=${node}`), { server: { address: nameOf(target) } });
  for (const name of ['slowlog', 'clients', 'config', 'commands', 'stats', 'events']) {
    t.match(web.get(`/api/v1/${name}?group=${group}`), /^200 /);
  }
  web.run('ACL SETUSER viewer on >v +info');
  t.match(web.with(basic('viewer', 'v')).post('snapshot', { group, node }), /^403 /);
  t.match(web.post('snapshot', { group }), /^400 /);
  t.match(web.post('snapshot', { group: 'none', node }), /^404 /);
  t.match(web.post('snapshot', { group, node: 0 }), /^503 /);
  t.same(web.call('snapshot', { group, node }), { state: 'started' });
  t.same(web.call('transfer-leader', { group, to: node }), { leaderId: node });
  t.equal(cluster.leader(1), target);
});
