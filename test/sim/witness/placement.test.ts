import t from 'tap';
import { loseVolume } from '../bootstrap/peers-cluster.ts';
import { type ShardedCluster, sharded } from '../groups/sharded-cluster.ts';
import type { SimNode } from '../sim-cluster.ts';
import { hostedBy, hostOf, untilWitnessed } from './sharded-witnesses.ts';
import { memberOf, nameOf } from './witness-cluster.ts';

/** A key of each of three groups. */
const KEYS = ['b', 'c', 'foo'];

function six(seed: number): ShardedCluster {
  const s = sharded(seed, [2, 2, 2]);
  untilWitnessed(s, [0, 1, 2]);
  return s;
}

function statusOf(s: ShardedCluster, node: SimNode): string | undefined {
  return /raft_witness_status:(\w+)/.exec(String(s.call(node, 'INFO', 'raft')))?.[1];
}

t.test(
  'three pairs get a witness each, and survive the loss of all followers or of any server',
  async (t) => {
    const s = six(1);
    const followers = s.nodes.filter(({ leads }) => !leads);
    for (const node of followers) node.crash('power');
    s.pass(3000);
    for (const [i, key] of KEYS.entries()) t.equal(s.call(s.leader(i), 'SET', key, 0), 'OK');
    for (const node of followers) node.restart();
    untilWitnessed(s, [0, 1, 2]);
    t.equal(
      String(s.call(s.leader(0), 'CLUSTER', 'NODES'))
        .trim()
        .split('\n').length,
      6,
    );
    for (const [round, victim] of s.nodes.entries()) {
      victim.crash('power');
      for (const [i, key] of KEYS.entries()) t.equal(s.call(s.leader(i), 'INCR', key), round + 1);
      victim.restart();
      untilWitnessed(s, [0, 1, 2]);
    }
  },
);

t.test('witnesses are spread over the leaders that there are', async (t) => {
  const s = sharded(2, [2, 2, 2, 2, 1]);
  untilWitnessed(s, [0, 1, 2, 3]);
  // A group cannot host its own, so the last to choose may find only leaders that have one.
  t.ok(s.nodes.filter((node) => node.leads && hostedBy(node).length > 0).length >= 3);
  t.equal(statusOf(s, s.leader(4)), 'none');
});

t.test('the witness goes with a third data member, and when one is left', async (t) => {
  const s = sharded(3, [2, 1]);
  untilWitnessed(s, [0]);
  const host = s.leader(1);
  const third = s.start(1).node(0);
  s.pass(100);
  s.must(third, 'RAFT.CLUSTER', 'JOIN', nameOf(s.leader(0)));
  s.pass(2000);
  t.same([hostedBy(host), statusOf(s, s.leader(0))], [[], 'none']);
  s.must(s.leader(0), 'RAFT.NODE', 'REMOVE', memberOf(third).self);
  untilWitnessed(s, [0]);
  s.must(s.leader(0), 'RAFT.NODE', 'REMOVE', memberOf(s.leader(0)).self);
  s.pass(3000);
  t.same(hostedBy(host), []);
  t.equal(memberOf(s.leader(0)).raft.configuration.members.length, 1);
});

t.test('the witness moves when its host is removed, or stays down', async (t) => {
  const s = six(4);
  const removed = hostOf(s, 0);
  const group = s.groups.findIndex(({ nodes }) => nodes.includes(removed));
  s.must(s.leader(group), 'RAFT.NODE', 'REMOVE', memberOf(removed).self);
  s.pass(3000);
  untilWitnessed(s, [0], 2000);
  t.not(hostOf(s, 0), removed);

  const other = six(5);
  const dead = hostOf(other, 0);
  dead.crash('kill');
  other.pass(20_000);
  t.equal(statusOf(other, other.leader(0)), 'unreachable');
  untilWitnessed(other, [0], 15_000);
  t.not(hostOf(other, 0), dead);
  dead.restart();
  other.pass(2000);
  t.same(hostedBy(dead), [], 'the old one deletes itself');
});

t.test('a host that has lost its disk hosts the witness again', async (t) => {
  const s = six(6);
  const host = hostOf(s, 0);
  const group = s.groups.findIndex(({ nodes }) => nodes.includes(host));
  loseVolume(host);
  host.restart();
  s.pass(2000);
  s.must(host, 'RAFT.CLUSTER', 'JOIN', nameOf(s.leader(group)));
  untilWitnessed(s, [0, 1, 2], 5000);
  t.equal(hostOf(s, 0), host);
});

t.test('a witness that is removed before it has heard from its group finds that out', async (t) => {
  const s = sharded(9, [3, 1]);
  const [leader, host] = [s.leader(0), s.leader(1)];
  const client = s.client(host);
  client.send(['RAFT.NODE', 'HOST', s.id(0), nameOf(leader)], () => client.close());
  s.groups[0].until(
    'it has joined',
    () => host.server?.services.witnesses.nodeOf(s.id(0)) !== undefined,
  );
  host.crash('kill');
  s.pass(15_000);
  host.restart();
  s.pass(1000);
  t.same(hostedBy(host), [s.id(0)]);
  s.pass(11_000);
  t.same(hostedBy(host), []);
});

t.test('a server that cannot host is passed over', async (t) => {
  const s = sharded(7, [2]);
  t.equal(statusOf(s, s.leader(0)), 'missing');
  const noSlots = ['--raft.slot-config', ''];
  s.start(1, [...noSlots, '--raft.log-filename', '']);
  s.start(1, noSlots);
  s.pass(100);
  for (const i of [1, 2]) {
    s.must(s.groups[i].node(0), 'RAFT.CLUSTER', 'INIT');
    s.must(s.leader(0), 'CLUSTER', 'MEET', s.groups[i].node(0).address.host, 6379);
    s.pass(2000);
  }
  untilWitnessed(s, [0], 3000);
  t.equal(hostOf(s, 0), s.groups[2].node(0));
});

t.test('the witness of a group that is given up stops, and keeps its files', async (t) => {
  const s = sharded(8, [2, 1]);
  untilWitnessed(s, [0]);
  const [lost, host] = [s.id(0), s.leader(1)];
  for (const node of s.groups[0].nodes) loseVolume(node);
  s.pass(15_000);
  t.same(hostedBy(host), [lost]);
  s.must(host, 'RAFT.SLOTS', 'SEIZE', lost, 'ACCEPT-DATA-LOSS');
  s.pass(11_000);
  t.same(hostedBy(host), []);
  t.match(host.machine.world.files.list('redisraft.db.witnesses').join(), /\.db\.\d+\.bak/);
});

t.test("another cluster's server at a host's address gets no witness", async (t) => {
  const s = sharded(10, [2, 2]);
  untilWitnessed(s, [0, 1]);
  const stranger = hostOf(s, 0);
  loseVolume(stranger);
  stranger.restart();
  s.pass(100);
  s.must(stranger, 'RAFT.CLUSTER', 'INIT');
  for (let second = 0; second < 45; second++) {
    s.pass(1000);
    if (hostedBy(stranger).length > 0) break;
  }
  t.same(hostedBy(stranger), []);
  untilWitnessed(s, [0]);
});

t.test('a witness moves to a third zone, and the group has three votes throughout', async (t) => {
  const s = sharded(11, [2, 2]);
  untilWitnessed(s, [0, 1]);
  for (const [i, node] of s.nodes.entries())
    s.must(node, 'CONFIG', 'SET', 'availability-zone', 'abac'[i]);
  const { raft } = memberOf(s.leader(0));
  let fewest = 3;
  s.groups[0].until(
    'it has moved',
    () => {
      fewest = Math.min(fewest, raft.configuration.members.filter(({ voting }) => voting).length);
      return hostOf(s, 0) === s.nodes[3];
    },
    25_000,
  );
  t.equal(fewest, 3);
});
