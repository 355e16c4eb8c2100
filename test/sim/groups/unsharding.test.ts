import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { addressOf, ShardedCluster, sharded } from './sharded-cluster.ts';

// Key b is in slot 3300, key a in slot 15495.
const PROXY = ['--raft.follower-proxy', 'yes'];
const UPPER = '8192-16383';

const unshard = (s, group = 0) => s.call(s.groups[group].leader(), 'RAFT.SLOTS', 'UNSHARD');
const hasMark = ({ server }) => {
  const { files, path } = server.node.markers.groupsFile;
  return files.exists(path);
};

/** Sends a command, and returns a function that waits for its reply. */
function sent(s, client, ...words) {
  let outcome = null;
  client.send(words.map(String), (result) => {
    outcome = result;
  });
  return () => {
    s.groups[0].until(words.join(' '), () => outcome !== null);
    return outcome.kind === 'reply' ? outcome.reply : outcome.kind;
  };
}

/** Group 1 gives its slots to group 0, which forgets it. It keeps running. */
function shrink(s) {
  s.must(s.leader(1), 'RAFT.SLOTS', 'MOVE', s.id(0), UPPER);
  s.pass(500);
  s.must(s.leader(0), 'RAFT.SLOTS', 'FORGET', s.id(1));
  return s;
}

function restart(s, node) {
  node.crash('kill');
  node.restart();
  s.groups[0].until(
    'it has a dataset',
    () => node.server?.node.replica?.snapshots.isLoading === false,
  );
}

/** Links a new group of one to group 0, and returns its index. */
function grow(s) {
  const node = s.start(1).node(0);
  const { host, port } = s.groups[0].leader().address;
  s.must(node, 'CLUSTER', 'MEET', host, port);
  s.must(node, 'CLUSTER', 'SETSLOT', 0, 'IMPORTING', s.must(s.leader(0), 'CLUSTER', 'MYID'));
  s.pass(1000);
  return s.groups.length - 1;
}

t.test('the last group becomes an ordinary one, at every member', async (t) => {
  const s = sharded(1, [3, 1], PROXY);
  s.must(s.leader(1), 'SET', 'a', 'moved');
  shrink(s);
  t.match(s.call(s.leader(0), 'MGET', 'a', 'b'), /^-CROSSSLOT/);
  t.equal(unshard(s), 'OK');
  for (const node of s.groups[0].nodes) {
    t.same(s.call(node, 'MGET', 'a', 'b'), ['moved', null]);
    t.equal(s.call(node, 'SWAPDB', 1, 2), 'OK');
    t.equal(s.call(node, 'EVAL', "return redis.call('EXISTS', 'a', 'b')", 2, 'a', 'b'), 1);
    t.equal(JSON.parse(s.call(node, 'RAFT.SLOTS', 'STATE')).state, null);
    t.equal(s.call(node, 'CLUSTER', 'SLOTS').length, 1);
    t.notOk(hasMark(node));
  }
  t.equal(unshard(s), 'OK', 'it may be repeated');
});

t.test('it is refused while anything needs the map', async (t) => {
  const s = sharded(1, [1, 1]);
  t.match(unshard(s), /^-ERR cannot stop sharding: group \w+ holds slots 8192-16383\. Remove/);
  t.equal(s.move(1, 0, UPPER), 'OK');
  s.settle();
  t.match(unshard(s), /^-ERR cannot stop sharding: group \w+ is still in the cluster/);
  t.match(unshard(s, 1), /^-ERR cannot stop sharding: group \w+ holds slots 0-16383/);
  s.must(s.leader(0), 'RAFT.SLOTS', 'FORGET', s.id(1));
  const guest = s.start(1).node(0);
  t.match(s.call(guest, 'RAFT.SLOTS', 'UNSHARD'), /^-NOCLUSTER/);
  s.must(s.leader(0), 'RAFT.SLOTS', 'LINK', addressOf(guest));
  t.match(unshard(s), new RegExp(`an empty server has met.*RAFT.SLOTS FORGET ${s.id(2)}$`));
  s.must(s.leader(0), 'RAFT.SLOTS', 'FORGET', s.id(2));
  s.must(s.leader(0), 'REPLICAOF', 'nowhere', 1);
  t.match(unshard(s), /^-ERR cannot stop sharding: the group follows a source/);
  s.must(s.leader(0), 'REPLICAOF', 'NO', 'ONE', 'FORCE');
  t.equal(unshard(s), 'OK');
});

t.test('it is refused with slots that no group has, and below level 3', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 1 }));
  s.must(s.start(1).node(0), 'CLUSTER', 'ADDSLOTSRANGE', 0, 99);
  t.match(unshard(s), /slots 100-16383 have no group/);
  const old = sharded(1, [1], ['--raft.max-feature-level', '2']);
  t.match(unshard(old), /^-ERR RAFT.SLOTS UNSHARD needs feature level 3, and .* at level 2/);
});

for (const how of ['the log', 'a snapshot']) {
  t.test(`a member that was down learns of it from ${how}`, async (t) => {
    const s = shrink(sharded(2, [3, 1], PROXY));
    const leader = s.leader(0);
    const absent = s.groups[0].nodes.find((node) => node !== leader);
    s.must(absent, 'SAVE');
    absent.crash('kill');
    t.equal(unshard(s), 'OK');
    s.must(leader, 'MSET', 'a', 1, 'b', 2);
    if (how === 'a snapshot') s.must(leader, 'RAFT.DEBUG', 'COMPACT');
    absent.restart();
    s.groups[0].until('it has its old map', () => s.view(absent) !== null);
    t.same(s.call(absent, 'MGET', 'a', 'b'), ['1', '2'], 'at once, without CROSSSLOT');
    s.pass(500);
    t.equal(absent.server.node.replica.snapshots.received, how === 'a snapshot' ? 1 : 0);
    t.notOk(hasMark(absent));
    t.equal(s.call(absent, 'CLUSTER', 'SLOTS').length, 1);
  });
}

t.test('an empty group keeps all slots through restarts, despite raft.slot-config', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 1 }));
  const node = s.start(1, ['--raft.slot-config', '0:99']).node(0);
  s.must(node, 'RAFT.CLUSTER', 'INIT');
  s.must(s.leader(0), 'CLUSTER', 'ADDSLOTSRANGE', 100, 16383);
  t.equal(unshard(s), 'OK');
  for (const command of ['PING', 'SAVE']) {
    s.must(node, command);
    restart(s, node);
    t.same(s.call(node, 'MGET', 'a', 'b'), [null, null]);
    t.equal(s.view(node), null);
  }
});

t.test('a command that was proxied by its slot outlasts the map and the leader', async (t) => {
  const s = shrink(sharded(3, [3, 1], PROXY));
  const leader = s.leader(0);
  const follower = s.groups[0].nodes.find((node) => node !== leader);
  const popped = sent(s, s.client(follower), 'BLPOP', 'a', 0);
  s.pass(100);
  t.equal(follower.server.proxy.stats.requests, 1);
  t.equal(unshard(s), 'OK');
  leader.crash('kill');
  s.pass(5000);
  t.equal(s.call(follower, 'RPUSH', 'a', 'job'), 1);
  t.same(popped().map(String), ['a', 'job']);
});

t.test('WATCH notices a change across the end of sharding, and only a change', async (t) => {
  const s = shrink(sharded(1, [1, 1]));
  const leader = s.leader(0);
  const watchers = ['a', '{a}other'].map((key) => {
    const client = s.client(leader);
    s.must(leader, 'SET', key, 1);
    sent(s, client, 'WATCH', key)();
    return client;
  });
  t.equal(unshard(s), 'OK');
  s.must(leader, 'SET', 'a', 2);
  const [changed, same] = watchers.map((client) => {
    sent(s, client, 'MULTI');
    sent(s, client, 'INCR', 'b');
    return sent(s, client, 'EXEC')();
  });
  t.notOk(Array.isArray(changed));
  t.same(same, [1]);
});

t.test('it can be sharded again, with the users that it has by then', async (t) => {
  const s = sharded(1, [1, 1]);
  s.must(s.leader(0), 'ACL', 'SETUSER', 'gone', 'on');
  s.must(s.leader(0), 'SCRIPT', 'LOAD', 'return 1');
  shrink(s);
  t.equal(unshard(s), 'OK');
  const [first] = s.nodes;
  s.must(first, 'MSET', 'a', 1, 'b', 2);
  s.must(first, 'ACL', 'DELUSER', 'gone');
  s.must(first, 'ACL', 'SETUSER', 'later', 'on');
  s.must(first, 'SCRIPT', 'FLUSH');
  const added = grow(s);
  t.equal(s.move(0, added, UPPER), 'OK');
  const node = s.leader(added);
  t.equal(s.call(node, 'GET', 'a'), '1');
  t.same(s.call(node, 'ACL', 'USERS'), ['default', 'later']);
  t.same(s.call(node, 'SCRIPT', 'EXISTS', 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db'), [0]);
  t.match(s.call(first, 'MGET', 'a', 'b'), /^-CROSSSLOT/);
  t.ok(hasMark(first));
});

t.test('a seized group that returns after the second sharding gets no slot or user', async (t) => {
  const s = sharded(1, [1, 1]);
  const [first, lost] = s.nodes;
  const lostId = s.id(1);
  t.equal(s.move(0, 1, 3300), 'OK');
  s.must(first, 'ACL', 'SETUSER', 'gone', 'on');
  s.settle();
  lost.crash('kill');
  s.must(first, 'RAFT.SLOTS', 'SEIZE', lostId, 'ACCEPT-DATA-LOSS');
  s.pass(500);
  t.equal(unshard(s), 'OK');
  s.must(first, 'MSET', 'a', 1, 'b', 2);
  s.must(first, 'ACL', 'DELUSER', 'gone');
  grow(s);
  lost.restart();
  s.pass(15_000);
  t.same([s.call(first, 'GET', 'a'), s.call(first, 'GET', 'b')], ['1', '2']);
  t.same(s.call(first, 'ACL', 'USERS'), ['default']);
  t.match(s.call(lost, 'GET', 'b'), /^-MOVED/);
});

t.test('a pair drops the witness whose host has gone, before the map', async (t) => {
  const s = sharded(1, [2, 1]);
  const members = () => s.groups[0].leader().server.node.replica.raft.configuration.members;
  s.groups[0].until(
    'it has a witness',
    () => members().filter(({ voting }) => voting).length === 3,
  );
  t.equal(s.move(1, 0, UPPER), 'OK');
  s.settle();
  const id = s.id(1);
  s.groups[1].node(0).crash('kill');
  s.pass(3000);
  s.must(s.leader(0), 'RAFT.SLOTS', 'FORGET', id);
  s.groups[0].until('the witness is dropped', () => members().length === 2);
  t.equal(unshard(s), 'OK');
  t.equal(s.call(s.groups[0].leader(), 'MSET', 'a', 1, 'b', 2), 'OK');
});

t.test('a witness of its own goes on voting', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 1 }), PROXY);
  const pair = s.start(2);
  s.form([2]);
  const witness = s.start(1, ['--raft.witness', 'yes']).node(0);
  s.must(witness, 'RAFT.CLUSTER', 'JOIN', addressOf(s.leader(0)));
  s.pass(2000);
  const leader = s.leader(0);
  const other = pair.nodes.find((node) => node !== leader);
  other.crash('kill');
  t.equal(unshard(s), 'OK');
  s.must(leader, 'MSET', 'a', 1, 'b', 2);
  leader.crash('kill');
  other.restart();
  pair.until('the other member leads', () => other.leads);
  t.same(s.call(other, 'MGET', 'a', 'b'), ['1', '2']);
});
