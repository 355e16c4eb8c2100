import t from 'tap';
import { textIn } from '../../../src/resp/reply-parts.ts';
import { WITH_ERRORS } from '../standalone/plain-client.ts';
import { exec, threeGroups } from './three-groups.ts';

const TRANSFER = [['MULTI'], ['DECR', 'c'], ['INCR', 'a'], ['EXEC']];
const SWAP = "local x = redis.call('incr', KEYS[1]) redis.call('set', KEYS[2], -x) return {-x, x}";
/** A node of group 0 coordinates, group 1 prepares, and group 2 decides. */
const STAGES = {
  prepared: ({ ledger }) => ledger(1)?.hasLocks === true,
  decided: ({ ledger }) => ledger(2)?.decisions.size > 0,
};

function begin(cluster, stage, commands = TRANSFER) {
  const client = cluster.connect();
  for (const words of commands) client.send(...words);
  cluster.until(() => STAGES[stage](cluster));
  return () => commands.map(() => client.next()).at(-1);
}

for (const stage of Object.keys(STAGES)) {
  for (const commands of [TRANSFER, [['EVAL', SWAP, 2, 'a', 'c']]]) {
    t.test(`${commands[0][0]} is ${stage}, and everything loses power`, async (t) => {
      const cluster = threeGroups(1, [1, 1, 1]);
      const { s, connect, records } = cluster;
      begin(cluster, stage, commands);
      s.nodes[0].crash('power');
      for (const node of s.nodes.slice(1)) {
        s.must(node, 'RAFT.DEBUG', 'COMPACT');
        node.crash('power');
      }
      for (const node of s.nodes) node.restart();
      s.settle();
      t.same(connect().call('MGET', 'c', 'a'), stage === 'decided' ? ['-1', '1'] : [null, null]);
      s.pass(12_000);
      t.same(records(), [0, 0, 0]);
    });
  }

  t.test(`a transaction is ${stage}, and a leader dies: it runs once`, async (t) => {
    const cluster = threeGroups(2, [1, 3, 3]);
    const { s } = cluster;
    for (const group of [1, 2]) {
      const reply = begin(cluster, stage);
      s.leader(group).crash('power');
      t.same(reply(), [-group, group]);
      s.pass(500);
    }
  });
}

t.test('a coordinator that is cut off for a while still gets the replies', async (t) => {
  const cluster = threeGroups(3, [1, 1, 1]);
  const { s, ledger, until } = cluster;
  // No reply of APPEND is known before the commit.
  const reply = begin(cluster, 'decided', TRANSFER.with(1, ['APPEND', 'c', 'xyz']));
  s.simulation.network.cut(s.nodes[0].machine.name, s.nodes[1].machine.name);
  until(() => !ledger(1).hasLocks);
  s.simulation.network.healAll();
  t.same(reply(), [3, 1]);
});

t.test('a lock outlasts its home, stops only its slot, and ends with SEIZE', async (t) => {
  const cluster = threeGroups(4, [1, 1, 1], WITH_ERRORS);
  const { s, connect } = cluster;
  const home = s.id(2);
  begin(cluster, 'prepared');
  for (const i of [0, 2]) s.nodes[i].crash('power');
  s.nodes[0].restart();
  s.leader(0);
  const client = connect();
  t.equal(client.call('INCR', 'g'), 1);
  t.match(client.call('GET', 'c'), /^-TRYAGAIN a slot is locked/);
  const strays = "redis.call('incr', KEYS[1]) return redis.pcall('incr', 'c')";
  for (const words of [['INCR', 'c'], ['FLUSHALL'], ['EVAL', strays, 1, 'g']])
    t.match(s.call(s.nodes[1], ...words), /^-TRYAGAIN a slot is locked/);
  t.match(s.nodes[1].server.services.sharding.alarms, [{ code: 'slots-locked', text: home }]);
  t.match(s.nodes[1].server.status.read().sharding.crossGroup, { locks: 1, waits: 3, waiting: 0 });
  s.must(s.nodes[0], 'RAFT.SLOTS', 'SEIZE', home, 'ACCEPT-DATA-LOSS');
  s.pass(500);
  t.notOk(cluster.ledger(1).hasLocks);
  t.same(client.call('MGET', 'a', 'c', 'g'), [null, null, '1']);
});

t.test('a prepared key does not expire before its commit', async (t) => {
  const cluster = threeGroups(5, [1, 1, 1]);
  const { s, connect } = cluster;
  connect().call('SET', 'c', 10, 'PX', 400);
  begin(cluster, 'decided', TRANSFER.toSpliced(1, 0, ['PERSIST', 'c']));
  s.nodes[0].crash('kill');
  t.same(connect(s.nodes[1]).call('MGET', 'c', 'a'), ['9', '1']);
});

t.test('a follower does not read around a lock', async (t) => {
  const cluster = threeGroups(6, [1, 3, 1], ['--raft.follower-reads', 'yes']);
  const { s, follower } = cluster;
  begin(cluster, 'decided');
  s.nodes[0].crash('kill');
  t.same([s.call(s.leader(2), 'GET', 'a'), s.call(follower(1), 'GET', 'c')], ['1', '-1']);
});

t.test('a group that refuses its part stops all parts', async (t) => {
  const { s, connect } = threeGroups(7, [1, 1, 1]);
  const client = connect();
  client.call('MSET', 'a', 1, 'b', 1, 'c', 1);
  for (const node of s.nodes) {
    s.must(node, 'CONFIG', 'SET', 'maxmemory', 1);
    s.pass(200);
    t.match(client.call('MSET', 'a', 2, 'b', 2, 'c', 2), /^-OOM/);
    t.match(exec(client, ['INCR', 'a'], ['INCR', 'b'], ['INCR', 'c']), /^-EXECABORT/);
    t.match(client.call('BITOP', 'XOR', 'a', 'b', 'c'), /^-OOM/);
    t.equal(client.call('DEL', '{a}x', '{b}x', '{c}x'), 0);
    s.must(node, 'CONFIG', 'SET', 'maxmemory', 0);
  }
  t.same(client.call('MGET', 'a', 'b', 'c'), ['1', '1', '1']);
});

t.test('a commit does not wait for the eviction of its own keys', async (t) => {
  const { s, connect } = threeGroups(
    8,
    [1, 1, 1],
    ['--maxmemory', '1mb', '--maxmemory-policy', 'allkeys-lru'],
  );
  const client = connect();
  client.call('SET', 'c', 'x'.repeat(600_000));
  // With the prepared command, the group is above its limit.
  t.same(exec(client, ['SET', 'c', 'y'.repeat(600_000)], ['SET', 'a', 1]), ['OK', 'OK']);
  t.equal(s.call(s.nodes[1], 'GETRANGE', 'c', 0, 0), 'y');
});

t.test(
  'an acknowledged write shows in all reads, even before a group has applied it',
  async (t) => {
    const cluster = threeGroups(9, [1, 1, 1]);
    const { s, connect, ledger } = cluster;
    const reply = begin(cluster, 'decided');
    s.simulation.network.cut(s.nodes[0].machine.name, s.nodes[1].machine.name);
    t.same([reply(), ledger(1).hasLocks], [[-1, 1], true]);
    const readers = [['GET', 'c'], ['DBSIZE'], ['KEYS', 'c']].map((words) => {
      const client = connect(s.nodes[2]);
      client.send(...words);
      return client;
    });
    t.same(
      readers.map((client) => client.next()),
      ['-1', 2, ['c']],
    );
  },
);

for (const [stage, from, slots, key] of [
  ['prepared', 1, '5461-10922', 'g'],
  ['decided', 2, '10923-16383', 'd'],
]) {
  t.test(`a move that waits for a transaction that is ${stage} holds no other up`, async (t) => {
    const cluster = threeGroups(1, [3, 1, 1]);
    const { s, connect, follower } = cluster;
    begin(cluster, stage);
    follower().crash('power');
    if (stage === 'prepared') s.nodes.at(-1).crash('power');
    const operator = connect(s.leader(from), 6379);
    operator.send('RAFT.SLOTS', 'MOVE', s.id(0), slots);
    const client = connect(s.leader(0));
    for (let i = 0; i < 20; i++) {
      client.send('MSET', 'b', i, key, i);
      s.pass(200);
      t.same(client.heard.splice(0), ['OK']);
    }
    t.same(operator.heard, []);
    if (stage === 'prepared') s.nodes.at(-1).restart();
    s.pass(10_000);
    t.same(operator.heard, ['OK']);
  });
}

t.test('a group whose snapshots fail ends its locks, and learns where slots go', async (t) => {
  const cluster = threeGroups(1, [1, 1, 1], ['--raft.log-max-file-size', '1000000']);
  const { s, connect } = cluster;
  const [coordinator, failing, home] = s.nodes;
  s.must(failing, 'CONFIG', 'SET', 'raft.snapshot-fail', 'yes');
  begin(cluster, 'decided');
  for (const node of [coordinator, home]) node.crash('power');
  const client = connect(failing);
  const fill = () => client.call('SET', 'g', 'x'.repeat(100_000));
  for (let i = 0; i < 50 && fill() === 'OK'; i++) s.pass(200);
  for (const node of [coordinator, home]) node.restart();
  s.pass(3000);
  t.equal(client.call('GET', 'c'), '-1');
  t.equal(s.move(2, 0, 15495), 'OK');
  t.equal(client.call('GET', 'a'), '1');
  t.match(fill(), /^-MISCONF .* snapshots fail/);
});

t.test('it takes slots that were released to it, and no others', async (t) => {
  const { s, connect, until } = threeGroups(1, [1, 1, 1], ['--raft.log-max-file-size', '1000000']);
  const [source, failing] = s.nodes;
  s.must(source, 'SET', 'b', 'kept');
  connect(source, 6379).send('RAFT.SLOTS', 'MOVE', s.id(1), 3300);
  until(() => s.view(source).state.departure !== null);
  for (const node of [source, failing]) node.crash('power');
  failing.restart();
  s.pass(500);
  s.must(failing, 'CONFIG', 'SET', 'raft.snapshot-fail', 'yes');
  const client = connect(failing);
  for (let i = 0; i < 50 && client.call('SET', 'g', 'x'.repeat(100_000)) === 'OK'; i++) s.pass(200);
  t.match(client.call('DEL', 'g'), /^-MISCONF .* snapshots fail/);
  t.notOk(s.view(failing).serves(3300));
  source.restart();
  s.pass(3000);
  t.equal(client.call('GET', 'b'), 'kept');
  connect(source, 6379).send('RAFT.SLOTS', 'MOVE', s.id(1), 7);
  s.pass(3000);
  t.ok(s.view(source).serves(7));
});

t.test('a user that it cannot store does not hold up the other calls to it', async (t) => {
  const { s, connect } = threeGroups(1, [1, 1, 1], ['--raft.log-max-file-size', '1000000']);
  const [source, , failing] = s.nodes;
  s.must(failing, 'CONFIG', 'SET', 'raft.snapshot-fail', 'yes');
  const client = connect(failing);
  for (let i = 0; i < 50 && client.call('SET', 'a', 'x'.repeat(100_000)) === 'OK'; i++) s.pass(200);
  connect(source).send('ACL', 'SETUSER', 'ann');
  s.pass(100);
  let answer = null;
  source.server.services.sharding.calls.toGroup(s.id(2), ['ECHO', 'there'], (reply) => {
    answer = reply;
  });
  s.pass(500);
  t.equal(textIn(answer), 'there');
});

t.test('reads at a leader that hands over get no error', async (t) => {
  const { s, connect } = threeGroups(1);
  const clients = s.groups[0].nodes.map((node) => connect(node));
  clients[0].call('MSET', 'a', 1, 'b', 2);
  for (let i = 0; i < 4; i++) {
    const leader = s.leader(0);
    const operator = connect(leader, 6379);
    operator.send('RAFT.TRANSFER_LEADER');
    while (operator.heard.length === 0) {
      for (const client of clients) client.send('MGET', 'a', 'b');
      s.pass(0.1);
    }
    t.not(s.leader(0), leader);
    s.pass(500);
  }
  t.same([...new Set(clients.flatMap(({ heard }) => heard.map(String)))], ['1,2']);
});

t.test('a pipeline runs to its end although its client has closed', async (t) => {
  const { s, connect, follower } = threeGroups(1);
  const keys = Array.from({ length: 20 }, (_, i) => `key${i}`);
  const observer = connect(s.leader(2));
  for (const node of [s.leader(0), follower()]) {
    for (const end of ['close', 'reset']) {
      const clients = node.server.clients.count;
      const client = connect(node);
      for (const key of keys) client.send('SET', key, 1);
      client.send('MSET', 'a', 1, 'b', 1);
      client.send('BLPOP', 'c', '{a}jobs', 0);
      if (end === 'reset') client.next();
      client[end]();
      s.pass(500);
      t.equal(observer.call('DEL', 'a', 'b', ...keys), 22);
      t.equal(node.server.clients.count, clients);
    }
  }
});

t.test('what a closed client has left waiting ends after ten seconds', async (t) => {
  const { s, connect } = threeGroups(1, [1, 1, 1]);
  const { clients } = s.leader(0).server;
  const before = clients.count;
  const client = connect();
  for (const key of 'bac') client.send('SET', key, 1);
  client.send('WAIT', 5, 0);
  client.next();
  client.reset();
  s.pass(100);
  t.equal(clients.count, before + 1);
  s.pass(10_000);
  t.equal(clients.count, before);
});

t.test('a maxmemory that fills all groups refuses a write when it is queued', async (t) => {
  const { connect } = threeGroups(7, [1, 1, 1]);
  const [client, operator] = [connect(), connect()];
  for (const [key, limit] of [
    ['a', 1],
    ['b', 1],
    ['c', '1kb'],
  ]) {
    client.call('MULTI');
    operator.call('CONFIG', 'SET', 'maxmemory', limit);
    t.match(client.call('LPUSH', key, 'x'), /^-OOM/);
    operator.call('CONFIG', 'SET', 'maxmemory', 0);
    t.match(client.call('EXEC'), /^-EXECABORT/);
  }
});

t.test(
  "another group's transfer of leadership is waited for without raft.election-hold",
  async (t) => {
    const { s, connect, follower } = threeGroups(7, [3, 1, 1], ['--raft.election-hold', '0']);
    const client = connect(s.leader(1));
    client.call('SET', 'b', 1);
    follower().machine.pause(300);
    connect(s.leader(0), 6379).send('RAFT.TRANSFER_LEADER', follower().server.node.replica.self);
    s.pass(20);
    t.equal(client.call('INCR', 'b'), 2);
  },
);

t.test('an import waits for the locks of a transaction', async (t) => {
  const { s, connect, ledger, until } = threeGroups(7, [1, 1, 1]);
  const [writer, importer] = [connect(), connect(s.leader(1), 6379)];
  importer.call('PING');
  writer.send('MSET', 'b', 1, 'c', 1);
  until(() => ledger(1).hasLocks);
  s.leader(0).machine.pause(300);
  t.equal(importer.call('RAFT.LOAD', 'BEGIN', 'x', 'REPLACE'), 'OK');
  t.equal(writer.next(), 'OK');
  t.equal(importer.call('RAFT.LOAD', 'ABORT'), 1);
  t.same(writer.call('MGET', 'b', 'c'), ['1', '1']);
});

t.test('an unknown script gets NOSCRIPT while another group hangs', async (t) => {
  const { s, connect } = threeGroups(7, [1, 1, 1]);
  const client = connect();
  client.call('MSET', 'a', 1, 'b', 1, 'c', 1);
  s.leader(2).machine.pause(60_000);
  const start = s.simulation.now;
  t.match(client.call('EVALSHA', 'a'.repeat(40), 1, 'c'), /^-NOSCRIPT/);
  t.ok(s.simulation.now - start < 1500);
});

t.test('a worker that needs a hung group does not keep a job from the next', async (t) => {
  const { s, connect } = threeGroups(7, [1, 1, 1]);
  const [first, second] = [connect(), connect()];
  first.send('BLMOVE', 'b', 'a', 'LEFT', 'LEFT', 0);
  s.pass(200);
  second.send('BLPOP', 'b', 'c', 2);
  s.pass(200);
  s.leader(2).machine.pause(60_000);
  connect().call('RPUSH', 'b', 'job');
  t.same(second.next(), ['b', 'job']);
});

t.test('locks end at once if the home answers with a plain error', async (t) => {
  const { s, connect, records } = threeGroups(7, [1, 1, 1], ['--raft.max-feature-level', '3']);
  const client = connect();
  client.call('MSET', 'b', 1, 'c', 1);
  s.must(s.leader(0), 'RAFT.LOAD', 'BEGIN', 'x', 'REPLACE');
  t.match(client.call('MSET', 'b', 2, 'c', 2), /^-LOADING/);
  s.pass(50);
  t.equal(records()[1], 0);
  t.equal(client.call('GET', 'c'), '1');
});

t.test("MIGRATE of another group's key passes a node that takes no writes", async (t) => {
  const { s, connect } = threeGroups(7, [1, 1, 1]);
  s.must(s.leader(0), 'CONFIG', 'SET', 'min-replicas-to-write', 1);
  const migrate = (key) => connect().call('MIGRATE', '10.9.9.9', 6379, key, 0, 1000);
  t.match(migrate('b'), /^-NOREPLICAS/);
  t.equal(migrate('a'), 'NOKEY');
});
