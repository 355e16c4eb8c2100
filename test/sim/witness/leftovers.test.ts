import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { runAdmin } from '../../../src/admin/cli.ts';
import { loseVolume } from '../bootstrap/peers-cluster.ts';
import { sharded } from '../groups/sharded-cluster.ts';
import { toolsOn } from '../swarm/admin.ts';
import { hostedBy, untilWitnessed } from './sharded-witnesses.ts';
import { memberOf, nameOf } from './witness-cluster.ts';

const archivesOf = ({ machine }) =>
  machine.world.files.list('redisraft.db.witnesses').filter((name) => /\.db\.\d+\.bak$/.test(name));

async function admin(s, { machine }, args) {
  const lines = [];
  let status = null;
  runAdmin(args, toolsOn(machine, lines)).then((result) => {
    status = result;
  });
  for (let left = 2000; status === null && left > 0; left--) {
    s.pass(5);
    await setImmediate();
  }
  if (status !== 0) throw new Error(lines.join('\n'));
}

t.test('a cluster at the addresses of a lost group has no say over its witness', async (t) => {
  const s = sharded(1, [2, 1]);
  untilWitnessed(s, [0]);
  const [lost, host] = [s.id(0), s.leader(1)];
  const stranger = s.groups[0].node(0);
  for (const node of s.groups[0].nodes) loseVolume(node);
  stranger.restart();
  s.pass(100);
  s.must(stranger, 'RAFT.CLUSTER', 'INIT');
  s.pass(1000);
  const before = memberOf(stranger).raft.configurationIndex;
  s.pass(45_000);
  t.same(hostedBy(host), [lost]);
  t.equal(memberOf(stranger).raft.configurationIndex, before);
});

t.test('the witnesses of a group that is restored, and then given up, stop', async (t) => {
  const s = sharded(2, [2, 1]);
  untilWitnessed(s, [0]);
  const [lost, host] = [s.id(0), s.leader(1)];
  const [first, second] = s.groups[0].nodes;
  const from = nameOf(s.leader(0));
  loseVolume(first === s.leader(0) ? second : first);
  const [empty, leader] = first.machine.running ? [second, first] : [first, second];
  empty.machine.restart();
  await admin(s, empty, ['backup', '--all', '--from', from, 'backup']);
  loseVolume(leader);
  const file = `backup/group-1.bak`;
  await admin(s, empty, ['restore', '--dir', '.', '--addr', nameOf(empty), file]);
  empty.machine.crash({ kind: 'kill' });
  empty.restart();
  leader.restart();
  s.pass(2000);
  s.must(empty, 'CLUSTER', 'MEET', host.address.host, host.address.port);
  s.must(leader, 'RAFT.CLUSTER', 'JOIN', nameOf(empty));
  s.pass(25_000);
  t.same(hostedBy(host), [memberOf(empty).clusterId]);
  t.equal(archivesOf(host).length, 1);
  for (const node of s.groups[0].nodes) loseVolume(node);
  s.must(host, 'RAFT.SLOTS', 'SEIZE', lost, 'ACCEPT-DATA-LOSS');
  s.pass(15_000);
  t.same(hostedBy(host), []);
  t.equal(archivesOf(host).length, 2);
});
