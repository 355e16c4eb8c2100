import t from 'tap';
import { asNodeId } from '../../src/base/ids.ts';
import { MAX_RETURN_DELAY, PIPELINE_DELAY } from '../../src/raft/gathering.ts';
import { Solo } from './support/solo.ts';

const SYNC = 8;

function propose(node: Solo, count: number): void {
  for (let i = 0; i < count; i++) node.raft.propose();
}

/** How many entries go to the disk now. */
function leaving(node: Solo): number {
  return node.take().persists.reduce((sum, { first, last }) => sum + last - first + 1, 0);
}

/** After `time`, all disks have what has left. */
function commit(node: Solo, time: number): void {
  node.wait(time).raft.persisted(node.sequence);
  for (const id of [2, 3]) node.acknowledged(id, 2, node.raft.durable);
}

/** A leader that has just answered so many clients, and knows how long its disk takes. */
function leader(clients: number, sync: number): Solo {
  const node = new Solo({ raft: { gathers: true, maxAppendBytes: 100 } }).lead();
  commit(node.persist(), 0);
  for (let i = 0; i < 30; i++) {
    propose(node, clients);
    node.take();
    commit(node, sync);
  }
  return node;
}

t.test('entries gather while a batch is under way, but not for long', async (t) => {
  const node = leader(1, 0);
  propose(node, 1);
  t.equal(leaving(node), 1);
  propose(node, 3);
  const { persists, messages } = node.take();
  t.same([persists, messages], [[], []]);
  t.ok(node.raft.deadline <= node.now + PIPELINE_DELAY);
  t.equal(leaving(node.wait(PIPELINE_DELAY)), 3);
});

t.test('with a slow disk, clients that were just answered are waited for', async (t) => {
  const node = leader(10, SYNC);
  propose(node, 4);
  t.equal(leaving(node), 0);
  propose(node, 6);
  t.equal(leaving(node), 10);
});

t.test('neither a lone client waits, nor do a few with a quick disk', async (t) => {
  for (const node of [leader(1, SYNC), leader(10, 0.2)]) {
    propose(node, 1);
    t.equal(leaving(node), 1);
  }
});

t.test('clients that do not come back are rarely waited for', async (t) => {
  const node = leader(1, SYNC);
  let waits = 0;
  propose(node, 5);
  for (let i = 0; i < 1000; i++) {
    if (leaving(node) === 0) {
      waits++;
      t.equal(leaving(node.wait(SYNC / 2)), 5);
    }
    propose(node, 5);
    commit(node, SYNC);
  }
  t.ok(waits > 0 && waits < 15, `${waits} of 1000`);
});

/** Lets `count` entries arrive every half millisecond. Returns when the batch left, and its size. */
function trickle(node: Solo, count: number) {
  for (let time = 0.5; ; time += 0.5) {
    propose(node.wait(0.5), count);
    const size = leaving(node);
    if (size > 0) return { time, size };
  }
}

t.test('the wait goes on while clients keep coming back, within bounds', async (t) => {
  t.same(trickle(leader(50, 0.25), 5), { time: 5, size: 50 });
  t.equal(trickle(leader(50, 0.25), 1).time, MAX_RETURN_DELAY);
  t.equal(trickle(leader(200, 0.25), 5).time, PIPELINE_DELAY, 'a large batch gains too little');
  const node = leader(50, 0.25);
  propose(node, 49);
  t.equal(leaving(node), 0);
  t.equal(trickle(node, 0).time, PIPELINE_DELAY, 'one late client holds up nobody for longer');
});

t.test('a steady stream of writes is rarely taken for clients that come back', async (t) => {
  const node = leader(1, 0.5);
  let waits = 0;
  for (let i = 0; i < 2000; i++) {
    if (trickle(node, 4).time > PIPELINE_DELAY) waits++;
    // Now and then a pause makes a large batch.
    propose(node, i % 10 === 0 ? 24 : 4);
    commit(node, 0.5);
  }
  t.ok(waits < 20, `${waits} of 2000`);
});

t.test('a transfer ends the wait, and so does the end of leadership', async (t) => {
  const transferring = leader(10, SYNC);
  propose(transferring, 1);
  transferring.raft.transfer(asNodeId(2));
  t.equal(leaving(transferring), 1);
  const deposed = leader(10, SYNC);
  propose(deposed, 1);
  t.equal(leaving(deposed.beaten(2, 3)), 1);
});
