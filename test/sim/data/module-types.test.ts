import t from 'tap';
import { limitsOf } from '../../../src/commands/limits/stored.ts';
import { DEFAULT_LIMITS } from '../../../src/keyspace/limits.ts';
import { Dataset } from '../../redis-files/fixture.ts';
import { following } from '../follow/followed.ts';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass, pipeline, scene } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { nodesAgree, restartFromSnapshot, say } from './talk.ts';

const LEVEL_2 = ['--raft.max-feature-level', '2'];
const FILTER = new Dataset([['BF.INSERT', 'b', 'CAPACITY', '1', 'NONSCALING', 'ITEMS', 'x']]);

t.test('filters and their settings take effect when the level rises to 3', async (t) => {
  const s = scene(1, LEVEL_2);
  const dump = FILTER.call('DUMP', 'b') as string;
  // The reply of release 0.2.
  const error =
    'ERR Bad data format: the payload holds a module value (such as JSON, a Bloom filter or a vector set), which balsa does not support';
  t.equal(say(s, 'CONFIG SET bf-error-rate 2e-7 bf-initial-size 7 bf-expansion-factor 0'), 'OK');
  t.match(say(s, 'CONFIG SET bf-error-rate 1'), { error: /between 0 and 1/ });
  t.same(
    [say(s, 'RESTORE b 0', dump), say(s, 'RESTORE b 0', dump, 'REPLACE')],
    [{ error }, { error }],
  );
  t.equal(limitsOf(s.leader.server.node.replica.keyspace), DEFAULT_LIMITS);
  for (const { address } of s.cluster.nodes)
    pipeline(s.cluster, s.cluster.client([address]), [
      'CONFIG',
      'SET',
      'raft.max-feature-level',
      '3',
    ]);
  pass(s.cluster, 3000);
  t.same(
    [say(s, 'RESTORE b 0', dump), say(s, 'BF.ADD k x'), say(s, 'BF.INFO k EXPANSION')],
    ['OK', 1, [null]],
  );
  t.match(say(s, 'BF.DEBUG k'), ['size:1', /capacity:7 size:1 ratio:2e-07/]);
  restartFromSnapshot(s);
  t.ok(nodesAgree(s));
});

t.test('a filter stays in its group until the target of a move has level 3', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 2 }));
  s.start(1, []);
  s.start(1, LEVEL_2);
  s.form([1, 1]);
  const move = (): unknown => s.call(s.leader(0), 'RAFT.SLOTS', 'MOVE', s.id(1), '0-4000');
  s.must(s.leader(0), 'BF.ADD', 'b', 'x');
  t.match(JSON.stringify(move()), /type needs feature level 3/);
  t.equal(s.call(s.leader(0), 'BF.EXISTS', 'b', 'x'), 1);
  s.must(s.leader(1), 'CONFIG', 'SET', 'raft.max-feature-level', 3);
  s.pass(3000);
  move();
  t.equal(s.call(s.leader(1), 'BF.EXISTS', 'b', 'x'), 1);
});

t.test('so does a stream with producers, until the target has level 5', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 2 })).form([1]);
  s.must(s.leader(0), 'XADD', 'b', 'IDMP', 'shop', '1', '*', 'item', 'book');
  s.link(s.start(1, ['--raft.max-feature-level', '4']));
  s.pass(3000);
  const reply = s.call(s.leader(0), 'RAFT.SLOTS', 'MOVE', s.id(1), '0-4000');
  t.match(JSON.stringify(reply), /If it is below feature level 5, upgrade its nodes/);
  t.equal(s.call(s.leader(0), 'XLEN', 'b'), 1);
});

t.test('nor does a command across groups carry such a stream to an older group', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 2 }), STANDALONE).form([1]);
  s.must(s.leader(0), 'XADD', 'a', 'IDMP', 'shop', '1', '*', 'item', 'book');
  s.link(s.start(1, ['--raft.max-feature-level', '4']));
  s.pass(3000);
  s.must(s.leader(0), 'RAFT.SLOTS', 'MOVE', s.id(1), '0-4000');
  const client = new PlainClient(s.simulation, s.leader(0));
  // The group with the larger values runs the command.
  for (const size of [1, 100_000]) {
    client.call('SET', 'b', 'x'.repeat(size));
    t.match(client.call('RENAME', 'a', 'b'), /^-ERR copying a stream .* level 5 in all groups/);
    t.same([client.call('XLEN', 'a'), client.call('STRLEN', 'b')], [1, size]);
  }
});

t.test("a source's filter is followed, also past an item that it had no room for", async (t) => {
  const { source, ask, caughtUp } = following(3, (source) => {
    source.file = FILTER.rdb();
  });
  caughtUp();
  source.write(['BF.ADD', 'b', 'y'], ['BF.ADD', 'c', 'y']);
  caughtUp();
  t.same(ask(['BF.MEXISTS', 'b', 'x', 'y'], ['BF.CARD', 'c']), [[1, 0], 1]);
});
