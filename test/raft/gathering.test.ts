import t from 'tap';
import { asNodeId } from '../../src/base/ids.ts';
import { Gathering, MAX_RETURN_DELAY, PIPELINE_DELAY } from '../../src/raft/gathering.ts';
import { isDistant, Pacer } from '../../src/raft/pacing.ts';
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

/**
 * Each batch has `size` entries and leaves `delay` ms after the last commit; `late` more arrive before its
 * own commit. Returns a `w` for each batch after which the clients are waited for.
 */
function waitsAfter(
  batches: readonly (readonly [size: number, late?: number])[],
  delay = 1,
): string {
  const gathering = new Gathering();
  let [now, commit] = [0, 0];
  const marks = batches.map(([size, late = 0]) => {
    now += delay;
    commit += size;
    gathering.left(now, commit);
    gathering.committed(++now, commit - size, commit, commit + late);
    return gathering.waitsUntil(commit, commit + late) > now ? 'w' : '-';
  });
  return marks.join('');
}

t.test(
  'clients that stay away are waited for ever more rarely, until they come back',
  async (t) => {
    t.equal(waitsAfter(Array.from({ length: 9 }, (_, i) => [100 - i])), 'ww-w---w-');
    t.equal(waitsAfter([[100], [99], [99], [98]]), 'wwww');
  },
);

t.test('a quarter of a batch may arrive late, but less after an extended wait', async (t) => {
  const batches = [[100], [100, 25], [128, 32]];
  t.equal(waitsAfter(batches, PIPELINE_DELAY), 'www');
  t.equal(waitsAfter(batches, PIPELINE_DELAY + 1), 'ww-');
  t.equal(waitsAfter([[100, 50], [99]]), 'ww', 'without a wait, late entries prove nothing');
});

t.test('with a quick disk it takes 24 clients to wait, and a near majority', async (t) => {
  t.same([waitsAfter([[23]]), waitsAfter([[24]])], ['-', 'w']);
  const gathering = new Gathering();
  gathering.left(0, 100, 50);
  gathering.committed(50, 0, 100, 100);
  t.equal(gathering.waitsUntil(100, 101), 0);
});

t.test('the commit of an earlier batch starts no wait', async (t) => {
  const gathering = new Gathering();
  gathering.left(0, 100);
  gathering.left(2, 110);
  gathering.committed(3, 0, 100, 110);
  gathering.committed(4, 100, 110, 110);
  t.equal(gathering.waitsUntil(110, 111), 0);
});

t.test('clients that come back extend the wait after a batch of up to 128', async (t) => {
  const endAfter = (size) => {
    const gathering = new Gathering();
    gathering.left(0, size);
    gathering.committed(10, 0, size, size);
    gathering.arrived(12, size + 1);
    return gathering.waitsUntil(size, size + 1);
  };
  t.same([endAfter(128), endAfter(129)], [13, 12]);
});

t.test('one batch at a time measures the disk, when all of it is stored', async (t) => {
  const gathering = new Gathering();
  const end = () => gathering.waitsUntil(0, 21);
  gathering.left(100, 10);
  gathering.left(102, 20);
  gathering.stored(103, 9);
  t.equal(end(), 102 + PIPELINE_DELAY);
  gathering.stored(103, 10);
  const measured = end();
  t.ok(measured > 102 + PIPELINE_DELAY);
  gathering.stored(104, 20);
  t.equal(end(), measured);
});

t.test('only a majority more than four intervals away allows a burst of batches', async (t) => {
  t.same([isDistant(8, 2), isDistant(9, 2)], [false, true]);
  const sinceWith = (roundTrip) => {
    const pacer = new Pacer();
    pacer.sent(100, 2, roundTrip);
    return pacer.since;
  };
  t.same([sinceWith(8), sinceWith(50)], [100, 50]);
});
