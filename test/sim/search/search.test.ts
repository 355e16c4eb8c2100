import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { indexesOf } from '../../../src/search/contents/indexes.ts';
import { SearchIndex } from '../../../src/search/contents/search-index.ts';
import { creation, randomSearch, randomWrite, scan } from '../../search/model.ts';
import { exec, pipeline, threeGroups } from '../cross-group/three-groups.ts';
import { scene } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

const words = (line) => line.split(' ');
const CREATE = words('FT.CREATE i PREFIX 1 d: SCHEMA t TAG');
const COUNT = words('FT.SEARCH i @t:{x} LIMIT 0 0');
const SCRIPT = "return redis.call('FT.SEARCH', 'i', '@t:{x}', 'LIMIT', 0, 0)";
const fill = (count) => [
  'EVAL',
  `for i = 1, ${count} do redis.call('HSET', 'd:' .. i, 't', 'x') end`,
  0,
];
const text = (reply) => JSON.stringify(reply);

function oneGroup(seed, options = []) {
  const { cluster } = scene(seed, [...STANDALONE, ...options]);
  const follower = () => cluster.nodes.find((node) => !node.leads);
  const connect = (node = follower(), port = undefined) =>
    new PlainClient(cluster.simulation, node, port);
  return { cluster, follower, connect };
}

t.test('a search waits for the build, in the order of its pipeline', async (t) => {
  const { cluster, connect } = oneGroup(1);
  const { keyspace } = cluster.leader().server.node.replica;
  const prototype = SearchIndex.prototype;
  const { catchUp } = prototype;
  let largest = 0;
  t.teardown(() => Object.assign(prototype, { catchUp }));
  prototype.catchUp = function (...limits) {
    largest = Math.max(largest, this.backlogAt(0));
    return catchUp.apply(this, limits);
  };
  connect().call(...fill(3000));
  for (const client of [connect(), connect(cluster.leader())]) {
    const replies = pipeline(client, [
      CREATE,
      COUNT,
      words('HSET d:0 t x'),
      COUNT,
      words('DEL d:0'),
      words('FT.DROPINDEX i'),
    ]);
    t.same(replies, ['OK', [3000], 1, [3001], 1, 'OK']);
  }
  t.same(pipeline(connect(), [CREATE, ['EVAL_RO', SCRIPT, 0]]), ['OK', [3000]]);
  const created = exec(connect(), CREATE.with(1, 'j'), words('FT.INFO j'), words('FT.DROPINDEX j'));
  t.match(text(created), /yet to be built/);
  t.ok(largest <= 200, `a search has indexed ${largest} keys itself`);
  const before = keyspace.index;
  t.same(pipeline(connect(), [words('FT.DROPINDEX i DD'), ['DBSIZE']]), ['OK', 0]);
  t.ok(keyspace.index - before >= 4, 'DD deletes in batches');
  t.same([indexesOf(keyspace).bytes, keyspace.database(0).onChange], [0, null]);
});

t.test('indexes and aliases survive a snapshot install, a failover and a restart', async (t) => {
  const { cluster, connect, follower } = oneGroup(2, ['--raft.follower-reads', 'yes']);
  const [leader, late] = [cluster.leader(), follower()];
  late.crash('kill');
  const client = connect(leader);
  for (const command of [
    CREATE,
    fill(500),
    words('FT.ALIASADD a i'),
    words('PEXPIRE d:1 1'),
    words('RAFT.DEBUG COMPACT'),
  ])
    client.call(...command);
  late.restart();
  cluster.converge();
  leader.crash('kill');
  t.same(connect(late).call(...COUNT.with(1, 'a')), [499]);
  t.same(exec(connect(late), words('DEL d:2'), COUNT, ['EVAL', SCRIPT, 0]), [1, [498], [498]]);
  leader.restart();
  t.equal(new Set(cluster.converge()).size, 1);
  t.same(connect(leader).call(...COUNT), [498]);
});

for (const [shape, start] of [
  ['one group', () => oneGroup(3, ['--raft.follower-reads', 'yes'])],
  ['three groups', () => threeGroups(3)],
])
  t.test(`${shape}: a user needs all keys with the prefixes of an index`, async (t) => {
    const { connect } = start();
    const admin = connect();
    pipeline(admin, [CREATE, words('HSET d:1 t x'), words('FT.ALIASADD a i')]);
    const as = (rules, port) => {
      admin.call(...words(`ACL SETUSER u reset on nopass +@all ${rules}`));
      const client = connect(undefined, port);
      client.call('AUTH', 'u', 'x');
      return client;
    };
    for (const port of [undefined, 6379]) {
      for (const rules of ['~d:1*', '~d:', '~d:?', '%W~d:*', '(~d:* +get)']) {
        const client = as(rules, port);
        for (const command of [
          COUNT,
          COUNT.with(1, 'a'),
          CREATE.with(1, 'j'),
          ...['FT.INFO i', 'FT.DROPINDEX i', 'FT.ALIASDEL a'].map(words),
        ])
          t.match(text(client.call(...command)), /NOPERM/, `${rules}: ${command}`);
      }
      const client = as('~mine', port);
      const inside = [
        exec(client, COUNT),
        exec(client, ['PUBLISH', 'c', 'm'], COUNT),
        client.call('EVAL', SCRIPT, 0),
        client.call('RAFT', ...COUNT),
      ];
      client.call('READONLY');
      for (const reply of [...inside, client.call(...COUNT)])
        t.match(text(reply), /NOPERM|CROSSSLOT|EXECABORT/);
      t.match(text(as('%R~d*', port).call('FT.DROPINDEX', 'i', 'DD')), /NOPERM/);
      t.same(as('%R~d*', port).call(...COUNT), [1]);
    }
    t.match(text(exec(as('~mine'), words('SET mine 1'), COUNT)), /"OK",.*NOPERM/);
    t.equal(as('~d:* -@all +ft.dropindex').call('FT.DROPINDEX', 'i', 'DD'), 'OK');
    t.equal(admin.call('DBSIZE'), 1);
  });

t.test('three groups answer like a scan on both ports, also while slots move', async (t) => {
  const { s, connect } = threeGroups(4);
  const random = new Prng(0, 4);
  const clients = [connect(), connect(s.leader(1), 6379), connect(undefined, 6379)];
  const [client] = clients;
  client.call(...creation('HASH'));
  pipeline(
    client,
    Array.from({ length: 150 }, (_, i) => randomWrite(random, `d:${i}`)),
  );
  const documents = scan((...command) => client.call(...command), 'HASH');
  // A move writes keys anew, so their order is read each time.
  const versionOf = ({ key }) => {
    const { keyspace } =
      [0, 1, 2]
        .map((group) => s.leader(group).server.node.replica)
        .find(({ keyspace: { slots } }) => slots.serves(slots.slotOf(0, key))) ?? {};
    return keyspace?.database(0).writtenAt(key);
  };
  for (let i = 0; i < 45; i++) {
    if (i === 9) connect(s.leader(0)).send('RAFT.SLOTS', 'MOVE', s.id(2), '0-3000');
    const { words, expected } = randomSearch(random, 'HASH');
    const now = () => expected(documents.map((one) => ({ ...one, version: versionOf(one) })));
    const [before, reply, after] = [now(), clients[i % 3].call(...words), now()];
    deepStrictEqual([words, reply], [words, text(reply) === text(before) ? before : after]);
  }
  t.ok(s.view(s.leader(2)).serves(0), 'slots have moved');
  t.equal(client.call('FT.INFO', 'HASH')[9], documents.length);
  t.equal(clients[1].call('FT.DROPINDEX', 'HASH', 'DD'), 'OK');
  t.equal(client.call('DBSIZE'), 150 - documents.length);
  t.match(text(client.call('FT.SEARCH', 'HASH', '*')), /no such index/);
});

t.test('across groups a transaction can search, and a script is refused', async (t) => {
  const { connect } = threeGroups(5);
  const client = connect();
  client.call(...CREATE);
  t.same(exec(client, ...[...'abc'].map((tag) => words(`HSET d:{${tag}} t x`)), COUNT), [
    1,
    1,
    1,
    [3],
  ]);
  t.match(text(client.call('EVAL', SCRIPT, 0)), /CROSSSLOT FT.SEARCH concerns all groups/);
  t.match(text(exec(client, words('RENAME d:{a} d:{b}2'), COUNT)), /FT.SEARCH cannot share/);
  t.same(exec(client, ['FLUSHALL'], CREATE), ['OK', 'OK']);
  t.same(client.call(...COUNT), [0]);
});

t.test(
  'a search sees no half of a rename, and locks only against writes that may match',
  async (t) => {
    const { s, connect, records, until } = threeGroups(6);
    const [reader, writer] = [connect(), connect(s.leader(1))];
    pipeline(writer, [CREATE, words('HSET d:{a} t x')]);
    for (let i = 0; i < 45; i++)
      writer.send('RENAME', `d:{${'abc'[i % 3]}}`, `d:{${'bca'[i % 3]}}`);
    const counts = new Set();
    while (writer.heard.length < 45) counts.add(text(reader.call(...COUNT)));
    t.same([...counts], ['[1]']);
    until(() => records().every((count) => count === 0));
    const { keyspace } = s.leader(2).server.node.replica;
    const before = keyspace.index;
    for (let i = 0; i < 10; i++) {
      writer.send('HSET', `d:{b}${i}`, 't', 'y');
      reader.call(...COUNT);
    }
    t.equal(keyspace.index, before);
  },
);

t.test('a document that moves in pieces is found once all the while', async (t) => {
  const { s, connect } = threeGroups(7, [1, 1, 1]);
  const client = connect();
  client.call(...words('FT.CREATE i ON JSON SCHEMA $.t AS t TAG'));
  client.call('JSON.SET', 'b', '$', text({ pad: 'p'.repeat(1_500_000), t: ['x'] }));
  connect(s.leader(0)).send('RAFT.SLOTS', 'MOVE', s.id(1), 3300);
  const counts = new Set();
  while (!s.view(s.leader(1)).serves(3300)) counts.add(text(client.call(...COUNT)));
  t.same([[...counts], client.call(...COUNT)], [['[1]'], [1]]);
});

t.test(
  'a build pauses while the memory is full, and a search gives up after its TIMEOUT',
  async (t) => {
    const { cluster, connect } = oneGroup(8);
    const { memory } = cluster.leader().server.facts;
    const client = connect();
    client.call(...fill(300));
    Object.defineProperty(memory, 'isExhausted', { value: true, configurable: true });
    client.call(...CREATE);
    t.match(text(client.call(...COUNT, 'TIMEOUT', 50)), /OOM .* to build the index/);
    Reflect.deleteProperty(memory, 'isExhausted');
    t.same(client.call(...COUNT), [300]);
  },
);

t.test('writes wait while an index lags behind them, and then go on', async (t) => {
  const { cluster, connect } = oneGroup(9);
  const { backpressure } = cluster.leader().server;
  const client = connect();
  client.call(...CREATE);
  client.send(...fill(1500));
  cluster.until('writes wait', () => backpressure.isOn);
  t.same(pipeline(connect(), [words('DEL d:1'), COUNT]), [1, [1499]]);
});

t.test(
  'indexing of written keys pauses while the memory is full, and deletions pass',
  async (t) => {
    const { cluster, connect } = oneGroup(10);
    const { facts, node } = cluster.leader().server;
    const client = connect();
    client.call(...words('FT.CREATE i SCHEMA t TAG'));
    Object.defineProperty(facts.memory, 'isExhausted', { value: true, configurable: true });
    client.call(
      'EVAL',
      "for i = 1, 600 do redis.call('HSET', i, 't', 'x,' .. i .. ARGV[1]) end",
      0,
      'y'.repeat(30_000),
    );
    t.match(text(client.call(...COUNT, 'TIMEOUT', 50)), /OOM .* to build the index/);
    t.ok(indexesOf(node.replica.keyspace).bytes < 10 * 2 ** 20);
    t.equal(client.call('DEL', 1), 1);
    Reflect.deleteProperty(facts.memory, 'isExhausted');
    t.same(client.call(...COUNT), [599]);
  },
);
