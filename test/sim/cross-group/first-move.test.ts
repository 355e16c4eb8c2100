/** Commands that arrive before their node knows that the cluster is sharded, and run afterwards. */
import t from 'tap';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { pipeline } from './three-groups.ts';

const SMALL_APPENDS = ['--raft.append-req-max-count', '2', '--raft.append-req-max-size', '300'];

/** One group with the keys `b` and `f`. `move` gives `f` to a second one. */
function unsharded(options: string[] = []) {
  const s = new ShardedCluster(new Simulation({ seed: 1 }), [...STANDALONE, ...options]);
  const [leader, ...followers] = s.start(3, ['--cluster-enabled', 'no']).nodes;
  const { host, port } = leader.address;
  s.must(leader, 'RAFT.CLUSTER', 'INIT');
  for (const node of followers) s.must(node, 'RAFT.CLUSTER', 'JOIN', `${host}:${port}`);
  const [target] = s.start(1).nodes;
  s.must(leader, 'SADD', 'b', 'f');
  s.must(leader, 'SET', 'f', 'moved');
  s.pass(2000);
  const move = () => {
    s.must(target, 'CLUSTER', 'MEET', host, port);
    s.must(target, 'CLUSTER', 'SETSLOT', 0, 'IMPORTING', s.must(leader, 'CLUSTER', 'MYID'));
    s.must(leader, 'RAFT.SLOTS', 'MOVE', s.id(1), 3168);
  };
  return { s, leader, follower: followers[0], move };
}

/** A follower that needs a while to hear of the move. */
function lagging(followerReads: string) {
  const options = [...SMALL_APPENDS, '--raft.follower-reads', followerReads];
  const { s, leader, follower, move } = unsharded(options);
  const { network } = s.simulation;
  const latency = { ...network.options.latency, minimum: 50 };
  network.setLatency(leader.machine.name, follower.machine.name, latency);
  for (let i = 0; i < 6; i++) {
    s.must(leader, 'SET', 'x'.repeat(300), '1');
    s.must(leader, 'DEL', 'x'.repeat(300));
  }
  move();
  const isUnaware = () => follower.server.node.replica.keyspace.slots === null;
  return { connect: () => new PlainClient(s.simulation, follower), isUnaware };
}

/** Pipelines, and their replies. */
const READS = [
  ['KEYS *', [['b', 'f']]],
  ['DBSIZE', [2]],
  ['EXISTS b f; DBSIZE', [2, 2]],
  ['GET f; DBSIZE', ['moved', 2]],
  ['DBSIZE; SET f moved; GET f', [2, 'OK', 'moved']],
  ['MULTI; DBSIZE; EXEC', ['OK', 'QUEUED', [2]]],
  ["EVAL_RO return(redis.call('dbsize')) 0", [2]],
  ["EVAL_RO return(redis.call('get','f')) 1 b", ['moved']],
  ['SORT_RO b ALPHA GET *', [['moved']]],
] as const;
const sorted = (reply) => reply?.toSorted?.() ?? reply;

for (const followerReads of ['yes', 'no']) {
  t.test(`a lagging follower sees all keys, with follower-reads ${followerReads}`, async (t) => {
    const { connect, isUnaware } = lagging(followerReads);
    const clients = READS.map(() => connect());
    const scanner = connect();
    t.ok(isUnaware());
    for (const [i, [lines]] of READS.entries())
      for (const line of lines.split('; ')) clients[i].send(...line.split(' '));
    let [cursor, keys] = scanner.call('SCAN', 0, 'COUNT', 100);
    while (Number(cursor) > 0) {
      const [next, more] = scanner.call('SCAN', cursor, 'COUNT', 100);
      [cursor, keys] = [next, [...keys, ...more]];
    }
    t.same(sorted(keys), ['b', 'f']);
    for (const [i, [lines, replies]] of READS.entries())
      t.same(
        replies.map(() => sorted(clients[i].next())),
        replies,
        lines,
      );
  });
}

t.test('a lagging follower flushes all groups', async (t) => {
  const { connect, isUnaware } = lagging('yes');
  const client = connect();
  t.ok(isUnaware());
  t.same(pipeline(client, [['FLUSHALL'], ['EXISTS', 'b', 'f']]), ['OK', 0]);
});
