import t from 'tap';
import { statusAt } from '../copies/cloning.ts';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { isFormed, loseVolume } from './peers-cluster.ts';

const EXPLICIT = ['--raft.auto-init', 'no'];
const INIT = ['RAFT.CLUSTER', 'INIT'];

function emptyPeers(seed) {
  const s = new ShardedCluster(new Simulation({ seed }));
  return {
    s,
    group: s.start(3, ['--raft.peers', 'node1:6379,node2:6379,node3:6379', ...EXPLICIT]),
  };
}

function wipe(nodes) {
  for (const node of nodes) loseVolume(node);
  for (const node of nodes) node.restart();
}

t.test('a wiped group grants no held lock, although no other group can call it', async (t) => {
  const { s, group } = emptyPeers(1);
  t.equal(s.call(group.node(1), ...INIT, 'a'.repeat(32)), `OK ${'a'.repeat(32)}`);
  group.until('it has formed', () => isFormed(group));
  s.pass(500);
  s.link(s.start(1));
  s.settle();
  t.equal(s.move(0, 1, '8192-16383'), 'OK');
  const other = s.leader(1);
  s.must(other, 'SET', '{a}lock', 'first');
  t.notMatch(await statusAt(s, other), /would take slots/);
  other.crash('kill');
  wipe(group.nodes);
  s.pass(8000);
  for (const node of group.nodes)
    t.match(s.call(node, 'SET', '{a}lock', 'second', 'NX'), /^-NOCLUSTER/);
  other.restart();
  s.pass(2000);
  t.match(s.call(group.node(0), ...INIT), /^-ERR no cluster was created.*expects its group/);
});

t.test('the command needs all peers, and does not outlast its error', async (t) => {
  const { s, group } = emptyPeers(2);
  group.node(2).crash('kill');
  t.match(s.call(group.node(0), ...INIT), /^-ERR no cluster was created.*node3:6379/);
  group.node(2).restart();
  s.pass(3000);
  t.match(s.call(group.node(0), 'GET', 'k'), /^-NOCLUSTER/);
});

t.test(
  'sent to all peers at once, it founds one cluster, which a wiped member joins by itself',
  async (t) => {
    for (let seed = 1; seed <= 5; seed++) {
      const { s, group } = emptyPeers(seed);
      const replies = [];
      s.pass(1200);
      for (const node of group.nodes)
        s.client(node).send(INIT, ({ reply }) => replies.push(reply.text.split(' ')[0]));
      group.until('it has formed', () => isFormed(group) && replies.length === 3);
      t.same(replies.sort(), ['ERR', 'ERR', 'OK']);
      wipe([group.node(0)]);
      group.until('it is whole again', () => isFormed(group));
    }
  },
);

t.test('a lone server waits for the command too', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 3 }));
  const [node] = s.start(1, ['--raft.init', 'yes', ...EXPLICIT]).nodes;
  s.pass(3000);
  t.match(s.call(node, 'SET', 'k', 'v'), /^-NOCLUSTER/);
  s.must(node, ...INIT);
  t.equal(s.call(node, 'SET', 'k', 'v'), 'OK');
});
