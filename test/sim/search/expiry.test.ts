/** The end of a temporary index, where it meets uses, pauses, failovers and groups. */
import t from 'tap';
import { pipeline, threeGroups } from '../cross-group/three-groups.ts';
import { pass, scene } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

const words = (line) => line.split(' ');
const say = (client, ...lines) => pipeline(client, lines.map(words)).at(-1);
const isGone = (reply) => /no such index|unknown index/i.test(JSON.stringify(reply));

function oneGroup(seed) {
  const { cluster } = scene(seed, STANDALONE);
  const connect = (node, port = undefined) => new PlainClient(cluster.simulation, node, port);
  return { cluster, connect };
}

t.test('a use that a pause has held renews the index', async (t) => {
  const { cluster, connect } = oneGroup(1);
  const client = connect(cluster.leader(), 6379);
  for (const [mode, use] of [
    ['ALL', 'FT.SEARCH i *'],
    ['WRITE', 'HSET d t y'],
  ]) {
    say(client, 'HSET d t x', 'FT.CREATE i TEMPORARY 2 SCHEMA t TAG');
    say(client, `CLIENT PAUSE 3000 ${mode}`);
    t.notOk(isGone(say(client, use)));
    pass(cluster, 1500);
    t.same(say(client, 'FT._LIST'), ['i'], mode);
    pass(cluster, 1000);
    t.equal(say(client, 'DBSIZE'), 0);
  }
});

t.test('a use at the last moment renews the index, or comes after it', async (t) => {
  const { cluster, connect } = oneGroup(2);
  const client = connect(cluster.leader());
  const count = 120;
  for (const use of [
    (i) => ['FT.SEARCH', i, '*'],
    (i) => ['EVAL', "return redis.call('FT.' .. 'INFO', ARGV[1])", 0, i],
    (i) => ['HSET', `${i}:`, 't', 'y'],
  ]) {
    const names = Array.from({ length: count }, (_, i) => `${i}`);
    const create = (i) => `FT.CREATE ${i} PREFIX 1 ${i}: TEMPORARY 1 SCHEMA t TAG`;
    say(client, ...names.flatMap((i) => [`HSET ${i}: t x`, create(i)]));
    pass(cluster, 900);
    const succeeded = names.filter((i) => {
      pass(cluster, 2);
      return !isGone(client.call(...use(i)));
    });
    pass(cluster, 150);
    t.ok(say(client, 'FT._LIST').length > 0, 'some came in time');
    t.equal(client.call('EXISTS', ...succeeded.map((i) => `${i}:`)), succeeded.length);
    t.ok(say(client, 'FT._LIST').length < count, 'some came too late');
    say(client, 'FLUSHALL');
  }
});

t.test('a large index goes at once, and a new leader deletes its old documents', async (t) => {
  const { cluster, connect } = oneGroup(3);
  const old = cluster.leader();
  const client = connect(cluster.nodes.find((node) => node !== old));
  say(client, 'HSET d:skipped n 1');
  say(client, 'FT.CREATE i PREFIX 1 d: SKIPINITIALSCAN FILTER @n!=2 TEMPORARY 2 SCHEMA n NUMERIC');
  say(client, 'HSET d:filtered n 2', 'HSET d:failed n x', 'SET d:string 1', 'HSET other n 1');
  client.call('EVAL', "for i = 1, 5000 do redis.call('HSET', 'd:' .. i, 'n', 1) end", 0);
  pass(cluster, 1900);
  for (let i = 0; i < 2000 && say(client, 'DBSIZE') === 5005; i++) pass(cluster, 1);
  t.ok(isGone(say(client, 'FT.SEARCH i *')));
  say(client, 'HSET d:1 n 3', 'HSET d:new n 1');
  t.ok(say(client, 'DBSIZE') > 500, 'the deletion is under way');
  old.crash('kill');
  old.restart();
  pass(cluster, 5000);
  const kept = 'd:1 d:failed d:filtered d:new d:skipped d:string other';
  t.same(say(client, 'KEYS *').sort(), words(kept));
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('SWAPDB ends the deletion of documents, and the next one runs', async (t) => {
  const { cluster, connect } = oneGroup(6);
  const client = connect(cluster.leader());
  const fill = (prefix, count) =>
    client.call(
      'EVAL',
      `for i = 1, ${count} do redis.call('HSET', '${prefix}' .. i, 'n', 1) end`,
      0,
    );
  say(client, 'SELECT 1');
  fill('d:', 600);
  say(client, 'SELECT 0', 'FT.CREATE i PREFIX 1 d: TEMPORARY 2 SCHEMA n NUMERIC');
  fill('d:', 5000);
  pass(cluster, 1900);
  for (let i = 0; i < 2000 && say(client, 'DBSIZE') === 5000; i++) pass(cluster, 1);
  say(client, 'SWAPDB 0 1');
  say(client, 'FT.CREATE j PREFIX 1 e: TEMPORARY 1 SCHEMA n NUMERIC');
  fill('e:', 600);
  pass(cluster, 3000);
  t.equal(say(client, 'DBSIZE'), 600);
  t.ok(say(client, 'SELECT 1', 'DBSIZE') > 0, 'the swap has interrupted the deletion');
  const lastEntry = () => cluster.leader().server.node.replica.raft.last;
  const before = lastEntry();
  pass(cluster, 1000);
  t.equal(lastEntry(), before);
});

t.test('no group deletes a write of the last moment', async (t) => {
  const { s, connect } = threeGroups(4);
  const client = connect();
  const names = Array.from({ length: 30 }, (_, i) => `${i}`);
  const create = (i) => `FT.CREATE ${i} PREFIX 1 ${i}: TEMPORARY 2 SCHEMA t TAG`;
  say(client, ...names.flatMap((i) => [`HSET ${i}: t x`, create(i)]));
  pass(s.groups[0], 1800);
  for (const i of names) {
    say(client, `HSET ${i}: t y`);
    pass(s.groups[0], 30);
  }
  t.ok(say(client, 'FT._LIST').length < names.length, 'some came too late');
  t.equal(say(client, 'DBSIZE'), names.length);
});

t.test('an index outlasts the outage of a group', async (t) => {
  const { s, connect } = threeGroups(5);
  const client = connect(s.leader(0));
  say(client, 'FT.CREATE i TEMPORARY 2 SCHEMA t TAG', ...[...'abc'].map((k) => `HSET ${k} t x`));
  pass(s.groups[0], 1000);
  for (const node of s.groups[2].nodes) node.crash('kill');
  pass(s.groups[0], 6000);
  t.same(say(connect(s.leader(0), 6379), 'FT._LIST'), ['i']);
  for (const node of s.groups[2].nodes) node.restart();
  pass(s.groups[0], 10_000);
  t.same([say(client, 'FT._LIST'), say(client, 'DBSIZE')], [[], 0]);
});
