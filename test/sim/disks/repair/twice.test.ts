/** Damage to the files that a repair relies on. */
import t from 'tap';
import { MARK_NAME } from '../disk-fixture.ts';
import { BATCHES } from '../stored-snapshot.ts';
import { filesOf, harmEntry } from './harm.ts';
import { item, Scene } from './scene.ts';

/** All are down. Of the two nodes that had the entries, `b` has lost half. */
function cut(options: string[] = [], before = (_scene: Scene) => {}) {
  const scene = new Scene(1, 3, options);
  const [a, b, c] = scene.nodes;
  scene.pass(100);
  c.crash('kill');
  scene.push(20);
  before(scene);
  scene.pass(500);
  for (const node of [a, b]) node.crash('kill');
  const { disk } = b.machine;
  harmEntry(disk, item(10), 'cut');
  return { scene, a, b, c, disk };
}

for (const lost of ['.damaged.', '.mark']) {
  t.test(`the floor outlasts the loss of ${lost}`, async (t) => {
    const { scene, a, b, c, disk } = cut();
    b.restart();
    scene.pass(1000);
    b.crash('power');
    for (const path of filesOf(disk)) if (path.includes(lost)) disk.remove(path);
    for (const node of [b, c]) node.restart();
    scene.pass(5000);
    a.restart();
    t.same(scene.heal(), []);
  });
}

t.test('a cut log without its mark is no torn write', async (t) => {
  const { scene, b, disk } = cut();
  disk.cut(MARK_NAME, 0);
  b.restart();
  t.throws(() => scene.pass(100), /cannot tell what it has acknowledged/);
});

t.test('a mark that an older release may have outdated does not replace the log', async (t) => {
  const stop = (scene) => scene.ask(scene.nodes[1], 'SHUTDOWN');
  const { scene, b } = cut(['--raft.max-feature-level', '2'], stop);
  b.restart();
  t.throws(() => scene.pass(100), /cannot tell what it has acknowledged/);
});

t.test('clients must log in although the entry and the marker for that are lost', async (t) => {
  const lock = (scene) => scene.ask(scene.nodes[0], 'ACL SETUSER default resetpass >secret');
  const { scene, b, disk } = cut([], lock);
  disk.remove('users-must-log-in');
  b.restart();
  scene.pass(500);
  t.match(scene.ask(b, 'CONFIG SET timeout 1'), /^NOAUTH/);
});

t.test('a founder whose log has lost its peers does not take itself for alone', async (t) => {
  const scene = new Scene(1, 3);
  const [a] = scene.nodes;
  scene.push(5);
  for (const node of scene.nodes) node.crash('kill');
  harmEntry(a.machine.disk, scene.nodes[1].address.host, 'cut');
  a.restart();
  scene.pass(2000);
  t.has(a.server.node.member.raft, { last: 2, role: 'follower' });
  a.crash('kill');
  a.machine.disk.damage(BATCHES, 5, 1);
  for (const node of scene.nodes) node.restart();
  t.same(scene.heal(), []);
});

t.test('a stalled group puts together all before the entry that nobody has', async (t) => {
  const scene = new Scene(1, 3);
  scene.push(20);
  scene.heal();
  const { last } = scene.nodes[0].server.node.member.raft;
  for (const [i, node] of scene.nodes.entries()) {
    node.crash('kill');
    for (const n of [3 + i, 19]) harmEntry(node.machine.disk, item(n), 'flip');
    node.restart();
  }
  scene.pass(4000);
  for (const { server } of scene.nodes) t.equal(server.node.member.raft.last, last - 2);
});
