import t from 'tap';
import { asMonotonicMs } from '../../src/base/ids.ts';
import type { Configuration } from '../../src/raft/configuration.ts';
import { withoutMember } from '../../src/raft/configuration.ts';
import { nodeIdFromRandom } from '../../src/raft/raft.ts';
import { Cluster } from './harness.ts';
import { Solo, TIMEOUT } from './support/solo.ts';

function ids(configuration: Configuration): number[] {
  return configuration.members.map((m) => m.id);
}

t.test('three nodes elect one leader, which stays', (t) => {
  const cluster = new Cluster({ seed: 1, voters: 3 });
  t.ok(cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT));
  const { term } = cluster.leader()?.raft ?? {};
  cluster.run(30 * TIMEOUT);
  t.equal(cluster.leader()?.raft?.term, term);
  t.equal(cluster.checker.elections, 1);
  t.end();
});

t.test('a leader that dies is replaced sooner than an election timeout', (t) => {
  const cluster = new Cluster({ seed: 3, voters: 3 });
  cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT);
  cluster.run(TIMEOUT);
  const old = cluster.leader()?.id ?? 0;
  cluster.crash(old);
  t.ok(cluster.runUntil(() => cluster.leader() !== null, 0.7 * TIMEOUT));
  t.end();
});

t.test('two survivors on a slow network do not split the vote', (t) => {
  const terms = [];
  for (let seed = 1; seed <= 40; seed++) {
    const cluster = new Cluster({
      seed,
      voters: 3,
      network: { delay: [TIMEOUT / 5, TIMEOUT / 5] },
    });
    cluster.runUntil(() => cluster.leader() !== null, 30 * TIMEOUT);
    cluster.run(2 * TIMEOUT);
    const old = cluster.leader();
    const { term } = old.raft;
    cluster.crash(old.id);
    cluster.runUntil(() => cluster.leader() !== null, 30 * TIMEOUT);
    terms.push(cluster.leader().raft.term - term);
  }
  t.same(terms, Array(40).fill(1));
  t.end();
});

t.test('a straggler with a newer term and an older log does not block the others', (t) => {
  const cluster = new Cluster({ seed: 5, voters: 3 });
  cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT);
  const leader = cluster.leader()?.id ?? 0;
  const straggler = leader === 1 ? 2 : 1;
  for (const id of [1, 2, 3]) {
    if (id === straggler) continue;
    cluster.network.cut(id, straggler);
    cluster.network.cut(straggler, id);
  }
  for (let i = 0; i < 5; i++) {
    cluster.call(straggler, (raft) => raft.campaign());
    cluster.propose(leader);
    cluster.run(10);
  }
  t.ok(cluster.raft(straggler).term > cluster.raft(leader).term);
  cluster.network.healAll();
  const target = cluster.raft(leader).last;
  t.ok(
    cluster.runUntil(() => {
      const now = cluster.leader();
      return now !== null && (now.raft?.commit ?? 0) > target;
    }, 8 * TIMEOUT),
  );
  t.not(cluster.leader()?.id, straggler);
  t.end();
});

t.test('a node told to campaign takes over from a living leader', (t) => {
  const cluster = new Cluster({ seed: 6, voters: 3 });
  cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT);
  cluster.run(50);
  const other = cluster.leader()?.id === 2 ? 3 : 2;
  cluster.call(other, (raft) => raft.campaign());
  t.ok(cluster.runUntil(() => cluster.leader()?.id === other, 20));
  t.end();
});

t.test('a deposed leader takes over the entries of the new one', (t) => {
  const cluster = new Cluster({ seed: 7, voters: 3 });
  cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT);
  cluster.run(50);
  const old = cluster.leader()?.id ?? 0;
  const others = [1, 2, 3].filter((id) => id !== old);
  for (const id of others) {
    cluster.network.cut(id, old);
    cluster.network.cut(old, id);
  }
  const lost = cluster.propose(old) ?? 0;
  cluster.propose(old);
  cluster.runUntil(() => others.includes(cluster.leader()?.id ?? 0), 5 * TIMEOUT);
  const successor = cluster.leader()?.id ?? 0;
  cluster.propose(successor);
  cluster.network.healAll();
  t.ok(cluster.runUntil(() => cluster.raft(old).commit === cluster.raft(successor).last, 300));
  t.equal(cluster.node(old).log.chain(lost), cluster.node(successor).log.chain(lost));
  t.equal(cluster.raft(old).leader, successor);
  t.end();
});

t.test('the first node leads term 1 at once, and INIT makes two entries', (t) => {
  const cluster = new Cluster({ seed: 1, voters: 0 });
  cluster.addNode(1);
  cluster.run(5 * TIMEOUT);
  t.equal(cluster.raft(1).role, 'follower', 'a node without a cluster does nothing');
  cluster.bootstrap(1);
  t.equal(cluster.raft(1).role, 'leader');
  t.equal(cluster.raft(1).term, 1);
  t.equal(cluster.raft(1).last, 2);
  t.equal(cluster.raft(1).commit, 0);
  cluster.run(5);
  t.equal(cluster.raft(1).commit, 2);
  t.same(ids(cluster.raft(1).committedConfiguration), [1]);
  t.same(cluster.node(1).disk.hardState, { term: 1, vote: 1 });
  t.end();
});

t.test('a cluster grows from one node to three, each join in two entries', (t) => {
  const cluster = new Cluster({ seed: 2, voters: 0 });
  cluster.addNode(1);
  cluster.bootstrap(1);
  cluster.run(5);
  for (const id of [2, 3]) {
    const { last } = cluster.raft(1);
    cluster.addNode(id);
    t.equal(cluster.addLearner(1, id), true);
    t.ok(
      cluster.runUntil(
        () => cluster.raft(1).committedConfiguration.members.some((m) => m.id === id && m.voting),
        3 * TIMEOUT,
      ),
      'without any other traffic',
    );
    t.equal(cluster.raft(1).last, last + 2);
  }
  cluster.crash(1);
  t.ok(
    cluster.runUntil(() => cluster.leader() !== null, 5 * TIMEOUT),
    'all three can lead',
  );
  t.end();
});

t.test('a cluster goes on without the leader it removed', (t) => {
  const cluster = new Cluster({ seed: 12, voters: 3 });
  // The harness opens these links on first use, and loses that message. Servers keep them open.
  for (const to of [2, 3]) for (let from = 1; from < to; from++) cluster.network.connect(from, to);
  cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT);
  cluster.run(50);
  const old = cluster.leader()?.id ?? 0;
  t.equal(cluster.remove(old, old), true);
  t.ok(cluster.runUntil(() => (cluster.leader()?.id ?? old) !== old, TIMEOUT));
  cluster.run(50);
  const successor = cluster.leader()?.id ?? 0;
  t.type(cluster.propose(successor), 'number');
  cluster.run(50);
  t.equal(cluster.raft(successor).commit, cluster.raft(successor).last);
  const { term } = cluster.raft(successor);
  cluster.run(10 * TIMEOUT);
  t.equal(cluster.raft(successor).term, term, 'which disturbs nobody');
  t.end();
});

t.test('a node whose removal may not be committed campaigns: the others may need it', (t) => {
  // Leader 2 of {1, 2} removed itself and died before 1 had the entry. 1 needs the vote of 2, whose
  // log is longer; so 2 must lead once more, with the vote of 1, and replicate the entry.
  const cluster = new Cluster({ seed: 3, voters: 2 });
  cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT);
  cluster.run(50);
  const old = cluster.leader()?.id ?? 0;
  const other = 3 - old;
  cluster.network.cut(old, other);
  cluster.remove(old, old);
  cluster.run(20);
  t.same(ids(cluster.raft(old).configuration), [other]);
  cluster.crash(old);
  cluster.network.healAll();
  cluster.run(5 * TIMEOUT);
  t.equal(cluster.leader(), null);
  cluster.restart(old);
  t.ok(cluster.runUntil(() => cluster.leader()?.id === other, 10 * TIMEOUT));
  cluster.run(TIMEOUT);
  t.same(ids(cluster.raft(other).committedConfiguration), [other]);
  t.end();
});

t.test('a restart brings back the configuration of the log', (t) => {
  const cluster = new Cluster({ seed: 21, voters: 3, keepLearners: true });
  cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT);
  cluster.run(50);
  const leader = cluster.leader()?.id ?? 0;
  cluster.addNode(7);
  cluster.addLearner(leader, 7);
  cluster.run(50);
  for (const id of [1, 2, 3, 7]) {
    cluster.crash(id);
    cluster.restart(id);
    t.same(ids(cluster.raft(id).configuration), [1, 2, 3, 7]);
  }
  t.end();
});

t.test('terms never differ where contents differ, whatever a crash leaves on the disk', (t) => {
  // A follower loses a truncation that was not yet durable; the leader of the same term goes on.
  const cluster = new Cluster({ seed: 9, voters: 3, diskDelay: [1, 1] });
  cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT);
  cluster.run(50);
  const old = cluster.leader()?.id ?? 0;
  const others = [1, 2, 3].filter((id) => id !== old);
  for (const id of others) {
    cluster.network.cut(id, old);
    cluster.network.cut(old, id);
  }
  for (let i = 0; i < 9; i++) cluster.propose(old);
  cluster.run(50);
  cluster.runUntil(() => others.includes(cluster.leader()?.id ?? 0), 5 * TIMEOUT);
  const successor = cluster.leader()?.id ?? 0;
  for (let i = 0; i < 5; i++) cluster.propose(successor);
  cluster.run(50);
  cluster.node(old).diskDelay = [40, 40];
  cluster.network.healAll();
  cluster.runUntil(() => cluster.raft(old).leader === successor, 100);
  cluster.run(20);
  cluster.crash(old);
  cluster.restart(old);
  t.ok(cluster.runUntil(() => cluster.raft(old).commit === cluster.raft(successor).last, 1000));
  t.end();
});

t.test('time does not go backwards', (t) => {
  const node = new Solo({ isFresh: true }).wait(50);
  node.raft.advanceTo(asMonotonicMs(10));
  t.equal(node.raft.now, 50);
  t.end();
});

t.test('the ids after an index include that of a removed node', async (t) => {
  const node = new Solo().lead().settle(2);
  node.propose(withoutMember(node.raft.configuration, 3));
  t.same(node.raft.idsAfter(0), [1, 2, 3, 1, 2, 3]);
});

t.test('the progress of data nodes leaves out witnesses and readers', async (t) => {
  const { raft } = new Solo({ learners: [4, 5], witnesses: [3], readers: [5] }).lead();
  t.same(
    raft.dataProgress().map(({ id }) => id),
    [2, 4],
  );
});

t.test('only a leader with data accepts proposals, and only after its no-op', async (t) => {
  t.notOk(new Solo().raft.acceptsProposals);
  t.notOk(new Solo({ witnesses: [1] }).lead().raft.acceptsProposals);
  const node = new Solo();
  node.raft.campaign();
  node.persist().voted(2, 2, true);
  t.same([node.raft.needsNoop, node.raft.acceptsProposals], [true, false]);
  t.notOk(node.beaten(2, 3).raft.needsNoop, 'a deposed leader owes none');
});

t.test('a disk step or a message alone is output', async (t) => {
  t.notOk(new Solo().raft.hasOutput);
  t.ok(new Solo().beaten(2, 1).raft.hasOutput);
  t.ok(new Solo().beaten(2, 2).raft.hasOutput);
});

t.test('a random node id has 31 bits, and is never 0', async (t) => {
  t.same([0x80000007, 0x80000000].map(nodeIdFromRandom), [7, 1]);
});

t.test('a learner does not take the only voter for itself', async (t) => {
  t.ok(new Solo({ voters: [2], learners: [1], isFresh: true }).raft.deadline > 0);
});

t.test('a node does not campaign once the last voter is being removed', async (t) => {
  const configurations = [{ index: 2, configuration: { change: null, members: [] } }];
  const node = new Solo().appended(2, 1, [1, 1], [1], { configurations }).persist();
  t.equal(node.timeOut().role, 'follower');
});

t.test('a configuration that arrives again does not replace a newer one', async (t) => {
  const node = new Solo();
  const [older, newer] = [3, 2].map((id, i) => ({
    index: 2 + i,
    configuration: withoutMember(node.raft.configuration, id),
  }));
  node.appended(2, 1, [1, 1], [1, 1], { configurations: [older, newer] });
  node.appended(2, 1, [1, 1], [1, 1, 1], { configurations: [older, newer] });
  t.same(node.raft.idsAfter(1), [1, 2, 3, 1, 3, 2]);
});

t.test('a truncation makes no entry durable', async (t) => {
  const node = new Solo().appended(2, 1, [1, 1], [1, 1, 1]).appended(3, 2, [3, 1], [2]);
  t.equal(node.raft.durable, 1);
});

t.test('a truncation drops no answers', async (t) => {
  const follower = new Solo({ log: [1, 1], term: 2 }).beaten(2, 2).appended(2, 2, [1, 1], [2]);
  t.same(follower.recipients('heartbeat-response'), [2]);
});

t.test(
  'a compaction drops the unsent appends of the entries that it removes, and no others',
  async (t) => {
    const firstsAfter = (base) => {
      const node = new Solo({ raft: { maxAppendBytes: 1 } }).lead().settle(2);
      node.propose().settle(2).acknowledged(3, 2, 2).raft.compacted(base);
      const { messages, snapshots } = node.take();
      return [messages.map(({ first }) => first), snapshots, node.progressOf(3).state];
    };
    t.same(firstsAfter(2), [[3], [], 'replicate']);
    t.same(firstsAfter(3), [[], [3], 'snapshot']);
  },
);

t.test('a deposed leader stores the entries that were gathering', async (t) => {
  const node = new Solo({ raft: { gathers: true } }).lead().propose();
  node.raft.resign('a test');
  t.match(node.take().persists, [{ first: 3, last: 3 }]);
});

t.test('a compaction keeps the heartbeat for a node whose append it drops', async (t) => {
  const node = new Solo().lead().settle(2).propose().settle(2).acknowledged(3, 2, 2).wait(25);
  node.raft.compacted(3);
  t.same(node.recipients('heartbeat'), [2, 3]);
});
