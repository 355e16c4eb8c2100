/** Settings, temporary indexes and SKIPINITIALSCAN, where they meet failovers and groups. */
import t from 'tap';
import { exec, pipeline, threeGroups } from '../cross-group/three-groups.ts';
import { pass, scene } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

const words = (line) => line.split(' ');
const text = (reply) => JSON.stringify(reply);
const say = (client, ...lines) => pipeline(client, lines.map(words)).at(-1);
const MAIN_PORT = 6379;
const AMBIGUOUS = ['FT.SEARCH', 'i', '-@g:{x} @n:[1 5]', 'NOCONTENT'];
const SETUP = ['FT.CREATE i SCHEMA g TAG n NUMERIC', 'HSET a g y n 9'];
const SCRIPT = "redis.call('INCR', 'c') return redis.call(unpack(ARGV))";

function oneGroup(seed, options = []) {
  const { cluster } = scene(seed, [...STANDALONE, '--raft.follower-reads', 'yes', ...options]);
  const follower = () => cluster.nodes.find((node) => !node.leads);
  const connect = (node = follower(), port = undefined) =>
    new PlainClient(cluster.simulation, node, port);
  return { cluster, follower, connect };
}

t.test("the leader's dialect holds at once, on all nodes", async (t) => {
  const { cluster, connect, follower } = oneGroup(1);
  const [client, direct] = [connect(), connect(cluster.leader(), MAIN_PORT)];
  say(client, ...SETUP);
  say(connect(follower(), MAIN_PORT), 'CONFIG SET search-default-dialect 3');
  t.same(client.call(...AMBIGUOUS), [1, 'a']);
  say(direct, 'CONFIG SET search-default-dialect 2');
  t.same(direct.call(...AMBIGUOUS), [0]);
  t.same(client.call('EVAL', SCRIPT, 0, ...AMBIGUOUS), [0]);
  t.equal(say(client, 'FT.CONFIG SET default_dialect 1'), 'OK');
  t.same(client.call(...AMBIGUOUS), [1, 'a']);
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('FT.CONFIG has the names and replies of Redis', async (t) => {
  const client = oneGroup(2).connect();
  t.same(say(client, 'FT.CONFIG GET MAXSEARCHRESULTS'), [['MAXSEARCHRESULTS', '1000000']]);
  t.same(say(client, 'FT.CONFIG SET MAXSEARCHRESULTS -1', 'FT.CONFIG GET maxsearchresults'), [
    ['MAXSEARCHRESULTS', 'unlimited'],
  ]);
  t.same(say(client, 'CONFIG GET search-max-search-results'), ['search-max-search-results', '-1']);
  t.same(say(client, 'FT.CONFIG GET NOTHING'), []);
  t.same(say(client, 'MULTI', 'FT.CONFIG GET TIMEOUT', 'EXEC'), [[['TIMEOUT', '500']]]);
  t.match(Object.fromEntries(say(client, 'FT.CONFIG GET *')), {
    EXTLOAD: null,
    NOGC: 'false',
    TIMEOUT: '500',
  });
  t.match(say(client, 'FT.CONFIG HELP TIMEOUT'), [
    ['TIMEOUT', 'Description', /search-timeout/, 'Value', '500'],
  ]);
  t.match(text(say(client, 'FT.CONFIG SET NOTHING 1')), /Invalid option/);
  t.match(text(say(client, 'FT.CONFIG SET MINSTEMLEN 2')), /not supported/);
  say(
    client,
    'ACL SETUSER u on nopass +@all -@admin',
    'ACL SETUSER v on nopass +ft.config',
    'AUTH u x',
  );
  t.match(text(say(client, 'FT.CONFIG SET TIMEOUT 0')), /NOPERM/);
  t.equal(say(client, 'AUTH v x', 'FT.CONFIG SET TIMEOUT 0'), 'OK');
});

t.test('groups do not mix dialects, and DD ignores the maximum', async (t) => {
  const { s, connect } = threeGroups(3);
  const [client, plain] = [connect(), connect(undefined, MAIN_PORT)];
  say(client, ...SETUP, 'HSET b g y n 8', 'HSET c g y n 7');
  say(connect(s.leader(1), MAIN_PORT), 'CONFIG SET search-default-dialect 2');
  t.match(text(plain.call(...AMBIGUOUS)), /TRYAGAIN.*differ in search-default-dialect/);
  t.same(plain.call(...AMBIGUOUS, 'DIALECT', '2'), [0]);
  say(client, 'CONFIG SET search-default-dialect 2 search-max-search-results 2');
  t.same(client.call(...AMBIGUOUS), [0]);
  t.same(say(client, 'FT.SEARCH i * NOCONTENT SORTBY n'), [3, 'c', 'b']);
  t.equal(say(client, 'FT.DROPINDEX i DD', 'DBSIZE'), 0);
});

t.test('a profile has a part for each group, with times unless it is in the log', async (t) => {
  const { s, connect } = threeGroups(4);
  const client = connect();
  say(client, ...SETUP, 'HSET b g y n 8');
  const [result, [, groups]] = say(client, 'FT.PROFILE i SEARCH QUERY @g:{y} NOCONTENT SORTBY n');
  t.same(result, [2, 'b', 'a']);
  t.same(
    groups.map((group) => group[0]),
    Array(3).fill('Total profile time'),
  );
  t.same(groups.map((group) => group[5].at(-1)).sort(), [0, 1, 1]);
  const counting = words('FT.PROFILE i AGGREGATE QUERY * GROUPBY 0 REDUCE COUNT 0 AS c');
  const [, [rows, [, logged]]] = exec(client, words('HSET c g y'), counting);
  t.same([rows, logged.length], [[1, ['c', '3']], 3]);
  t.equal(say(client, 'FT.EXPLAIN i *'), '<WILDCARD>\n');
  t.equal(new Set(s.groups[0].converge()).size, 1);
});

t.test('a temporary index lives while it is used, also through a failover', async (t) => {
  const { cluster, connect, follower } = oneGroup(5);
  const survivor = follower();
  const client = connect(survivor);
  say(
    client,
    'FT.CREATE i PREFIX 1 d: TEMPORARY 3 SCHEMA t TAG',
    'FT.ALIASADD a i',
    'HSET d:1 t x',
    'HSET e t x',
  );
  for (const use of ['FT.SEARCH a *', 'FT.INFO i', 'HSET d:2 t x', 'FT.EXPLAIN i *']) {
    pass(cluster, 2000);
    say(client, use);
  }
  pass(cluster, 2000);
  const old = cluster.leader();
  old.crash('kill');
  t.same(say(client, 'FT._LIST'), ['i']);
  old.restart();
  pass(cluster, 2000);
  t.same(say(client, 'FT._LIST'), ['i']);
  pass(cluster, 1500);
  t.same([say(client, 'FT._LIST'), say(client, 'KEYS *')], [[], ['e']]);
  t.match(text(say(client, 'FT.ALIASDEL a')), /does not exist/);
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('reading a cursor keeps a temporary index, in one group and in several', async (t) => {
  const [one, three] = [oneGroup(10), threeGroups(11)];
  for (const [client, cluster] of [
    [one.connect(), one.cluster],
    ...[0, 1, 2].map((i) => [three.connect(three.s.leader(i)), three.s.groups[0]]),
  ]) {
    say(
      client,
      'FT.CREATE i TEMPORARY 2 SCHEMA t TAG',
      ...[...'abcdefg'].map((key) => `HSET ${key} t x`),
    );
    const [, id] = say(client, 'FT.AGGREGATE i * LOAD 1 @t WITHCURSOR COUNT 1');
    for (let i = 0; i < 5; i++) {
      pass(cluster, 1500);
      t.match(say(client, `FT.CURSOR READ i ${id}`), [Array, id]);
    }
    t.equal(say(client, 'FT.DROPINDEX i'), 'OK');
  }
});

t.test('only a user who may write its keys gets a temporary index', async (t) => {
  const create = 'FT.CREATE j PREFIX 1 d: TEMPORARY 1 SCHEMA t TAG';
  for (const { connect } of [oneGroup(12), threeGroups(13)]) {
    const [admin, reader, writer] = [connect(), connect(), connect()];
    say(
      admin,
      'ACL SETUSER r on nopass +@all %R~* ~mine',
      'ACL SETUSER w on nopass +@all ~d:*',
      'FT.CREATE i PREFIX 1 d: SKIPINITIALSCAN TEMPORARY 99 SCHEMA t TAG',
      'FT.ALIASADD a i',
    );
    say(reader, 'AUTH r x');
    for (const line of [create, 'FT.ALTER i SCHEMA ADD u TAG', 'FT.ALTER a SCHEMA ADD u TAG'])
      for (const reply of [
        say(reader, line),
        exec(reader, words(line)),
        exec(reader, words('SET mine 1'), words('GET b'), words(line)),
        reader.call('EVAL', 'return redis.call(unpack(ARGV))', 0, ...words(line)),
      ])
        t.match(text(reply), /NOPERM/, line);
    t.same(say(admin, 'FT._LIST'), ['i']);
    t.equal(say(reader, 'FT.CREATE lasting SCHEMA t TAG'), 'OK');
    t.equal(say(writer, 'AUTH w x', create), 'OK');
    t.equal(say(writer, 'FT.ALTER i SCHEMA ADD u TAG'), 'OK');
  }
});

t.test('a large temporary index takes its documents along in batches', async (t) => {
  const { cluster, connect } = oneGroup(6);
  const client = connect();
  const fill = ['EVAL', "for i = 1, 1200 do redis.call('HSET', i, 't', 'x') end", 0];
  for (const end of [() => pass(cluster, 3000), () => say(client, 'FT.DROPINDEX i')]) {
    pipeline(client, [words('FT.CREATE i TEMPORARY 2 SCHEMA t TAG'), fill]);
    end();
    t.same([say(client, 'FT._LIST'), say(client, 'DBSIZE')], [[], 0]);
  }
});

t.test('a write in any group keeps a temporary index in all', async (t) => {
  const { s, connect } = threeGroups(7);
  const client = connect();
  const create = [
    'FT.CREATE i TEMPORARY 2 SCHEMA t TAG',
    ...[...'abc'].map((key) => `HSET ${key} t x`),
  ];
  say(client, ...create);
  for (let i = 0; i < 5; i++) {
    pass(s.groups[0], 1500);
    say(client, `HSET a t ${i}`);
  }
  t.equal(say(client, 'DBSIZE'), 3);
  pass(s.groups[0], 5000);
  t.same(
    [0, 1, 2].map((i) => say(connect(s.leader(i), MAIN_PORT), 'FT._LIST')),
    [[], [], []],
  );
  t.equal(say(client, 'DBSIZE'), 0);
  t.same([say(client, ...create, 'FT.DROPINDEX i'), say(client, 'DBSIZE')], ['OK', 0]);
});

t.test('SKIPINITIALSCAN begins at its place in a transaction', async (t) => {
  const client = oneGroup(9).connect();
  const lines = ['HSET a t x', 'FT.CREATE i SKIPINITIALSCAN SCHEMA t TAG', 'HSET b t x'];
  exec(client, ...lines.map(words));
  t.same(say(client, 'FT.SEARCH i * NOCONTENT'), [1, 'b']);
});

t.test('SKIPINITIALSCAN leaves out an earlier transaction that a group applies late', async (t) => {
  const { s, connect, ledger, until } = threeGroups(1, [1, 1, 1]);
  const [client, writer] = [connect(), s.leader(1)];
  for (const line of ['MULTI', 'HSET c g x', 'HSET a g x', 'EXEC']) client.send(...words(line));
  until(() => ledger(2).decisions.size > 0);
  writer.crash('power');
  t.same([1, 2, 3, 4].map(() => client.next()).at(-1), [1, 1]);
  // Without its coordinator, the writer learns the outcome only when it asks.
  s.leader(0).crash('power');
  const admin = connect(s.leader(2));
  t.equal(say(admin, 'FT.CREATE i SKIPINITIALSCAN SCHEMA g TAG'), 'OK');
  writer.restart();
  s.groups[0].nodes[0].restart();
  s.pass(10_000);
  t.same(say(admin, 'FT.SEARCH i * NOCONTENT'), [0]);
  t.same(say(admin, 'HSET c g y', 'FT.SEARCH i * NOCONTENT'), [1, 'c']);
});

t.test('SKIPINITIALSCAN has the same documents after moves, snapshots and restarts', async (t) => {
  const { s, connect, until } = threeGroups(8, [1, 1, 3]);
  const client = connect(s.leader(1));
  const write = (name) => {
    say(client, `HSET {b}${name} t x`);
    const script = "for i = 1, 4000 do redis.call('HSET', KEYS[1], i, string.rep('v', 100)) end";
    client.call('EVAL', script, 1, `{b}${name}-large`);
  };
  write('old');
  say(client, 'FT.CREATE i SKIPINITIALSCAN SCHEMA t TAG');
  write('between');
  say(client, 'FT.CREATE j SKIPINITIALSCAN SCHEMA t TAG');
  write('new');
  const found = () =>
    [...'ij'].map((index) =>
      say(client, `FT.SEARCH ${index} * NOCONTENT SORTBY __key`)
        .slice(1)
        .join(' ')
        .replaceAll('{b}', ''),
    );
  const expected = ['between between-large new new-large', 'new new-large'];
  t.same(found(), expected);
  const late = s.groups[2].nodes.find((node) => node !== s.leader(2));
  late.crash('kill');
  const move = (from, to) => {
    connect(s.leader(from)).send('RAFT.SLOTS', 'MOVE', s.id(to), '3300');
    until(() => s.view(s.leader(to)).serves(3300));
  };
  move(0, 2);
  t.same(found(), expected);
  say(connect(s.leader(2), MAIN_PORT), 'RAFT.DEBUG COMPACT');
  late.restart();
  t.equal(new Set(s.groups[2].converge()).size, 1);
  for (const node of s.groups[2].nodes) node.crash('kill');
  for (const node of s.groups[2].nodes) node.restart();
  t.same(found(), expected);
  say(client, 'HSET {b}old t y');
  move(2, 1);
  t.same(
    found(),
    expected.map((keys) => `${keys} old`),
  );
});
