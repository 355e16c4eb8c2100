import t from 'tap';
import { empty, fill, isFull } from '../disks/disk-fixture.ts';
import { pass } from '../scene.ts';
import { clusterStatus } from './cluster-status.ts';
import { idOf, nameOf, type WebScene, webScene } from './support.ts';

const status = ({ cluster, leader }: WebScene, asJson = false) =>
  clusterStatus([cluster], leader, asJson);

t.test('cluster status lists what the console shows of each node', async (t) => {
  const scene = webScene();
  const { cluster, direct, leader, third, atLeader } = scene;
  for (const words of ['SET a 1', 'SELECT 3', 'MSET b 2 c 3'])
    cluster.ask(direct, words.split(' '));
  pass(cluster, 200);
  const { code, text } = await status(scene);
  t.equal(code, 0);
  t.match(text, /: 16384 slots \(0-16383\), 3 keys, 1 more node may fail\n/);
  const row = `leader +${nameOf(leader)} +node ${idOf(leader)}, [\\d.]+, [\\d.]+ \\w+, lag 0, ready\n`;
  t.match(text, new RegExp(row));
  t.match(text, '\n  db0: 1 key, db3: 2 keys\n');
  const [group] = JSON.parse((await status(scene, true)).text).groups;
  const facts = (nodes) =>
    nodes.map(({ id, role, details }) => [id, role, details.usedMemory, details.version]).sort();
  t.same(facts(group.members), facts(atLeader.cluster.groups[0]?.nodes));
  third.crash('kill');
  pass(cluster, 500);
  t.match(await status(scene), { code: 1, text: /0 more nodes may fail.*\n {2}down /s });
});

t.test('a full disk fails cluster status, and the readiness of a follower', async (t) => {
  const scene = webScene();
  const { cluster, direct, follower, atFollower } = scene;
  fill(follower);
  cluster.ask(direct, ['SET', 'a', 'x'.repeat(300_000)]);
  cluster.until('a full disk', () => isFull(follower));
  t.equal(atFollower.get('/readyz'), '503 the disk is full');
  t.equal(atFollower.get('/livez'), '200 ok', 'a restart frees no space');
  const { code, text } = await status(scene);
  t.equal(code, 1);
  t.match(text, new RegExp(`PROBLEM: group \\w+: Node ${nameOf(follower)} has a full disk`));
  t.match(text, '0 more nodes may fail');
  empty(follower);
  pass(cluster, 1000);
  t.equal(atFollower.get('/readyz'), '200 ok');
  t.has(await status(scene), { code: 0 });
});

t.test('a risky setting is a warning', async (t) => {
  const { code, text } = await status(webScene(['--raft.log-fsync', 'no']));
  t.equal(code, 0);
  t.match(text, /^warning: .* runs with raft.log-fsync no/m);
});
