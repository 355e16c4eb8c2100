import t from 'tap';
import { configurationOf, Solo } from './support/solo.ts';

/** The leader of term 2. Nodes 2 and 3 have entries 1 and 2; 3 and 4 are in flight, in two appends. */
function streaming(): Solo {
  const node = new Solo().lead().settle(2, 3);
  node.propose().take();
  node.propose().wait(2).take();
  return node;
}

/** A leader whose log begins after entry 5, and which sends a snapshot to node 2. */
function sendingSnapshot(): Solo {
  const node = new Solo({ base: 5 }).lead().refused(2, 2, 6, [2, 1]);
  node.take();
  return node;
}

t.test('an answer with a higher term ends the leadership', async (t) => {
  for (const node of [streaming().answered(2, 3, 0), streaming().acknowledged(2, 3, 4)])
    t.same([node.role, node.raft.term, node.raft.commit], ['follower', 3, 2]);
});

t.test('answers of a stranger change nothing', async (t) => {
  t.equal(streaming().persist().acknowledged(9, 2, 4).answered(9, 2, 0).raft.commit, 2);
});

t.test(
  'a refusal restarts the stream, unless a later acknowledgement has overtaken it',
  async (t) => {
    t.equal(streaming().refused(2, 2, 2, [1, 1]).progressOf(2).state, 'replicate');
    const { messages, forgotten } = streaming().refused(2, 2, 3, [2, 2]).take();
    t.match(messages, [{ kind: 'append', to: 2, first: 3 }]);
    t.same(forgotten, []);
  },
);

t.test('an answer to a heartbeat reveals that acknowledged entries are lost', async (t) => {
  t.same(streaming().answered(2, 2, 0, 2).take().forgotten, []);
  const node = streaming().answered(2, 2, 0, 1);
  t.ok(node.raft.hasOutput);
  t.same(node.take().forgotten, [{ id: 2, match: 2 }]);
});

t.test('an old acknowledgement does not start a second snapshot', async (t) => {
  const node = sendingSnapshot().acknowledged(2, 2, 2);
  t.same([node.progressOf(2).state, node.take().snapshots], ['snapshot', []]);
});

t.test('a node that forgets while it gets a snapshot goes on getting it', async (t) => {
  const node = sendingSnapshot().acknowledged(2, 2, 2);
  const answer = { kind: 'heartbeat-response', from: 2, to: 1, term: 2, readSequence: 0 };
  node.step({ ...answer, leaseEnd: 0, lastIndex: 0, mayForget: true });
  t.equal(node.progressOf(2).state, 'snapshot');
});

t.test(
  'a probe is repeated after a heartbeat interval for each 64 KB, or after a new link',
  async (t) => {
    const isRepeated = (bytes, time, meanwhile = () => {}) => {
      const node = new Solo();
      node.entryBytes = bytes;
      meanwhile(node.lead().raft);
      return node.wait(time).answered(2, 2, 0).recipients('append').includes(2);
    };
    t.same([isRepeated(1, 24), isRepeated(1, 25)], [false, true]);
    t.same([isRepeated(128 * 1024, 49), isRepeated(128 * 1024, 50)], [false, true]);
    t.ok(isRepeated(128 * 1024, 25, (raft) => raft.peerConnected(2)));
  },
);

t.test('the size of an old probe does not delay the question after a snapshot', async (t) => {
  const node = new Solo({ base: 5 });
  node.entryBytes = 1024 * 1024;
  node.lead().refused(2, 2, 6, [2, 1]).raft.snapshotSent(2, 7);
  t.same(node.recipients('append'), []);
  t.same(node.wait(25).answered(2, 2, 0).recipients('append'), [2]);
});

t.test(
  'a leader that removes itself leads until that is committed, and then sends no entry',
  async (t) => {
    const node = new Solo()
      .lead()
      .settle(2, 3)
      .propose()
      .propose(configurationOf([2, 3]))
      .persist();
    t.equal(node.acknowledged(2, 2, 3).acknowledged(3, 2, 3).role, 'leader');
    node.acknowledged(2, 2, 4).take();
    t.equal(node.propose().acknowledged(3, 2, 4).role, 'follower');
    t.same(node.recipients('append'), []);
  },
);
