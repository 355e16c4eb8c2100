import t from 'tap';
import { PIPELINE_DELAY } from '../../src/raft/gathering.ts';
import { Solo } from './support/solo.ts';

/** A leader that has just sent heartbeats, and will send the next in 80 ms. */
function calm(setup = {}): Solo {
  const node = new Solo({ raft: { heartbeatInterval: 80 }, ...setup }).lead().wait(0);
  node.take();
  return node;
}

function untilDeadline(node: Solo): number {
  node.take();
  return node.raft.deadline - node.now;
}

t.test('an early tick starts no election', async (t) => {
  const { raft } = new Solo();
  raft.tick();
  t.equal(raft.role, 'follower');
});

t.test('a transfer or postponed work does not delay a heartbeat', async (t) => {
  const handing = calm();
  handing.raft.transfer(2);
  t.equal(untilDeadline(handing), 80);
  const node = calm().settle(2, 3).wait(79);
  node.propose().take();
  t.equal(untilDeadline(node.propose()), 1);
});

t.test('postponed work is resumed at the earliest of its times', async (t) => {
  for (const isReadFirst of [true, false]) {
    const node = calm().settle(2, 3);
    const steps = [() => node.raft.readIndex(), () => node.propose()];
    for (const step of isReadFirst ? steps : steps.toReversed()) {
      node.wait(1);
      step();
      node.take();
    }
    for (const step of steps) step();
    t.equal(untilDeadline(node), PIPELINE_DELAY - 1);
  }
});

t.test('a commit is told 20 ms after the first node could have heard of it', async (t) => {
  for (const [first, second] of [
    [2, 3],
    [3, 2],
  ]) {
    const node = calm().settle(first).wait(5).settle(second);
    t.equal(untilDeadline(node), 15);
  }
});

t.test('no heartbeat is spent on a commit for a node whose link has broken', async (t) => {
  const node = calm().settle(2);
  node.raft.peerUnreachable(2);
  t.same(node.wait(20).recipients('heartbeat'), []);
  t.equal(untilDeadline(node), 60);
});

t.test('a commit that no timer waits for is not told by an early tick', async (t) => {
  const node = calm().persist().acknowledged(2, 2, 2);
  node.raft.tick();
  t.same(node.recipients('heartbeat'), []);
});

t.test('a deposed leader confirms no read, even if it is the only voter', async (t) => {
  const node = calm({ voters: [1] });
  node.raft.readIndex();
  node.raft.resign('a test');
  node.take();
  t.equal(node.raft.readConfirmed, 0);
});

t.test('a witness waits three timeouts, also while it replays', async (t) => {
  const node = new Solo({ witnesses: [1] });
  node.raft.setReplaying(true);
  t.ok(untilDeadline(node.beaten(2, 1)) >= 3 * node.raft.electionTimeout);
});
