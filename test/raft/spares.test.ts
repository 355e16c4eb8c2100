import t from 'tap';
import { asNodeId } from '../../src/base/ids.ts';
import { BULK_ENTRIES, BULK_SPARE_DELAY, SPARE_DELAY } from '../../src/raft/spares.ts';
import { configurationOf, Solo, type SoloSetup, TIMEOUT } from './support/solo.ts';

const INTERVAL = 25;

/** A leader that has heard all others and has chosen whom to spare. Node 2 answers quickest. */
function chosen(setup: SoloSetup = {}): Solo {
  const node = new Solo(setup).lead();
  const others = node.raft.configuration.members.map(({ id }) => id).filter((id) => id !== 1);
  node.persist();
  for (const id of others) node.wait(1).acknowledged(id, 2, node.raft.last);
  node.wait(INTERVAL).take();
  node.wait(SPARE_DELAY);
  return node;
}

function appendsTo(node: Solo): number[] {
  return node.sent('append').map(({ to }) => to);
}

function asked(node: Solo): number[] {
  return node.sent('heartbeat').map(({ to }) => to);
}

t.test('a spared node gets a lone entry at once, and the next ones together', (t) => {
  const node = chosen();
  node.raft.propose();
  t.same(appendsTo(node), [2, 3]);
  for (let i = 0; i < 3; i++) {
    node.acknowledged(2, 2, node.raft.last).raft.propose();
    t.same(appendsTo(node), [2]);
  }
  node.wait(SPARE_DELAY);
  const appends = node.sent('append').filter(({ to }) => to === 3);
  t.same(
    appends.map(({ first, last }) => last - first + 1),
    [3],
  );
  t.end();
});

t.test('appends tell commits under load, and a heartbeat tells the last one', (t) => {
  const node = new Solo({ raft: { heartbeatInterval: 45 } }).lead();
  const commit = () => {
    node.persist();
    for (const id of [2, 3]) node.acknowledged(id, 2, node.raft.last);
  };
  commit();
  node.wait(0).take();
  const heartbeats = [];
  for (let i = 0; i < 4; i++) {
    heartbeats.push(...asked(node), ...asked(node.wait(6)));
    node.raft.propose();
    commit();
  }
  t.same([...heartbeats, ...asked(node)], []);
  t.same(
    node
      .wait(20)
      .sent('heartbeat')
      .map((message) => message.commit),
    [node.raft.last, node.raft.last],
  );
  t.end();
});

t.test('under a bulk load a spared node waits longer, but can still complete the majority', (t) => {
  const node = chosen({ raft: { maxAppendBytes: 100_000 } });
  node.raft.propose();
  node.take();
  node.acknowledged(2, 2, node.raft.last).acknowledged(3, 2, node.raft.last);
  for (let i = 0; i < BULK_ENTRIES; i++) node.raft.propose();
  t.same(appendsTo(node.wait(BULK_SPARE_DELAY - 1)), [2]);
  t.ok(node.raft.deadline <= node.now + 1, 'it wakes in time');
  t.same(appendsTo(node.wait(1)), [3]);
  node.persist();
  t.equal(node.acknowledged(3, 2, node.raft.last).raft.commit, node.raft.last);
  t.end();
});

t.test('a spared node for which a client waits gets its entries at once', (t) => {
  const node = chosen({ raft: { maxAppendBytes: 100_000 } });
  node.raft.propose();
  node.take();
  for (let i = 0; i < BULK_ENTRIES; i++) node.raft.propose();
  t.same(appendsTo(node.wait(SPARE_DELAY)), [2]);
  node.raft.expedite();
  t.same(appendsTo(node), [3]);
  t.end();
});

t.test('reads ask only the nodes that are needed, unless these do not answer', (t) => {
  const node = chosen();
  const first = node.raft.readIndex();
  t.same(asked(node), [2, 3], 'all, after a pause');
  node.answered(2, 2, first);
  const second = node.raft.readIndex();
  t.same(asked(node), [2]);
  t.ok(node.raft.deadline <= node.now + SPARE_DELAY, 'it wakes in time');
  node.wait(SPARE_DELAY);
  t.same(asked(node), [2, 3]);
  node.answered(3, 2, second);
  t.equal(node.raft.readConfirmed, second);
  t.end();
});

t.test('a spared node is not asked while the others confirm each read in time', (t) => {
  const node = chosen();
  const questions: number[][] = [];
  for (let i = 0; i < 4; i++) {
    const barrier = node.raft.readIndex();
    questions.push(asked(node));
    node.answered(2, 2, barrier).wait(SPARE_DELAY - 1);
  }
  t.same(questions, [[2, 3], [2], [2], [2]]);
  const unanswered = node.raft.readIndex();
  for (let waited = 0; waited < SPARE_DELAY; waited++) {
    t.notOk(asked(node).includes(3));
    node.wait(1).raft.readIndex();
  }
  t.same(asked(node), [2, 3], 'later reads do not postpone the question for an unanswered one');
  t.ok(node.raft.readConfirmed < unanswered);
  t.end();
});

t.test('of five nodes, two are spared, and learners always', (t) => {
  const node = chosen({ voters: [1, 2, 3, 4, 5], learners: [6] });
  node.raft.propose();
  node.take();
  for (const id of [2, 3, 4, 5, 6]) node.acknowledged(id, 2, node.raft.last);
  node.raft.propose();
  t.same(appendsTo(node), [2, 3]);
  t.end();
});

t.test('a node that answers much later than a spared one takes its place', (t) => {
  const node = chosen();
  for (let i = 0; i < 20; i++) {
    node.raft.propose();
    node.take();
    node.wait(1).acknowledged(3, 2, node.raft.last);
    node.wait(SPARE_DELAY).acknowledged(2, 2, node.raft.last);
  }
  node.wait(INTERVAL).take();
  t.same(
    [2, 3].map((id) => node.progressOf(id)?.isSpared),
    [true, false],
  );
  t.end();
});

t.test('nobody is spared without a majority that answers', (t) => {
  const silent = chosen();
  silent
    .wait(2 * INTERVAL)
    .acknowledged(3, 2, silent.raft.last)
    .take();
  silent.wait(INTERVAL).take();
  t.same(
    [2, 3].map((id) => silent.progressOf(id)?.isSpared),
    [true, false],
    'node 2 is silent',
  );
  const cut = chosen();
  cut.raft.peerUnreachable(asNodeId(2));
  t.equal(cut.progressOf(3)?.isSpared, false);
  t.end();
});

t.test('a node that is asked for a pre-vote, and alone can win, campaigns at once', (t) => {
  const node = new Solo({ log: [1, 1, 1] });
  node.wait(TIMEOUT);
  node.beaten(2, 1).take();
  node.askedForVote(3, 2, { preVote: true, lastIndex: 2, lastTerm: 1 }).wait(0);
  t.equal(node.role, 'follower', 'not while it hears its leader');
  node.wait(TIMEOUT - 1).raft.peerUnreachable(asNodeId(2));
  node.askedForVote(3, 2, { preVote: true, lastIndex: 2, lastTerm: 1 }).wait(0);
  t.equal(node.role, 'pre-candidate');
  t.end();
});

t.test('a node that answers heartbeats, but stores nothing, is not counted on', (t) => {
  const node = chosen();
  node.raft.propose();
  node.take();
  for (let i = 0; i < 3; i++) {
    node.answered(2, 2, 0).acknowledged(3, 2, node.raft.last).wait(INTERVAL).take();
  }
  t.equal(node.progressOf(3)?.isSpared, false);
  t.end();
});

t.test('a spared node waits longer only while the others commit without it', async (t) => {
  const node = chosen({ raft: { maxAppendBytes: 100_000 } });
  const write = () => {
    const index = node.raft.propose();
    const sent = appendsTo(node);
    node.persist().acknowledged(2, 2, index).wait(2);
    return sent.includes(3);
  };
  const sent = Array.from({ length: BULK_SPARE_DELAY / 2 + 1 }, write);
  t.same(sent, [true, ...Array(BULK_SPARE_DELAY / 2 - 1).fill(false), true]);
  node.raft.propose();
  t.same(appendsTo(node), [2]);
  t.same(appendsTo(node.wait(SPARE_DELAY - 2)), [3], 'node 2 has not answered');
});

function spared(node: Solo): number[] {
  return [...node.raft.progress()].filter(({ isSpared }) => isSpared).map(({ id }) => id);
}

/** Whom a leader spares whose followers all answer at once, if `meanwhile` happens before the choice. */
function sparedAfter(meanwhile: (node: Solo) => unknown, setup: SoloSetup = {}): number[] {
  const node = new Solo(setup).lead().settle(2, 3, ...(setup.learners ?? []));
  meanwhile(node);
  return spared(node.wait(INTERVAL));
}

t.test('of equally quick nodes, a witness or one that replays is spared', async (t) => {
  const replay = { kind: 'replay-notice', from: 2, to: 1, term: 2, isReplaying: true };
  t.same(
    sparedAfter(() => {}),
    [3],
  );
  t.same(
    sparedAfter(() => {}, { witnesses: [2] }),
    [2],
  );
  t.same(
    sparedAfter((node) => node.step(replay)),
    [2],
  );
});

t.test('a leader does not count on a learner, or on a node that it cannot stream to', async (t) => {
  t.same(
    sparedAfter(() => {}, { voters: [1, 3], witnesses: [3], learners: [2] }),
    [2],
  );
  t.same(
    sparedAfter(({ raft }) => raft.peerReachable(2)),
    [2],
  );
  const unlink = (node) => {
    node.raft.peerUnreachable(2);
    node.acknowledged(2, 2, 2);
  };
  t.same(sparedAfter(unlink), [2]);
});

t.test('nobody is spared when the others have been silent for two intervals', async (t) => {
  t.same(
    sparedAfter((node) => node.wait(INTERVAL)),
    [],
  );
});

t.test('a leader that is being removed needs a majority of the others', async (t) => {
  t.same(
    sparedAfter((node) => node.propose(configurationOf([2, 3]))),
    [],
  );
});

t.test(
  'an append counts against a node once it is unanswered for more than an interval',
  async (t) => {
    const hang = (time) => (node) => node.propose().persist().acknowledged(3, 2, 3).wait(time);
    t.same([sparedAfter(hang(0)), sparedAfter(hang(1))], [[3], [2]]);
  },
);

t.test('a spared node takes the place of another only if it is clearly quicker', async (t) => {
  const sparedWith = (answerTime) => {
    const node = chosen();
    Object.assign(node.progressOf(2), { answerTime, lastContact: node.now });
    Object.assign(node.progressOf(3), { answerTime: 2, lastContact: node.now });
    return spared(node.wait(INTERVAL));
  };
  t.same([sparedWith(4), sparedWith(6)], [[3], [2]]);
});

t.test('after idle turns a read is asked of all nodes', async (t) => {
  const node = chosen().wait(INTERVAL - SPARE_DELAY - 10);
  node.answered(2, 2, 0, 2).answered(3, 2, 0, 2).wait(10).take();
  for (let i = 0; i < SPARE_DELAY; i++) node.wait(1).take();
  node.raft.readIndex();
  t.same(asked(node), [2, 3]);
});

t.test('a spared node gets at once the one entry that a client waits for', async (t) => {
  const node = chosen();
  node.propose().take();
  node.propose().raft.expedite();
  t.same(appendsTo(node), [3]);
});
