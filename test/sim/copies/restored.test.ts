import t from 'tap';
import { copyVolume as saveVolume } from '../disks/repair/harm.ts';
import { addressOf, sharded } from '../groups/sharded-cluster.ts';
import { PlainClient } from '../standalone/plain-client.ts';
import { admin, copyVolume, newNode, statusAt } from './cloning.ts';

const PROXY = ['--raft.follower-proxy', 'yes'];
const ONE_KEYSPACE = [...PROXY, '--raft.standalone-port', '6400'];

async function backUp(s, node) {
  const { machine } = newNode(s);
  await admin(s, ['backup', '--from', addressOf(node), 'backup'], machine);
  return machine;
}

async function restore(s, backup, host = null) {
  const node = newNode(s, PROXY);
  if (host !== null) node.machine.moveTo(host);
  copyVolume(backup, node.machine);
  await admin(s, ['restore', '--dir', '.', '--addr', addressOf(node), 'backup'], node.machine);
  node.boot();
  s.pass(1000);
  return node;
}

const meet = (s, from, { address }) => s.call(from, 'CLUSTER', 'MEET', address.host, address.port);

t.test("a restored cluster at its original's address takes none of its writes", async (t) => {
  const s = sharded(1, [1, 1], PROXY);
  const [a, b] = s.nodes;
  const backups = [await backUp(s, a), await backUp(s, b)];
  const { host } = b.address;
  b.crash('kill');
  b.machine.moveTo('10.1.0.1');
  const copies = [await restore(s, backups[0]), await restore(s, backups[1], host)];
  t.equal(meet(s, ...copies), 'OK');
  s.pass(2000);
  t.match(s.call(a, 'SET', '{a}k', 'original'), /^-CLUSTERDOWN/);
  t.match(await statusAt(s, copies[0]), /two claimants of its own address.*exit 1/s);
  t.match(await statusAt(s, a), /exit 1/);
  b.restart();
  s.pass(8000);
  t.equal(s.call(a, 'SET', '{a}k', 'original'), 'OK');
  t.same([s.call(b, 'GET', '{a}k'), s.call(copies[0], 'GET', '{a}k')], ['original', null]);
});

t.test('a restored group is not linked while its original runs', async (t) => {
  const s = sharded(2, [1, 1], PROXY);
  const [a, b] = s.nodes;
  const copy = await restore(s, await backUp(s, b));
  t.match(meet(s, a, copy), /runs twice/);
  t.match(meet(s, copy, a), /runs twice/);
  s.pass(1000);
  s.must(a, 'SET', '{a}k', 'original');
  t.same([s.call(b, 'GET', '{a}k'), s.call(copy, 'GET', '{a}k')], ['original', null]);
});

t.test('a restored group disconnects its subscribers when it is linked', async (t) => {
  const s = sharded(4, [1, 1], ONE_KEYSPACE);
  const [a, lost] = s.nodes;
  const backup = await backUp(s, lost);
  lost.crash('kill');
  const restored = await restore(s, backup);
  const subscriber = new PlainClient(s.simulation, restored, restored.address.port);
  subscriber.call('SUBSCRIBE', 'news');
  s.must(a, 'PUBLISH', 'news', 'early');
  s.pass(15_000);
  t.equal(meet(s, restored, a), 'OK');
  s.pass(2000);
  t.ok(subscriber.isClosed, 'since it has missed a message');
  const again = new PlainClient(s.simulation, restored, restored.address.port);
  again.call('SUBSCRIBE', 'news');
  s.must(a, 'PUBLISH', 'news', 'late');
  s.pass(2000);
  t.same([...subscriber.heard, ...again.heard], [['message', 'news', 'late']]);
});

t.test('a group that returns after a restored one has replaced it serves no keys', async (t) => {
  const s = sharded(3, [1, 1, 1], PROXY);
  const [a, other, lost] = s.nodes;
  const backup = await backUp(s, lost);
  let former = lost;
  // The same backup can replace its own successor.
  for (const round of ['first', 'second']) {
    former.crash('kill');
    const restored = await restore(s, backup);
    t.equal(meet(s, restored, a), 'OK');
    s.pass(1000);
    former.restart();
    s.pass(1000);
    t.match(s.call(former, 'GET', '{a}k'), /^-CLUSTERDOWN this group runs on other servers/);
    t.equal(s.call(other, 'SET', '{a}k', round), 'OK');
    t.equal(s.call(restored, 'GET', '{a}k'), round);
    t.match(await statusAt(s, a), /two claimants of group.*exit 1/s);
    former.crash('kill');
    former = restored;
  }
});

const keyspaceAt = ({ address }) => ({ address: { ...address, port: 6400 } });

function writeToBoth(s) {
  for (let i = 0; i < 50; i++)
    s.must(keyspaceAt(s.leader(0)), 'MSET', '{a}x', `${i}`, '{b}x', `${i}`);
  s.pass(6000);
}

function restart(s, node, meanwhile = () => {}) {
  node.crash('power');
  meanwhile();
  node.restart();
  s.pass(7000);
}

t.test('a group of one node that is rolled back is reported by another', async (t) => {
  const s = sharded(11, [1, 1], ONE_KEYSPACE);
  const [a, b] = s.nodes;
  s.must(keyspaceAt(a), 'MSET', '{a}x', 'old', '{b}x', 'old');
  s.pass(500);
  const putBack = saveVolume(b.machine.disk);
  writeToBoth(s);
  restart(s, b, putBack);
  const reported = /was rolled back.*restart this node.*exit 1/s;
  t.match(await statusAt(s, a), reported);
  t.same(s.call(keyspaceAt(a), 'MGET', '{a}x', '{b}x'), ['old', '49'], 'both serve on');
  writeToBoth(s);
  restart(s, b);
  t.match(await statusAt(s, b), reported, 'new entries do not hide the loss');
  restart(s, a);
  t.match(await statusAt(s, a), /no problems/);
});

t.test('a group whose volumes all go back is reported until it has its newer files', async (t) => {
  const s = sharded(13, [1, 3], ONE_KEYSPACE);
  const [a, ...members] = s.nodes;
  const save = () => members.map(({ machine }) => saveVolume(machine.disk));
  const restartWith = (volumes) => {
    for (const node of members) node.crash('power');
    for (const putBack of volumes) putBack();
    for (const node of members) node.restart();
    s.pass(9000);
  };
  s.pass(500);
  const older = save();
  writeToBoth(s);
  restartWith([]);
  t.match(await statusAt(s, a), /no problems/, 'a power cut is no rollback');
  const newer = save();
  restartWith(older);
  t.match(await statusAt(s, a), /was rolled back.*exit 1/s);
  restartWith(newer);
  t.match(await statusAt(s, a), /no problems/);
  t.same(s.call(keyspaceAt(a), 'MGET', '{a}x', '{b}x'), ['49', '49']);
});

for (const fsync of ['yes', 'no']) {
  t.test(`restarts and a restore are no rollback, with raft.log-fsync ${fsync}`, async (t) => {
    const s = sharded(12, [1, 1], ONE_KEYSPACE);
    const [a, b] = s.nodes;
    const backup = await backUp(s, b);
    for (const compacts of [false, true]) {
      s.must(b, 'CONFIG', 'SET', 'raft.log-fsync', fsync);
      writeToBoth(s);
      if (compacts) s.must(b, 'RAFT.DEBUG', 'COMPACT');
      restart(s, b);
      t.match(await statusAt(s, a), /no problems/);
    }
    const { host } = b.address;
    b.crash('kill');
    b.machine.moveTo('10.1.0.1');
    t.equal(meet(s, await restore(s, backup, host), a), 'OK');
    s.pass(7000);
    t.match(await statusAt(s, a), /no problems/);
  });
}

t.test('a recovered copy does not call the members in its snapshot', async (t) => {
  const s = sharded(14, [1, 1], PROXY);
  const [original] = s.nodes;
  s.must(original, 'RAFT.DEBUG', 'COMPACT');
  const copy = newNode(s, [...PROXY, '--dir', 'new']);
  copyVolume(original.machine, copy.machine);
  await admin(
    s,
    ['recover', '--from', '.', '--dir', 'new', '--addr', addressOf(copy), '--yes'],
    copy.machine,
  );
  const calls = t.capture(original.server.admin.bootstrap.guard, 'called');
  copy.boot();
  s.pass(2000);
  t.equal(s.call(copy, 'SET', '{b}k', 'copy'), 'OK');
  t.equal(calls().length, 0);
});

t.test('subscribers are disconnected when a restored group replaces a lost one', async (t) => {
  const s = sharded(15, [1, 1], ONE_KEYSPACE);
  const [a, b] = s.nodes;
  new PlainClient(s.simulation, a).call('SUBSCRIBE', 'news');
  s.pass(500);
  const backup = await backUp(s, b);
  b.crash('kill');
  const restored = await restore(s, backup);
  s.must(restored, 'PUBLISH', 'news', 'before the link');
  t.equal(a.server.pubsub.subscriptions.isEmpty, false);
  t.equal(meet(s, restored, a), 'OK');
  s.pass(1000);
  t.equal(a.server.pubsub.subscriptions.isEmpty, true);
});
