import t from 'tap';
import { addressOf, ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { statusAt } from './cloning.ts';

const EXTERNAL = ['--raft.sharding', 'yes', '--raft.external-sharding', 'yes'];

t.test("the status finds slots that an orchestrator's maps give to two groups", async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 1 }), EXTERNAL);
  s.start(1, ['--raft.slot-config', '0:8191']).form('a'.repeat(32));
  s.start(1, ['--raft.slot-config', '8192:16383']).form('b'.repeat(32));
  s.pass(200);
  const [a, b] = s.nodes;
  const group = (i, first, last) => [
    s.id(i),
    1,
    1,
    first,
    last,
    1,
    0,
    s.call(s.nodes[i], 'CLUSTER', 'MYID'),
    addressOf(s.nodes[i]),
  ];
  const divide = (node, at) =>
    s.must(node, 'RAFT.SHARDGROUP', 'REPLACE', 2, ...group(0, 0, at - 1), ...group(1, at, 16383));
  divide(a, 8192);
  divide(b, 8000);
  t.match(await statusAt(s, a), /aaaaaaaa and bbbbbbbb both serve slots 8000-8191.*exit 1/s);
  divide(b, 8192);
  t.match(await statusAt(s, a), /exit 0/);
});
