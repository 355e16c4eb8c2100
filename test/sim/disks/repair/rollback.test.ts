/** Volumes that go back in time (raft/SPEC.md, D7 to D9). */
import t from 'tap';
import { groupView } from '../../../../src/status/health.ts';
import { nodeProblems } from '../../../../src/status/node-problems.ts';
import { handOver } from '../../scene.ts';
import { SimCluster } from '../../sim-cluster.ts';
import { leaderOf } from '../disk-fixture.ts';
import { copyVolume, filesOf, logFilesOf } from './harm.ts';
import { Scene } from './scene.ts';

const addressOf = ({ address }) => `${address.host}:${address.port}`;
const lastOf = ({ server }) => server.node.member.raft.last;

function isAlarmed({ server }) {
  return nodeProblems(server.status.read()).some(
    ({ code, level }) => code === 'history-forked' && level === 'critical',
  );
}

/** Only the first two nodes get 300 elements. Then the first is stopped, and its volume can go back. */
function withoutThird(seed, leader = 0, options = []) {
  const s = new Scene(seed, 3, options);
  const [one, two, three] = s.nodes;
  if (leader > 0) handOver(s.cluster, s.nodes[leader]);
  s.pass(500);
  const putBack = copyVolume(one.machine.disk);
  three.crash('kill');
  s.push(300);
  s.pass(300);
  one.crash('kill');
  return { s, one, two, three, putBack };
}

for (const fsync of ['yes', 'no']) {
  for (const [victim, role] of ['leader', 'follower'].entries()) {
    t.test(`a ${role} of a healthy group is repaired, with raft.log-fsync ${fsync}`, async (t) => {
      const s = new Scene(1, 3, ['--raft.log-fsync', fsync]);
      const node = s.nodes[victim];
      const putBack = copyVolume(node.machine.disk);
      for (const isCompacted of [false, true]) {
        s.push(20);
        s.compact(isCompacted ? s.nodes : []);
        node.crash('kill');
        putBack();
        node.restart();
        t.same(s.heal(), []);
      }
      t.same(s.nodes.map(isAlarmed), [false, false, false]);
    });
  }
}

t.test('entries that a rollback brings back are not applied', async (t) => {
  const s = new Scene(2, 3);
  const [one, ...others] = s.nodes;
  for (const { machine } of others) s.simulation.network.cut(one.machine.name, machine.name);
  s.cluster.client([one.address]).send(['RPUSH', 'l', 'never'], () => {});
  s.pass(100);
  const putBack = copyVolume(one.machine.disk);
  s.pass(4000);
  s.simulation.network.healAll();
  s.push(5);
  s.heal();
  one.crash('kill');
  putBack();
  one.restart();
  t.same(s.heal(), []);
  t.notMatch(s.log, /diverged/);
});

t.test('what a peer has told once holds back an election, also after restarts', async (t) => {
  const { s, one, two, three, putBack } = withoutThird(3);
  two.crash('kill');
  putBack();
  for (const node of [two, three]) node.restart();
  s.pass(400);
  for (const node of [two, three]) node.crash('power');
  for (const node of [one, three]) node.restart();
  s.pass(15_000);
  t.equal(s.cluster.leader()?.machine.name, undefined);
  t.match(s.log, /is committed, but this node's log ends/);
  two.restart();
  t.same(s.heal(), []);
});

t.test('a node without its mark and last two segments waits for the others', async (t) => {
  const { s, one, two, three } = withoutThird(4);
  one.restart();
  leaderOf(s.cluster);
  for (let i = 0; i < 2; i++) {
    one.machine.call(() => one.server.node.member.store.log.retire());
    s.push(70);
  }
  s.pass(300);
  const last = lastOf(one);
  for (const node of [one, two]) node.crash('kill');
  const { disk } = one.machine;
  const marks = filesOf(disk).filter((path) => path.endsWith('.mark'));
  for (const path of [...marks, ...logFilesOf(disk).slice(-2)]) disk.remove(path);
  for (const node of [one, three]) node.restart();
  s.pass(8000);
  t.ok(lastOf(one) < last);
  two.restart();
  t.same(s.heal(), []);
});

// If the third node led at first, both histories go on with the same term.
for (const leader of [0, 1, 2]) {
  for (const absence of ['stopped', 'paused']) {
    t.test(`the only node that knows was ${absence}; node ${leader + 1} led`, async (t) => {
      const { s, one, two, three, putBack } = withoutThird(5, leader);
      const last = lastOf(two);
      if (absence === 'paused') two.machine.pause(15_000);
      else two.crash('kill');
      putBack();
      for (const node of [one, three]) node.restart();
      s.pass(5000);
      const client = s.cluster.client([one.address, three.address]);
      if (leader > 0) {
        for (let i = 0; i < 320; i++) s.cluster.ask(client, ['INCR', 'n']);
        s.compact([one, three]);
      }
      if (absence === 'stopped') two.restart();
      s.pass(15_000);
      t.same(s.nodes.map(isAlarmed), [true, true, true]);
      const [first, ...others] = s.nodes.map(({ server }) => server.status.read());
      const { problems } = groupView({ reports: [first, ...others], hasAskedAll: true });
      t.equal(problems[0].code, 'history-forked', 'the network is not blamed');
      for (const node of s.nodes) node.crash('power');
      for (const node of s.nodes) node.restart();
      s.pass(5000);
      t.same(s.nodes.map(isAlarmed), [true, true, true], 'also after a restart');
      t.equal(lastOf(two), last, 'it keeps its entries');
      t.equal(s.ask(leaderOf(s.cluster), `RAFT.NODE REMOVE ${two.server.node.member.self}`), 'OK');
      s.pass(1000);
      t.same([one, three].map(isAlarmed), [false, false]);
      t.match(logFilesOf(two.machine.disk).join(), /bak/);
    });
  }
}

for (const [leader, count] of [
  [0, 3],
  [1, 1],
]) {
  t.test(`both nodes die right after ${count} writes; node ${leader + 1} led`, async (t) => {
    const s = new Scene(9, 3);
    const [one, two, three] = s.nodes;
    if (leader > 0) handOver(s.cluster, two);
    s.pass(500);
    const putBack = copyVolume(one.machine.disk);
    three.crash('kill');
    s.push(count);
    for (const node of [one, two]) node.crash('kill');
    putBack();
    for (const node of [one, three]) node.restart();
    s.pass(5000);
    two.restart();
    s.pass(1000);
    t.same(s.nodes.map(isAlarmed), [true, true, true]);
  });
}

t.test('a witness that alone has the lost writes keeps them', async (t) => {
  const { s, one, two, three, putBack } = withoutThird(8, 0, (i) =>
    i === 1 ? ['--raft.witness', 'yes'] : [],
  );
  const last = lastOf(two);
  two.crash('kill');
  putBack();
  for (const node of [one, three]) node.restart();
  s.pass(5000);
  two.restart();
  s.pass(5000);
  t.same([isAlarmed(one), isAlarmed(three), lastOf(two)], [true, true, last]);
});

for (const hasWritten of [false, true]) {
  t.test(`a copy from before the group grew, which has taken a write: ${hasWritten}`, async (t) => {
    const s = new Scene(6, 1);
    const [one] = s.nodes;
    s.push(3);
    s.compact();
    const putBack = copyVolume(one.machine.disk);
    const others = new SimCluster(s.simulation, 2, [], 1).nodes;
    s.nodes.push(...others);
    for (const node of others) s.ask(node, `RAFT.CLUSTER JOIN ${addressOf(one)}`);
    s.pass(2000);
    s.push(10);
    one.crash('kill');
    putBack();
    s.pass(3000);
    const { network } = s.simulation;
    for (const { machine } of others) network.cut(machine.name, one.machine.name);
    one.restart();
    s.pass(500);
    if (hasWritten) s.ask(one, 'SET k v');
    network.healAll();
    s.pass(3000);
    t.same(s.heal(hasWritten ? others : s.nodes), []);
    t.same(s.nodes.map(isAlarmed), Array(3).fill(hasWritten));
  });
}

for (const fsync of ['yes', 'no']) {
  t.test(`power cuts raise no alarm, with raft.log-fsync ${fsync}`, async (t) => {
    const s = new Scene(7, 3, ['--raft.log-fsync', fsync]);
    for (const late of s.nodes) {
      for (const { machine } of s.nodes) machine.disk.settle();
      s.push(20);
      s.pass(200);
      for (const node of s.nodes) node.crash(node === late ? 'kill' : 'power');
      for (const node of s.nodes) if (node !== late) node.restart();
      s.push(1);
      late.restart();
      t.equal(new Set(s.cluster.converge()).size, 1);
    }
    t.notMatch(s.log, /different entries/);
  });
}
