/** Placement rules that change while one group has all slots. Key b is in slot 3300, key a in 15495. */
import t from 'tap';
import { encodeHead, OUTCOME, PART_WRITE } from '../../../src/commands/cross-group/format.ts';
import { addressOf, ShardedCluster, sharded } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { admin, grow, last, PROXY, rule, sent } from './fixture.ts';

t.test('existing keys become one slot, move together, and survive restarts', async (t) => {
  const s = sharded(1, [3], PROXY);
  const client = s.client(s.nodes[1]);
  last(
    s,
    client,
    'SET q:a 1',
    'SET q:b 2',
    'SADD q:set a b',
    'SELECT 2',
    'SET a 3',
    'SET b 4',
    'DBSIZE',
  );
  t.equal(rule(s, 'ADD PREFIX q: DB 2 SLOT 7'), 'OK');
  t.equal(rule(s, 'ADD DB 2'), 'OK', 'it may be repeated');
  t.same(rule(s, 'LIST'), [
    ['prefix', 'q:', 'slot', 7],
    ['db', 2, 'slot', 7],
  ]);
  t.equal(last(s, client, 'CLUSTER KEYSLOT a'), 7);
  t.equal(last(s, client, 'CLUSTER COUNTKEYSINSLOT 7'), 2);
  const target = grow(s);
  t.equal(s.move(0, 1, 7), 'OK');
  s.settle();
  t.same(
    [0, 1].map((i) => s.leader(i).server.node.replica.keyspace.size),
    [0, 5],
  );
  s.must(target, 'RAFT.DEBUG', 'COMPACT');
  target.crash('kill');
  target.restart();
  s.leader(1);
  t.same(last(s, client, 'MGET a b'), ['3', '4']);
  t.match(last(s, client, 'MOVE a 0'), /^-CROSSSLOT/);
  t.match(last(s, client, "EVAL redis.call('MOVE','a',0) 1 a"), /non local key/);
  t.same(last(s, client, 'SELECT 0', 'SORT q:set BY q:* GET q:*'), ['1', '2']);
  t.same(last(s, client, 'WATCH q:a', 'MULTI', 'GET q:b', 'SELECT 2', 'MGET a b', 'EXEC'), [
    '2',
    'OK',
    ['3', '4'],
  ]);
});

t.test('blocked clients go on, and a WATCH misses no change', async (t) => {
  const s = sharded(2, [3], PROXY);
  grow(s);
  const pops = s.nodes.map((node, i) => sent(s, s.client(node), `BLPOP q:${i} 0`));
  const watcher = s.client(s.leader(0));
  s.move(0, 1, 3300);
  s.move(1, 0, 3300);
  s.move(0, 1, 7);
  s.move(1, 0, 7);
  last(s, watcher, 'WATCH b');
  t.equal(rule(s, 'ADD PREFIX q: PREFIX b SLOT 7'), 'OK');
  t.equal(last(s, watcher, 'MULTI', 'SET b 1', 'EXEC'), null);
  t.equal(s.move(0, 1, 7), 'OK');
  for (const [i, pop] of pops.entries()) {
    s.must(s.leader(1), 'RPUSH', `q:${i}`, 'job');
    t.same(pop(), [`q:${i}`, 'job']);
  }
});

/** A coordinator with an old map prepares a write in the sole holder. The home group cannot be asked. */
function withOldCoordinator(seed: number) {
  const s = sharded(seed, [3], PROXY);
  grow(s).machine.pause(5000);
  const { own, node } = s.leader(0).server;
  const head = {
    call: 'prepare',
    id: 'tx',
    home: s.id(1),
    isShared: false,
    mayWait: true,
    timeout: 1000,
  };
  return {
    s,
    ledger: node.replica.keyspace.crossGroup.ledger,
    prepare: (key: string) =>
      own.run([PART_WRITE, encodeHead(head, {}), '', '0', '0', '2', 'INCR', key], () => {}),
    abort: () => own.run([OUTCOME, 'abort', 'tx'], () => {}),
  };
}

t.test('no key leaves a locked slot by a new rule', async (t) => {
  const { s, ledger, prepare, abort } = withOldCoordinator(4);
  prepare('q:a');
  s.pass(100);
  t.match(rule(s, 'ADD PREFIX q: SLOT 7'), /TRYAGAIN a slot is locked/);
  abort();
  s.pass(100);
  t.equal(ledger.hasLocks, false);
  t.equal(rule(s, 'ADD PREFIX q: SLOT 7'), 'OK');
});

t.test('a write right behind a new rule meets the lock of its new slot', async (t) => {
  const { s, ledger, prepare, abort } = withOldCoordinator(5);
  const { own, node } = s.leader(0).server;
  const { raft, keyspace } = node.replica;
  const before = raft.last;
  const added = sent(s, s.client(s.leader(0)), 'RAFT.SLOTS RULE ADD PREFIX q: SLOT 7');
  while (raft.last === before) s.pass(0.05);
  prepare('q:a');
  own.run(['SET', 'q:b', '1'], () => {});
  t.equal(added(), 'OK');
  s.pass(100);
  t.same([ledger.locks.get('tx').slots, keyspace.size], [[7], 0]);
  abort();
  s.pass(100);
  t.equal(keyspace.size, 1);
});

t.test('a script that meets a lock in a flush or a search has had no effect', async (t) => {
  const { s, prepare } = withOldCoordinator(6);
  const client = s.client(s.leader(0));
  last(s, client, 'FT.CREATE index SCHEMA title TEXT', 'SET b 0');
  prepare('a');
  s.pass(100);
  for (const call of ["'FLUSHDB'", "'FT.SEARCH','index','*'"]) {
    t.match(
      last(s, client, `EVAL redis.call('INCR',KEYS[1])redis.call(${call}) 1 b`),
      /^-TRYAGAIN/,
    );
    t.equal(last(s, client, 'GET b'), '0');
  }
});

t.test('a second change that comes at once is told of the first', async (t) => {
  const s = sharded(7, [3]);
  const changes = ['p:', 'q:'].map((prefix) =>
    sent(s, s.client(s.leader(0)), `RAFT.SLOTS RULE ADD PREFIX ${prefix}`),
  );
  t.match(changes.map((reply) => reply()).sort(), [/^-TRYAGAIN the placement rules/, 'OK']);
});

t.test('the first sharding keeps a rule that is not applied yet', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 3 }));
  s.start(3).form();
  s.pass(1000);
  const leader = s.groups[0].leader();
  const [empty] = s.start(1).nodes;
  s.pass(100);
  for (const node of s.groups[0].nodes) if (node !== leader) node.machine.pause(100);
  const added = sent(s, s.client(leader), 'RAFT.SLOTS RULE ADD PREFIX q: SLOT 7');
  s.pass(1);
  const met = sent(
    s,
    s.client(empty),
    `CLUSTER MEET ${leader.address.host} ${leader.address.port}`,
  );
  t.same([added(), met()], ['OK', 'OK']);
  t.equal(s.call(leader, 'CLUSTER', 'KEYSLOT', 'q:a'), 7);
});

t.test('a blocked command whose keys part ends on the main port', async (t) => {
  const s = sharded(3, [1]);
  rule(s, 'ADD PREFIX q:');
  const waiting = sent(s, s.client(s.nodes[0]), 'BLMOVE q:a q:b LEFT LEFT 0');
  s.pass(100);
  t.equal(rule(s, 'DROP PREFIX q:'), 'OK');
  t.match(waiting(), /^-CROSSSLOT/);
});

t.test('a scan misses no key that a rule puts behind its cursor', async (t) => {
  const s = sharded(3, [1], ['--raft.standalone-port', '7000']);
  const client = s.groups[0].client([{ ...s.nodes[0].address, port: 7000 }], 0, false);
  let [cursor, keys] = last(s, client, 'SET a 1', 'SET b 1', 'SCAN 0 COUNT 1');
  t.same(keys, ['b']);
  rule(s, 'ADD PREFIX a SLOT 7');
  while (cursor !== '0') {
    const page = last(s, client, `SCAN ${cursor} COUNT 1`);
    [cursor, keys] = [page[0], [...keys, ...page[1]]];
  }
  t.same(keys, ['b', 'a', 'b']);
});

t.test('a group at level 2 gets neither rules nor slots', async (t) => {
  const old = ['--raft.max-feature-level', '2'];
  t.match(rule(sharded(4, [1], old), 'ADD DB 1'), /need feature level 3/);
  const s = sharded(4, [1]);
  rule(s, 'ADD DB 1');
  grow(s);
  t.equal(s.move(0, 1, 7), 'OK');
  const node = grow(s, old);
  t.match(s.move(0, 2, 8), /needs feature level 3 for the placement rules/);
  t.match(s.call(node, 'RAFT.SLOTS', 'SEIZE', s.id(1), 'ACCEPT-DATA-LOSS'), /placement rules/);
  t.equal(s.view(node).rulesVersion, 0);
});

t.test('bad requests and bad moments change nothing', async (t) => {
  const s = sharded(5, [1]);
  for (const line of ['ADD', 'ADD DB', 'ADD SLOT 1', 'DROP DB 1 SLOT 1', 'LIST DB 1'])
    t.match(rule(s, line), /RULE takes LIST/);
  t.match(rule(s, 'ADD DB 16'), /from 0 to 15/);
  t.match(rule(s, 'ADD DB 1 SLOT 16384'), /from 0 to 16383/);
  grow(s);
  s.must(s.leader(0), 'RAFT.SLOTS', 'PAUSE', 1000);
  const move = sent(s, s.client(s.leader(0)), `RAFT.SLOTS MOVE ${s.id(1)} 7`);
  s.pass(100);
  t.match(rule(s, 'ADD DB 1'), /slots are being moved/);
  move();
  s.must(s.leader(0), 'RAFT.LOAD', 'BEGIN', 'x');
  t.match(rule(s, 'ADD DB 1'), /an import is under way/);
  t.same(rule(s, 'LIST'), []);
});

t.test('keys that a move has left behind do not come back', async (t) => {
  const s = sharded(6, [1], PROXY);
  grow(s);
  s.must(s.leader(0), 'SET', 'b', 'old');
  s.move(0, 1, 3300);
  const { store } = s.leader(1).server.services.sharding;
  const change = store.change.bind(store);
  store.change = (operation, ...rest) => operation.kind === 'sweep' || change(operation, ...rest);
  s.move(1, 0, 3300);
  s.must(s.leader(0), 'DEL', 'b');
  t.equal(s.leader(1).server.node.replica.keyspace.size, 1);
  rule(s, 'ADD PREFIX b SLOT 7');
  t.equal(s.move(0, 1, 7), 'OK');
  t.equal(s.call(s.leader(1), 'GET', 'b'), null);
});

t.test('balance suggests rules, and they outlast the end of sharding', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 7 }), PROXY);
  s.start(1).form();
  s.start(1);
  const [first, second] = s.nodes.map(addressOf);
  const client = s.client(s.nodes[0]);
  last(s, client, 'MSET bull:a 1 bull:b 2', 'SELECT 2', 'MULTI', 'SET a 3', 'SET b 4', 'EXEC');
  t.match(
    await admin(s, `cluster balance ${first} ${second} --dry-run`),
    /--keep-prefix 'bull:' +1 sampled command\n +--keep-db 2 /,
  );
  t.match(
    await admin(s, `cluster keep ${first} --db 2`),
    /rule: database 2 .*not sharded.*exit 0/s,
  );
  const output = await admin(s, `cluster balance ${first} ${second} --keep-prefix bull:`);
  t.match(output, /rule: prefix 'bull:' is kept in slot \d+ of group.*exit 0/s);
  t.notMatch(output, /suggested/);
  t.same(last(s, client, 'MGET a b'), ['3', '4']);
  t.match(await admin(s, `cluster remove ${first} ${second}`), /exit 0/);
  t.match(await admin(s, `cluster unshard ${first}`), /exit 0/);
  t.same(s.call(grow(s), 'MGET', 'bull:a', 'bull:b'), ['1', '2']);
  t.match(await admin(s, `cluster unkeep ${first} --db 2`), /dropped the rule for database 2/);
  t.match(await admin(s, `cluster status ${first} --json`), /"rules": \[\s+{\s+"prefix": "bull:"/);
});
