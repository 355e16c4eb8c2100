import t from 'tap';
import { asNodeId } from '../../src/base/ids.ts';
import { PIPELINE_DELAY } from '../../src/raft/gathering.ts';
import { SPARE_DELAY } from '../../src/raft/spares.ts';
import { Solo } from './support/solo.ts';

function asked(node: Solo): number[] {
  return node.sent('heartbeat').map((message) => message.to);
}

t.test('reads share the next round while one is on its way, but not for long', (t) => {
  const node = new Solo().lead().settle(2, 3);
  node.raft.readIndex();
  t.same(asked(node), [2, 3]);
  node.raft.readIndex();
  t.same(asked(node), []);
  node.wait(2);
  t.same(asked(node), [2, 3]);
  t.end();
});

t.test('nobody is asked over a broken link', (t) => {
  const node = new Solo().lead().settle(2, 3);
  node.raft.peerUnreachable(asNodeId(2));
  node.raft.readIndex();
  t.same(asked(node), [3]);
  t.end();
});

/** Takes a read barrier, and returns the nodes that are asked in the same turn. */
function askedForRead(node: Solo): number[] {
  node.raft.readIndex();
  return node.recipients('heartbeat');
}

t.test('a round of reads is asked for once, if nobody is spared', async (t) => {
  const node = new Solo().lead().settle(2, 3).wait(0);
  node.take();
  t.same(askedForRead(node), [2, 3]);
  t.same(node.wait(PIPELINE_DELAY).recipients('heartbeat'), []);
  t.same(node.wait(SPARE_DELAY).recipients('heartbeat'), []);
});

t.test('a regular heartbeat does not delay the next round of reads', async (t) => {
  const node = new Solo().lead();
  askedForRead(node);
  t.same(node.wait(25).recipients('heartbeat'), [2, 3]);
  t.same(askedForRead(node), [2, 3]);
});

t.test('one barrier at a time measures how quickly a node answers', async (t) => {
  const node = new Solo().lead();
  const times: number[] = [];
  node.progressOf(2).answeredAfter = (time) => times.push(time);
  askedForRead(node);
  askedForRead(node.wait(3));
  node.wait(4).answered(2, 2, 1);
  askedForRead(node);
  node.wait(1).answered(2, 2, 2).wait(4).answered(2, 2, 3);
  t.same(times, [7, 5]);
  askedForRead(node.wait(25).wait(3));
  askedForRead(node.wait(2));
  node.answered(2, 2, 4).answered(2, 2, 5);
  t.same(times, [7, 5, 2], 'a heartbeat without a new barrier is not timed');
});

t.test('learners confirm no read', async (t) => {
  const node = new Solo({ learners: [4, 5] }).lead();
  askedForRead(node);
  t.equal(node.answered(4, 2, 1).answered(5, 2, 1).raft.readConfirmed, 0);
  t.equal(node.answered(2, 2, 1).raft.readConfirmed, 1);
});

t.test('a late answer takes back no confirmation', async (t) => {
  const node = new Solo({ voters: [1, 2, 3, 4, 5] }).lead();
  askedForRead(node);
  t.equal(node.answered(2, 2, 1).answered(2, 2, 0).answered(3, 2, 1).raft.readConfirmed, 1);
  t.equal(node.beaten(2, 3).lead().wait(0).raft.readConfirmed, 1, 'nor does a new leadership');
});
