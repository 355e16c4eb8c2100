import t from 'tap';
import { REQUEST_LIFETIME } from '../../src/raft/commit-notices.ts';
import { Solo } from './support/solo.ts';

const notice = (term, commit) => ({ kind: 'commit-notice', from: 2, to: 1, term, commit });

t.test('a notice commits only what came from the leader of its term', async (t) => {
  const node = new Solo({ log: [1, 1, 1] }).beaten(2, 2);
  t.equal(node.step(notice(2, 3)).raft.commit, 0, 'the append before it was lost');
  node.appended(2, 2, [1, 1], [1]);
  t.equal(node.step(notice(3, 3)).raft.commit, 0, 'a later leader may have other entries');
  t.equal(node.step(notice(2, 3)).raft.commit, 2);
});

t.test('a follower asks once, and again after a broken link or in a new term', async (t) => {
  const node = new Solo();
  t.notOk(node.raft.awaitCommits(), 'there is no leader');
  t.ok(node.beaten(2, 2).raft.awaitCommits());
  t.notOk(node.raft.awaitCommits());
  node.raft.peerReachable(2);
  t.ok(node.raft.awaitCommits());
  t.ok(node.beaten(3, 3).raft.awaitCommits());
});

t.test('only a follower that has lately asked gets notices', async (t) => {
  const node = new Solo({ raft: { electionTimeout: 10_000 } }).wait(5000).lead().settle(2, 3);
  const noticesOfWrite = () => {
    const index = node.raft.propose();
    node.persist().acknowledged(2, 2, index).acknowledged(3, 2, index);
    return node.sent('commit-notice').map(({ to }) => to);
  };
  t.same(noticesOfWrite(), []);
  node.step({ kind: 'commit-request', from: 3, to: 1, term: 2 });
  t.same(noticesOfWrite(), [3]);
  t.same(node.sent('commit-notice'), []);
  node.wait(REQUEST_LIFETIME);
  t.same(noticesOfWrite(), []);
});

t.test('a follower repeats its request after 150 ms, and the request runs out', async (t) => {
  const node = new Solo({ raft: { electionTimeout: 10_000 } }).beaten(2, 1);
  t.notOk(node.raft.awaitsCommits);
  t.ok(node.raft.awaitCommits());
  t.notOk(node.wait(149).raft.awaitCommits());
  t.ok(node.wait(1).raft.awaitCommits());
  t.ok(node.wait(REQUEST_LIFETIME - 1).raft.awaitsCommits);
  t.notOk(node.wait(1).raft.awaitsCommits);
});

t.test('a leader does not ask itself for commits', async (t) => {
  t.notOk(new Solo().lead().raft.awaitCommits());
});

t.test('a request counts only from a member, in the current term', async (t) => {
  const node = new Solo().lead().settle(2, 3);
  node.step({ kind: 'commit-request', from: 9, to: 1, term: 2 });
  node.step({ kind: 'commit-request', from: 3, to: 1, term: 1 });
  node.propose().persist().acknowledged(2, 2, 3);
  t.same(node.recipients('commit-notice'), []);
});

t.test('no notice goes to a node that is being probed, or has no link', async (t) => {
  const node = new Solo({ voters: [1, 2, 3], learners: [4] }).lead().persist();
  for (const from of [2, 3, 4]) node.step({ kind: 'commit-request', from, to: 1, term: 2 });
  node.raft.peerUnreachable(4);
  node.acknowledged(4, 2, 2).acknowledged(2, 2, 2);
  t.same(node.recipients('commit-notice'), [2]);
});

t.test('a late notice does not lower the commit index, and a campaigner takes none', async (t) => {
  const node = new Solo().appended(2, 1, [1, 1], [1, 1], { commit: 2 }).persist();
  const notice = (commit) => node.step({ kind: 'commit-notice', from: 2, to: 1, term: 1, commit });
  t.equal(notice(1).raft.commit, 2);
  node.timeOut();
  t.equal(notice(3).raft.commit, 2);
});
