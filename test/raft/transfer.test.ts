import t from 'tap';
import { asNodeId } from '../../src/base/ids.ts';
import { Cluster } from './harness.ts';
import { Solo, TIMEOUT } from './support/solo.ts';

t.test('leadership goes to the target once it has the whole log', (t) => {
  const node = new Solo().lead().settle(2, 3);
  node.raft.propose();
  t.equal(node.raft.transfer(asNodeId(2)), null);
  node.persist();
  t.same(node.sent('timeout-now'), []);
  t.equal(node.raft.acceptsProposals, false, 'no new entries meanwhile');
  node.acknowledged(2, 2, 3);
  t.same(
    node.sent('timeout-now').map((m) => [m.to, m.term]),
    [[2, 2]],
  );
  t.end();
});

t.test('a cluster hands over within a few messages and loses nothing', (t) => {
  const cluster = new Cluster({ seed: 2, voters: 3 });
  cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT);
  cluster.run(50);
  const old = cluster.leader()?.id ?? 0;
  const target = old === 3 ? 2 : 3;
  cluster.propose(old);
  t.equal(
    cluster.call(old, (raft) => raft.transfer(asNodeId(target))),
    null,
  );
  t.ok(cluster.runUntil(() => cluster.leader()?.id === target, 30));
  t.equal(cluster.node(old).transfersFailed, 0);
  t.equal(cluster.raft(old).transferTarget, 0);
  cluster.run(50);
  t.type(cluster.propose(target), 'number');
  t.end();
});

t.test('a transfer to a node that does not answer fails after an election timeout', (t) => {
  const node = new Solo().lead().settle(2, 3);
  node.raft.propose();
  node.raft.transfer(asNodeId(2));
  node.take();
  t.ok(node.raft.deadline <= node.now + TIMEOUT);
  node.acknowledged(3, 2, 3);
  for (let i = 0; i < 4; i++) {
    node.wait(TIMEOUT / 4);
    if (i < 3) t.equal(node.take().transferFailed, false);
  }
  t.equal(node.take().transferFailed, true);
  t.equal(node.raft.transferTarget, 0);
  t.equal(node.raft.acceptsProposals, true);
  t.end();
});

t.test('a transfer fails in time though no heartbeat is due', (t) => {
  const node = new Solo({ raft: { heartbeatInterval: 100_000 } }).lead().settle(2, 3).wait(20);
  node.take();
  t.ok(node.raft.deadline > node.now + TIMEOUT);
  node.raft.transfer(asNodeId(2));
  node.take();
  t.ok(node.raft.deadline <= node.now + TIMEOUT);
  t.end();
});

t.test('only another voter can be a target, and only one transfer goes on', (t) => {
  const node = new Solo({ learners: [4] });
  t.equal(node.raft.transfer(asNodeId(2)), 'not leader');
  node.lead().settle(2, 3);
  t.equal(node.raft.transfer(asNodeId(1)), 'invalid node id');
  t.equal(node.raft.transfer(asNodeId(4)), 'invalid node id');
  t.equal(node.raft.transfer(asNodeId(9)), 'invalid node id');
  t.equal(node.raft.transfer(asNodeId(2)), null);
  t.equal(node.raft.transfer(asNodeId(3)), 'leader transfer is in progress');
  t.end();
});

t.test('a transfer does not survive stepping down and leading again', (t) => {
  const node = new Solo().lead().settle(2, 3);
  node.raft.transfer(asNodeId(2));
  node.beaten(3, 3).persist();
  t.equal(node.raft.transferTarget, 0);
  node.lead();
  t.equal(node.raft.acceptsProposals, true);
  t.end();
});

t.test('timeout-now makes a voter campaign at once, without a pre-vote', (t) => {
  const node = new Solo().beaten(2, 1);
  node.take();
  node.step({ kind: 'timeout-now', from: asNodeId(2), to: asNodeId(1), term: node.raft.term });
  t.equal(node.role, 'candidate');
  t.same(
    node
      .persist()
      .sent('vote-request')
      .map((m) => [m.preVote, m.transfer]),
    [
      [false, true],
      [false, true],
    ],
  );
  t.end();
});

t.test('timeout-now of an older term is ignored', (t) => {
  const node = new Solo({ term: 5 });
  node.step({ kind: 'timeout-now', from: asNodeId(2), to: asNodeId(1), term: 4 as never });
  t.equal(node.role, 'follower');
  t.end();
});

const replays = (from, isReplaying) => ({
  kind: 'replay-notice',
  from,
  to: 1,
  term: 2,
  isReplaying,
});

t.test('a node that replays is the successor only if no other answers', async (t) => {
  const node = new Solo().lead().settle(2, 3);
  const index = node.raft.propose();
  node.persist().acknowledged(2, 2, index);
  t.equal(node.raft.bestSuccessor, 2);
  t.equal(node.step(replays(2, true)).raft.bestSuccessor, 3, 'although its log is shorter');
  t.equal(node.step(replays(2, false)).raft.bestSuccessor, 2);
  node.wait(TIMEOUT).acknowledged(2, 2, index).step(replays(2, true));
  t.equal(node.raft.bestSuccessor, 2, 'node 3 is silent');
  t.notOk(node.wait(TIMEOUT).raft.isReplaying(2), 'a notice that is not repeated expires');
});

t.test('a follower tells its leader of a replay, and campaigns after the others', async (t) => {
  const [ready, node] = [new Solo().beaten(2, 2), new Solo().beaten(2, 2)];
  const told = (on) => {
    node.raft.setReplaying(on);
    return node.sent('replay-notice').map(({ isReplaying }) => isReplaying);
  };
  t.same([false, true, true, false, true].map(told), [[], [true], [], [false], [true]]);
  const wait = node.beaten(2, 2).raft.deadline - node.now;
  t.ok(wait > 1.8 * TIMEOUT && wait <= 2 * TIMEOUT);
  for (const { raft } of [ready, node]) raft.peerUnreachable(2);
  t.ok(node.raft.deadline > ready.raft.deadline + TIMEOUT / 8);
});

function toldOfReplay(node: Solo, from: number, term = node.raft.term): Solo {
  return node.step({ kind: 'replay-notice', from, to: 1, term, isReplaying: true });
}

t.test('the target is told to campaign only when the whole log is committed', async (t) => {
  const node = new Solo({ voters: [1, 2, 3, 4, 5] }).lead().settle(2);
  node.raft.transfer(2);
  t.same(node.recipients('timeout-now'), []);
  t.same(node.acknowledged(3, 2, 2).recipients('timeout-now'), [2]);
});

t.test('a witness cannot be the target', async (t) => {
  t.match(new Solo({ witnesses: [3] }).lead().raft.transfer(3), /witness.* cannot take over/);
});

t.test(
  'a witness hands over to a linked node with its whole log, once it has committed',
  async (t) => {
    const witness = () => new Solo({ voters: [1, 2, 3, 4, 5], witnesses: [1, 5] }).lead().persist();
    const node = witness().acknowledged(4, 2, 2);
    t.equal(node.raft.transferTarget, 0, 'nothing is committed');
    node.raft.peerUnreachable(4);
    t.equal(node.acknowledged(5, 2, 2).raft.transferTarget, 0, 'node 4 has no link');
    t.equal(node.acknowledged(3, 2, 2).raft.transferTarget, 3);
  },
);

t.test(
  'a witness prefers a node that does not replay, unless a transfer has just failed',
  async (t) => {
    /** The targets of repeated transfers, which begin `pause` ms after the previous one has failed. */
    const targetsWith = (replaying, pause) => {
      const node = new Solo({ witnesses: [1] }).lead().settle(2, 3);
      const targets = new Set();
      for (let i = 0; i < 12; i++) {
        node.wait(TIMEOUT).raft.peerIsAlive(2);
        node.wait(pause);
        for (const id of replaying) toldOfReplay(node, id);
        targets.add(node.answered(2, 2, 0, 2).raft.transferTarget);
      }
      return [...targets].sort();
    };
    t.same(targetsWith([2], TIMEOUT), [3]);
    t.same(targetsWith([2], TIMEOUT - 1), [2, 3]);
    t.same(targetsWith([2, 3], TIMEOUT), [2, 3]);
  },
);

t.test('a leader that resigns names a successor if it has a link to one', async (t) => {
  const named = (unreachable) => {
    const node = new Solo().lead().settle(3);
    for (const id of unreachable) node.raft.peerUnreachable(id);
    const best = node.raft.bestSuccessor;
    node.raft.resign('a test');
    return [node.role, best, node.recipients('timeout-now')];
  };
  t.same(named([]), ['follower', 3, [3]]);
  t.same(named([2, 3]), ['follower', 0, []]);
  const follower = new Solo().beaten(2, 1);
  follower.raft.resign('a test');
  t.equal(follower.leader, 2);
});

t.test('a node that lags is preferred to one that replays only while it answers', async (t) => {
  const lagging = () => toldOfReplay(new Solo().lead().settle(2, 3).propose().settle(2), 2);
  t.equal(lagging().wait(49).raft.bestSuccessor, 3);
  t.equal(lagging().wait(50).raft.bestSuccessor, 2);
  const { raft } = lagging();
  raft.peerReachable(3);
  t.equal(raft.bestSuccessor, 2);
});

t.test('a follower tells its leader of a replay once in each heartbeat interval', async (t) => {
  t.notOk(new Solo().raft.setReplaying(true), 'without a leader');
  t.notOk(new Solo().lead().raft.setReplaying(true), 'as the leader');
  const node = new Solo().beaten(2, 1);
  t.same(
    [0, 24, 1].map((time) => node.wait(time).raft.setReplaying(true)),
    [true, false, true],
  );
});

t.test('a notice of a replay counts only from a member, in the current term', async (t) => {
  const node = new Solo().lead();
  t.notOk(toldOfReplay(toldOfReplay(node, 9), 2, 1).raft.isReplaying(2));
  t.ok(toldOfReplay(node, 2).raft.isReplaying(2));
});
