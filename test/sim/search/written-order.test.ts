import t from 'tap';
import { Journal } from '../../../src/keyspace/undo/journal.ts';
import { Harness } from '../../commands/harness.ts';
import { blob } from '../../search/model.ts';
import { exec, pipeline, threeGroups } from '../cross-group/three-groups.ts';
import { scene } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

const words = (line) => line.split(' ');
const CREATE = words(
  'FT.CREATE i SCHEMA t TAG n NUMERIC w TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2',
);
const KEYS = ['m:9', 'm:10', 'm:11', 'm:1'];
const FIELDS = ['t', 'x', 'n', '1', 'w', 'word', 'v', blob([1, 1])];
const VECTOR = ['PARAMS', '2', 'v', blob([0, 0])];
const ALL = words('FT.SEARCH i * NOCONTENT');
const SCRIPT = "for _, key in ipairs(KEYS) do redis.call('HSET', key, unpack(ARGV)) end";
const writes = (keys) => keys.map((key) => ['HSET', key, ...FIELDS]);
const script = (keys) => ['EVAL', SCRIPT, `${keys.length}`, ...keys, ...FIELDS];

/** The first three of four equal documents, as each kind of search ranks them. */
function rankings(client) {
  const search = (query, ...more) =>
    client.call('FT.SEARCH', 'i', query, ...words('NOCONTENT LIMIT 0 3'), ...more).slice(1);
  const aggregate = (query, ...more) =>
    client
      .call('FT.AGGREGATE', 'i', query, ...words('LOAD 1 @__key LIMIT 0 3'), ...more)
      .slice(1)
      .map((row) => row.at(-1));
  const fused = client.call(...words('FT.HYBRID i SEARCH word VSIM @v $v LIMIT 0 3'), ...VECTOR);
  return [
    search('@t:{x}'),
    search('word'),
    search('*', 'SORTBY', 'n'),
    search('*=>[KNN 3 @v $v]', ...VECTOR),
    aggregate('*'),
    aggregate('*=>[KNN 3 @v $v]', ...VECTOR),
    fused[3].map((row) => row[row.indexOf('__key') + 1]),
  ];
}

const asWritten = (keys) => Array(7).fill(keys.slice(0, 3));

t.test('every node ranks a transaction as written, after a snapshot and a restart', async (t) => {
  const { cluster } = scene(1, [...STANDALONE, '--raft.follower-reads', 'yes']);
  const connect = (node = cluster.leader()) => new PlainClient(cluster.simulation, node);
  const late = cluster.nodes.find((node) => !node.leads);
  late.crash('kill');
  exec(connect(), CREATE, ...writes(KEYS), words('EXPIRE m:1 100000'));
  t.same(rankings(connect()), asWritten(KEYS));
  connect().call('RAFT.DEBUG', 'COMPACT');
  late.restart();
  cluster.converge();
  const leader = cluster.leader();
  leader.crash('kill');
  leader.restart();
  t.equal(new Set(cluster.converge()).size, 1);
  for (const node of cluster.nodes) t.same(rankings(connect(node)), asWritten(KEYS));
  t.same(
    connect()
      .call(...ALL, ...words('SORTBY n DESC'))
      .slice(1),
    KEYS.toReversed(),
  );

  connect().call(...script(KEYS.toReversed()));
  t.same(rankings(connect()), asWritten(KEYS.toReversed()));
  pipeline(connect(), [words('SWAPDB 0 1'), words('SWAPDB 0 1')]);
  t.same(rankings(connect()), asWritten(KEYS.toReversed()));
});

t.test('a group keeps its order in a search of all groups', async (t) => {
  const client = threeGroups(2).connect();
  const keys = KEYS.map((key) => `{a}${key}`);
  client.call(...CREATE);
  exec(client, ...writes(keys), words('SET {b} 1'), words('SET {c} 1'));
  t.same(rankings(client), asWritten(keys));
  client.call(...script(keys.toReversed()));
  t.same(rankings(client), asWritten(keys.toReversed()));
  exec(client, words('HSET {a}z n bad'), words('HSET {a}y v bad'));
  t.match(client.call('FT.INFO', 'i').join(' '), /last indexing error key,\{a\}y/);
});

t.test('a command on several keys ranks by its last writes, and by key at level 4', async (t) => {
  for (const [level, order] of [
    [4, 'a b c'],
    [5, 'c a b'],
  ] as const) {
    const h = new Harness();
    h.keyspace.level = level;
    h.call(...words('FT.CREATE i ON JSON SCHEMA $.n AS n NUMERIC'));
    h.call(...words('JSON.MSET b $ {} c $ {} a $ {} b $.n 1'));
    t.same(h.call(...ALL), [3, ...words(order)]);
    const journal = new Journal(h.keyspace);
    h.call(...words('JSON.MSET b $ {} a $ {} c $ {}'));
    journal.rollBack();
    t.same(h.call(...ALL), [3, ...words(order)], 'a rollback restores the order');
  }
});
