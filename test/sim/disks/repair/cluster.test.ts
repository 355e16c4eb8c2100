/** A group heals while one copy of each entry is left, and stops if none is. */
import t from 'tap';
import { BATCH_MAGIC } from '../../../../raftlog/layout.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { leaderOf } from '../disk-fixture.ts';
import { BATCHES } from '../stored-snapshot.ts';
import { harmAny, harmEntry, logFilesOf } from './harm.ts';
import { item, Scene } from './scene.ts';

const SEEDS = 6 * Number(process.env['ROUNDS'] ?? 1);

for (const kind of ['cut', 'zero-tail', 'lose', 'flip'] as const) {
  for (const crash of ['kill', 'power'] as const) {
    t.test(`${kind} after ${crash}: the node elects nobody who lacks its entries`, async (t) => {
      const scene = new Scene(1, 3);
      const [a, b, c] = scene.nodes;
      scene.pass(100);
      c.crash('kill');
      scene.push(60);
      if (crash === 'power') scene.pass(1200);
      for (const node of [a, b]) node.crash(crash);
      harmEntry(b.machine.disk, item(30), kind);
      for (const node of [b, c]) node.restart();
      scene.pass(10_000);
      t.equal(scene.cluster.leader(), undefined);
      t.equal(scene.info(b, 'raft_storage_status'), 'stalled');
      t.match(scene.log, /node2 .* Repair stalled: the log ends at entry \d+/);
      a.restart();
      t.same(scene.heal(), []);
      t.equal(scene.info(b, 'raft_storage_repairs'), '1');
    });
  }
}

t.test('a torn write is no damage', async (t) => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const scene = new Scene(seed, 3);
    scene.push(5);
    const client = scene.cluster.client();
    for (let i = 0; i < 50; i++) client.send(['SET', 'k', 'v'.repeat(2000)], () => {});
    scene.nodes[0].machine.disk.crashInOperation(1 + (seed % 3));
    scene.cluster.until('it is down', () => !scene.nodes[0].machine.running);
    for (const node of scene.nodes) node.crash('power');
    client.close();
    for (const node of scene.nodes.slice(0, 2)) node.restart();
    t.same(scene.heal(scene.nodes.slice(0, 2)), []);
    t.notMatch(scene.log, /Storage damage/);
  }
});

t.test('different entries are damaged on all three', async (t) => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new Prng(seed, 1);
    const scene = new Scene(seed, 3, ['--raft.max-feature-level', String(2 + (seed % 2))]);
    scene.push(3);
    scene.compact(scene.nodes.filter(() => random.chance(0.4)));
    for (let term = 0; term < 3; term++) {
      scene.push(8);
      const leader = leaderOf(scene.cluster);
      leader.crash('kill');
      leader.restart();
    }
    scene.heal();
    const isRunning = seed % 3 === 0;
    const crash = random.chance(0.5) ? 'kill' : 'power';
    if (!isRunning) for (const node of scene.nodes) node.crash(crash);
    for (let n = 4; n <= scene.length; n++) {
      const spared = scene.nodes[n % 3];
      // In the payload or the record's header.
      for (const { machine } of scene.nodes.filter((node) => node !== spared))
        if (random.chance(0.6)) harmEntry(machine.disk, item(n), 'flip', random.below(64));
    }
    for (const { disk } of scene.nodes.map(({ machine }) => machine)) {
      const path = logFilesOf(disk).at(-1);
      const header = disk.contents(path).indexOf(BATCH_MAGIC, random.below(2000));
      disk.damage(path, header + random.below(64), 1);
    }
    if (isRunning) scene.pass(12_000);
    else for (const node of scene.nodes) node.restart();
    t.same(scene.heal(), [], `seed ${seed}`);
    for (const node of scene.nodes) t.equal(scene.info(node, 'raft_storage_repairs'), '1');
  }
});

t.test('the same entry is damaged on all three: nobody serves, also after a restart', async (t) => {
  const scene = new Scene(2, 3);
  scene.push(20);
  scene.heal();
  for (const { machine } of scene.nodes) harmEntry(machine.disk, item(10), 'flip');
  for (let start = 0; start < 2; start++) {
    for (const node of scene.nodes) node.crash('kill');
    for (const node of scene.nodes) node.restart();
    scene.pass(8000);
    for (const node of scene.nodes) {
      t.equal(scene.info(node, 'raft_storage_status'), 'stalled');
      t.match(scene.ask(node, 'LLEN l'), /^(LOADING|CLUSTERDOWN)/);
    }
  }
});

t.test('one node has the only snapshot, and another the only copy of later entries', async (t) => {
  const scene = new Scene(3, 3);
  const [a, b, c] = scene.nodes;
  scene.push(10);
  scene.compact();
  c.crash('kill');
  scene.push(10);
  for (const node of [a, b]) node.crash('kill');
  b.machine.disk.remove(BATCHES);
  for (const node of [b, c]) node.restart();
  t.same(scene.heal([b, c]), []);
});

for (const what of ['log', 'snapshot']) {
  t.test(`a leader finds its ${what} damaged as it sends it to its only follower`, async (t) => {
    const options = ['--raft.scrub-rate', '0', '--raft.log-max-cache-size', '1'];
    const scene = new Scene(4, 3, options);
    const [a, b, c] = scene.nodes;
    scene.pass(100);
    c.crash('kill');
    scene.push(20);
    if (what === 'log') harmEntry(a.machine.disk, item(10), 'flip');
    else {
      scene.compact([a]);
      a.machine.disk.failReads(3, 'EIO', BATCHES);
    }
    b.crash('kill');
    scene.cluster.client([a.address]).send(['SET', 'not', 'committed'], () => {});
    c.restart();
    t.same(scene.heal([a, c]), []);
    t.same([a.machine.lives, scene.info(a, 'raft_storage_repairs')], [1, '1']);
  });
}

t.test('a node that has lost its log keeps its term and vote, and lets nobody in', async (t) => {
  const scene = new Scene(5, 3);
  const [a, b] = scene.nodes;
  a.crash('kill');
  scene.push(3);
  scene.ask(leaderOf(scene.cluster), 'ACL SETUSER default resetpass >secret');
  scene.pass(500);
  const { term, vote } = b.server.node.member.raft;
  for (const node of scene.nodes) node.crash('kill');
  harmEntry(b.machine.disk, item(2), 'cut');
  b.restart();
  scene.pass(1000);
  t.match(scene.ask(b, 'CONFIG GET dir'), /^(NOAUTH|LOADING)/);
  b.crash('power');
  harmEntry(b.machine.disk, item(1), 'lose');
  b.restart();
  scene.pass(100);
  const { raft } = b.server.node.member;
  t.same([raft.term, raft.vote, vote > 0], [term, vote, true]);
});

t.test('any damage to any file of a member or a witness, running or stopped', async (t) => {
  for (let seed = 1; seed <= SEEDS / 3; seed++) {
    const random = new Prng(seed, 2);
    const scene = new Scene(seed, 3, (i) => [
      ...['--raft.witness', i === 2 ? 'yes' : 'no', '--raft.log-max-file-size', '4000'],
    ]);
    for (let round = 0; round < 8; round++) {
      scene.push(20);
      const node = scene.nodes[random.below(3)];
      const isRunning = random.chance(0.5);
      if (!isRunning) node.crash('kill');
      const title = `seed ${seed}: ${harmAny(node.machine.disk, random)} on ${node.machine.name}`;
      if (isRunning) scene.pass(14_000);
      else node.restart();
      t.same(scene.heal(), [], title);
      node.crash('power');
      node.restart();
      t.same([scene.heal(), node.server.node.member.storage.last], [[], null], `${title}: gone`);
    }
  }
});

t.test('a node below its floor says so also when it answers a part of a frame', async (t) => {
  const scene = new Scene(6, 3);
  const [a, b] = scene.nodes;
  scene.push(10);
  scene.heal();
  b.crash('kill');
  harmEntry(b.machine.disk, item(1), 'lose');
  b.restart();
  scene.cluster.until('it follows', () => b.server?.node.member?.raft.leader > 0);
  const { member } = b.server.node;
  const sent = t.capture(member.peers, 'send', member.peers.send);
  b.machine.call(() => member.receivingFrom(a.server.node.member.self));
  t.same(scene.heal(), []);
  const early = sent.args().filter(([{ lastIndex }]) => lastIndex === 0);
  t.same(new Set(early.map(([{ mayForget }]) => mayForget)), new Set([true]));
});
