import t from 'tap';
import { asNodeId } from '../../src/base/ids.ts';
import { Solo, TIMEOUT } from './support/solo.ts';

t.test('the window bounds the appends on their way', (t) => {
  const node = new Solo({ raft: { maxInflightAppends: 2, maxAppendBytes: 1 } }).lead().settle(2, 3);
  for (let i = 0; i < 5; i++) node.raft.propose();
  t.same(
    node
      .sent('append')
      .filter((m) => m.to === 2)
      .map((m) => m.last),
    [3, 4],
  );
  node.acknowledged(2, 2, 3);
  t.same(
    node
      .sent('append')
      .filter((m) => m.to === 2)
      .map((m) => m.last),
    [5],
  );
  t.end();
});

t.test('a new leader probes with one append until it is answered', (t) => {
  const node = new Solo().lead();
  node.raft.propose();
  t.same(node.sent('append'), [], 'the no-op is on its way already');
  node.acknowledged(2, 2, 2);
  t.same(
    node.sent('append').map((m) => [m.to, m.first]),
    [[2, 3]],
  );
  t.end();
});

t.test('after a broken link, what is not acknowledged is sent again', (t) => {
  const node = new Solo().lead().settle(2, 3);
  node.raft.propose();
  node.raft.propose();
  node.take();
  node.acknowledged(3, 2, 4);
  node.raft.peerUnreachable(asNodeId(2));
  node.raft.propose();
  t.same(
    node.sent('append').map((m) => m.to),
    [3],
    'nothing goes where there is no link',
  );
  node.raft.peerReachable(asNodeId(2));
  t.same(
    node.sent('append').map((m) => [m.to, m.first]),
    [[2, 3]],
  );
  t.end();
});

t.test('a broken link empties the window', (t) => {
  const node = new Solo({ raft: { maxInflightAppends: 2, maxAppendBytes: 1 } }).lead().settle(2, 3);
  node.raft.propose();
  node.raft.propose();
  node.take();
  t.same(
    [...node.raft.progress()].map((p) => p.inflightCount),
    [1, 1],
    'the last entry waits for the answer to the one before',
  );
  node.raft.peerUnreachable(asNodeId(2));
  t.same([...node.raft.progress()].map((p) => [p.inflightCount, p.inflightBytes])[0], [0, 0]);
  t.end();
});

t.test('a link that breaks before the first answer does not bring the whole log again', (t) => {
  const node = new Solo({ log: [1, 1, 1, 1, 1], term: 1 }).lead();
  node.raft.peerUnreachable(asNodeId(2));
  node.raft.peerReachable(asNodeId(2));
  t.same(
    node.sent('append').map((m) => [m.to, m.previousIndex]),
    [[2, 5]],
  );
  t.end();
});

t.test('an answer that was lost is given again with a heartbeat', (t) => {
  const node = new Solo({ term: 2 }).appended(2, 2, [1, 1], [2, 2]).persist();
  node.take();
  node.beaten(2, 2, 1);
  t.same(
    node.sent('append-response').map((m) => m.match),
    [3],
  );
  node.beaten(2, 2, 3);
  t.same(node.sent('append-response'), [], 'not when the leader knows');
  t.end();
});

t.test('a probe without an answer is repeated, but not with every heartbeat', (t) => {
  const node = new Solo().lead();
  node.answered(2, 2, 0);
  t.same(node.sent('append'), []);
  node.wait(30).answered(2, 2, 0);
  t.same(
    node.sent('append').map((m) => m.to),
    [2],
  );
  t.end();
});

t.test('an answered heartbeat does not slow down a follower that keeps pace', (t) => {
  const node = new Solo().lead().settle(2, 3);
  node.raft.propose();
  node.answered(2, 2, 0);
  const states = [...node.raft.progress()].map((p) => p.state);
  t.same(states, ['replicate', 'replicate']);
  t.end();
});

t.test('a follower whose link to the leader broke does not wait out the election timeout', (t) => {
  const node = new Solo().beaten(2, 1);
  const before = node.raft.deadline;
  node.raft.peerUnreachable(3 as never);
  t.equal(node.raft.deadline, before, 'another node does not matter');
  node.raft.peerUnreachable(2 as never);
  t.ok(node.raft.deadline <= node.now + 0.4 * TIMEOUT);
  t.equal(node.leader, 0);
  node.askedForVote(3, 2, { preVote: true });
  t.same(
    node.sent('vote-response').map((r) => r.granted),
    [true],
    'nor is it trusted any more',
  );
  node.beaten(2, 1);
  t.equal(node.leader, 2, 'until it is heard again');
  t.ok(node.raft.deadline >= TIMEOUT);
  t.end();
});

t.test('a leader in the middle of a long message counts as heard', (t) => {
  const node = new Solo().beaten(2, 1);
  for (let i = 0; i < 8; i++) {
    node.wait(TIMEOUT / 2);
    node.raft.peerIsAlive(asNodeId(2));
  }
  t.equal(node.role, 'follower');
  node.take();
  node.askedForVote(3, 2, { preVote: true });
  t.same(
    node.sent('vote-response').map((r) => r.granted),
    [false],
  );
  for (let i = 0; i < 4; i++) {
    node.wait(TIMEOUT / 2);
    node.raft.peerIsAlive(asNodeId(3));
  }
  t.equal(node.role, 'pre-candidate', 'another node does not');
  t.end();
});

t.test('a former leader that campaigns is not heard as the leader', (t) => {
  for (const preVote of [true, false]) {
    const node = new Solo().beaten(2, 1).wait(TIMEOUT / 2);
    node.take();
    for (const from of preVote ? [2, 3] : [2]) {
      // As if each request had arrived in two parts.
      node.raft.peerIsAlive(asNodeId(2));
      node.askedForVote(from, 2, { preVote });
    }
    if (preVote)
      t.same(
        node.sent('vote-response').map((r) => r.granted),
        [true, true],
      );
    else t.equal(node.raft.term, 2);
  }
  t.end();
});

t.test("a late request from the leader's own election changes nothing", (t) => {
  const node = new Solo().beaten(2, 1).wait(TIMEOUT / 2);
  node.take();
  node.askedForVote(2, 1, { preVote: true }).askedForVote(3, 2, { preVote: true });
  t.equal(node.raft.leader, 2);
  t.same(
    node.sent('vote-response').map((r) => r.granted),
    [false, false],
  );
  t.end();
});

t.test('a pre-candidate asks again when a connection returns, in either direction', (t) => {
  for (const event of ['peerReachable', 'peerConnected']) {
    const node = new Solo().beaten(2, 1);
    const asked = (id) => {
      node.take();
      node.raft[event](asNodeId(id));
      return node.sent('vote-request').map(({ to, term, preVote }) => ({ to, term, preVote }));
    };
    t.same(asked(3), [], 'a follower does not');
    node.wait(2 * TIMEOUT);
    t.same(asked(3), [{ to: 3, term: 2, preVote: true }]);
    t.same(asked(9), [], 'only voters');
    node.raft.step({
      kind: 'vote-response',
      from: 3,
      to: 1,
      term: 1,
      preVote: true,
      granted: false,
    });
    t.same(asked(3), [], 'not one that has answered');
    t.has(node.raft, { role: 'pre-candidate', term: 1 });
  }
  t.end();
});

/** How long a follower still waits for its leader, whose link breaks `after` ms from its heartbeat. */
function waitAfterBreak(setup, after = 0): number {
  const node = new Solo(setup).beaten(2, 1).wait(after);
  node.raft.peerUnreachable(2);
  return node.raft.deadline - node.now;
}

t.test(
  'a hasty follower waits less for a lost leader, and a witness as long as ever',
  async (t) => {
    t.ok(waitAfterBreak({}) >= TIMEOUT / 8);
    t.ok(waitAfterBreak({ raft: { isHasty: true } }) < TIMEOUT / 8);
    t.ok(waitAfterBreak({ witnesses: [1] }) >= 3 * TIMEOUT);
  },
);

t.test('a broken link never postpones an election', async (t) => {
  const usual = new Solo().beaten(2, 1);
  t.equal(waitAfterBreak({}, usual.raft.deadline - usual.now - 1), 1);
});

t.test('a follower keeps its leader when it has closed the link itself', async (t) => {
  const node = new Solo().beaten(2, 1);
  node.raft.peerUnreachable(2, true);
  t.equal(node.leader, 2);
});

t.test('a sign of life counts for the quorum of a leader', async (t) => {
  const node = new Solo().lead().wait(TIMEOUT);
  node.raft.peerIsAlive(2);
  t.equal(node.wait(TIMEOUT).role, 'leader');
});
