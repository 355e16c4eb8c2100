/** The source deletes the last fields of a hash after their deadlines have passed here too. */
import t from 'tap';
import { FOLLOW_ENTRY } from '../../../src/commands/follow/follow-entry.ts';
import { followState } from '../../../src/commands/follow/state.ts';
import { Args } from '../../../src/resp/args.ts';
import type { Command } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import { catchUp, contentOf, SimReplica } from '../feed/sim-replica.ts';
import { pass, pipeline } from '../scene.ts';
import type { SimNode } from '../sim-cluster.ts';
import { type Followed, following } from './followed.ts';

const LEVEL_2 = ['--raft.max-feature-level', '2'];

function emptied(options: string[], keys: readonly string[] = ['s'], fields = 1): Followed {
  const made = following(SEED, () => {}, options);
  const { cluster, source, caughtUp } = made;
  const names = Array.from({ length: fields }, (_, i) => `f${i}`);
  for (const key of keys) {
    source.write(['HSET', key, ...names.flatMap((name) => [name, '1'])]);
    source.write(['HPEXPIRE', key, '300', 'FIELDS', `${fields}`, ...names]);
  }
  caughtUp();
  pass(cluster, 2000);
  for (const key of keys) source.write(['HDEL', key, ...names]);
  caughtUp();
  return made;
}

for (const fields of [1, 600]) {
  t.test(`a hash of ${fields} goes with its last field`, async (t) => {
    const { source, ask, caughtUp } = emptied([], ['s'], fields);
    t.same(ask(['DBSIZE']), [0]);
    source.write(['HSET', 's', 'b', '2']);
    caughtUp();
    t.same(ask(['HGETALL', 's'], ['DBSIZE']), [['b', '2'], 1]);
  });
}

t.test('level 2 still counts the key, but any write may take its name', async (t) => {
  const { cluster, source, ask, caughtUp } = emptied(LEVEL_2, ['a', 'b', 'c', 'd']);
  t.same(ask(['DBSIZE'], ['EXISTS', 'a']), [4, 0]);
  const writes: Command[] = [
    ['HSET', 'a', 'b', '2'],
    ['RPUSH', 'b', 'x'],
    ['SET', 'e', 'v'],
    ['RENAME', 'e', 'c'],
    ['COPY', 'a', 'd'],
  ];
  source.write(...writes);
  caughtUp();
  t.same(ask(['HGETALL', 'a'], ['LLEN', 'b'], ['GET', 'c'], ['HGETALL', 'd'], ['DBSIZE']), [
    ['b', '2'],
    1,
    'v',
    ['b', '2'],
    4,
  ]);
  t.equal(new Set(cluster.converge()).size, 1);
});

t.test('a replica drops it when another type takes its name', async (t) => {
  const { cluster, source, caughtUp } = following(SEED, () => {}, LEVEL_2);
  caughtUp();
  const replica = new SimReplica(cluster, [cluster.leader().address]);
  catchUp(cluster, replica);
  source.write(['HSET', 's', 'a', '1'], ['HPEXPIRE', 's', '300', 'FIELDS', '1', 'a']);
  pass(cluster, 2000);
  source.write(['HDEL', 's', 'a'], ['RPUSH', 's', 'x']);
  caughtUp();
  const content = contentOf(catchUp(cluster, replica));
  t.same(contentOf(replica.keyspace), content);
});

t.test('what level 2 has left goes at the cut-over', async (t) => {
  const { cluster, ask } = emptied(LEVEL_2);
  t.same(ask(['REPLICAOF', 'NO', 'ONE']), ['OK']);
  pass(cluster, 1000);
  t.same(ask(['DBSIZE'], ['HSET', 's', 'b', '2']), [0, 1]);
});

for (const fields of [1, 600]) {
  t.test(`what level 2 has left of ${fields} is the same after a restart`, async (t) => {
    const { cluster, followers, source, ask, caughtUp } = emptied(LEVEL_2, ['s', 't'], fields);
    const node = followers[0] as SimNode;
    pass(cluster, 500);
    t.same(pipeline(cluster, cluster.client([node.address]), ['SAVE']), ['OK']);
    node.crash('kill');
    node.restart();
    source.write(['RPUSH', 's', 'x']);
    caughtUp();
    pass(cluster, 3000);
    ask(['REPLICAOF', 'NO', 'ONE']);
    pass(cluster, 3000);
    t.same([ask(['DBSIZE']), new Set(cluster.converge()).size], [[1], 1]);
    t.equal(node.server?.node.replica?.repair.count, 0);
  });
}

/** The entry that 0.2 appends for REPLICAOF NO ONE. */
function cutOverAsBefore(cluster) {
  const leader = cluster.leader();
  const { replica } = leader.server.node;
  const { attempt } = followState(replica.keyspace);
  const operation = JSON.stringify({ kind: 'promote', isForced: false, attempt });
  leader.machine.call(() => {
    replica.appender.own(Args.of([FOLLOW_ENTRY, operation, '']));
    replica.touch();
  });
  pass(cluster, 500);
}

function restartFromSnapshot(cluster, node) {
  pipeline(cluster, cluster.client([node.address]), ['SAVE']);
  node.crash('kill');
  node.restart();
  pass(cluster, 1000);
}

t.test('after a cut-over by 0.2 it is a key, so that later entries replay alike', async (t) => {
  const { cluster, followers, ask } = emptied(LEVEL_2, ['s', 't']);
  restartFromSnapshot(cluster, followers[0]);
  cutOverAsBefore(cluster);
  restartFromSnapshot(cluster, followers[1]);
  t.same(ask(['SET', 's', 'refused', 'NX'], ['HSET', 's', 'f', 'v'], ['DBSIZE']), [null, 1, 2]);
  t.equal(new Set(cluster.converge()).size, 1);
  for (const node of cluster.nodes)
    pipeline(cluster, cluster.client([node.address]), [
      'CONFIG',
      'SET',
      'raft.max-feature-level',
      '0',
    ]);
  pass(cluster, 3000);
  t.same(ask(['HGETALL', 's'], ['EXISTS', 't'], ['DBSIZE']), [['f', 'v'], 0, 1], 'until level 3');
  t.equal(new Set(cluster.converge()).size, 1);
  for (const node of cluster.nodes) t.equal(node.server.node.replica.repair.count, 0);
});
