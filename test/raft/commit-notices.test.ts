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
