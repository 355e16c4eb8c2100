import t from 'tap';
import { ConsumerCount } from '../../../src/features/replication/cluster/acknowledgements.ts';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { CopyWaits, storedBy } from '../../../src/server/dispatch/copies.ts';
import { configurationOf } from '../../raft/support/solo.ts';

/** One of three voters, beside reader 4. The leader has entry 10; `matches` are those of nodes 2 to 4. */
function member(isLeader = true) {
  const state = { now: 0, matches: [10, 9, 10], replicas: 0, hurried: 0, asked: 0, watched: 0 };
  const [timers, questions, counts, turnEnded] = [[], [], [], new Set()];
  const raft = {
    configuration: configurationOf([1, 2, 3], [4], { readers: [4] }),
    durable: 10,
    progress: () => state.matches.map((match, i) => ({ id: i + 2, match })),
  };
  const turns = { afterAcknowledgement: () => state.watched++ };
  const replica = {
    isLeader,
    raft,
    settings: { raftLogFsync: true },
    turns,
    expedite: () => state.hurried++,
  };
  const countWith = (_, asks) => {
    if (asks) state.asked++;
    return state.replicas;
  };
  const acknowledgements = {
    begin: () => new ConsumerCount(),
    refresh: (all) => counts.splice(0, counts.length, ...all),
  };
  const services = { replication: { replicas: { countWith, acknowledgements } } };
  const waits = new CopyWaits({
    world: {
      clock: { monotonic: () => state.now },
      timers: { after: (delay, call) => timers.push(Object.assign(call, { delay })) },
    },
    events: { turnEnded },
    node: { replica },
    own: { run: (_, answer) => questions.push(answer) },
    services,
  });
  /** Returns the session, whose `answers` are the copies that it is told of. */
  const wait = (wanted, fields = {}) => {
    const session = { lastWrite: 10, pending: 1, proxied: null, answers: [], ...fields };
    const usual = { leader: 0, others: 2, timeout: 0, countsReplicas: false };
    waits.wait(session, { ...usual, ...wanted }, (copies) => session.answers.push(copies));
    return session;
  };
  const pass = (time) => {
    state.now += time;
    for (const call of timers.splice(0)) call();
  };
  return {
    waits,
    wait,
    pass,
    endTurn: [...turnEnded][0],
    state,
    replica,
    timers,
    questions,
    counts,
    services,
  };
}

const copies = (others, replicas = 0) => ({ leader: 1, others, replicas });

t.test("a node counts when it has the client's last write, and a reader never", async (t) => {
  const { wait, endTurn, state } = member();
  const { answers } = wait({});
  t.same([answers, state.hurried, state.watched], [[], 1, 1]);
  state.matches[1] = 10;
  endTurn();
  t.same([answers, state.watched], [[copies(2)], 1]);
});

t.test('a majority is known without asking, but no node without entries is a copy', async (t) => {
  const { waits, wait, endTurn, state, timers } = member();
  endTurn();
  t.same(waits.known({ lastWrite: 0 }), { leader: 0, others: 1, replicas: 0 });
  state.matches[1] = 0;
  t.same([wait({ others: 1 }, { lastWrite: 0 }).answers, timers], [[copies(1)], []]);
});

t.test("a wait for the leader's disk hurries no other node", async (t) => {
  const { wait, pass, state, replica } = member();
  const { answers } = wait({ leader: 1, others: 1 }, { lastWrite: 11 });
  t.same([answers, state.hurried], [[], 0]);
  replica.raft.durable = 11;
  pass(2);
  t.same(answers, [copies(1)]);
});

t.test("without fsync the leader's disk counts only for temporary data", async (t) => {
  const replica = { ...member().replica, settings: { raftLogFsync: false } };
  const config = (isTemporary) => ({
    owner: { isTemporary },
    settings: { raftLogFilename: 'log' },
    isChosen: () => false,
    launchText: () => '',
  });
  t.same(
    [storedBy(replica, config(false)), storedBy(replica, config(true))],
    [
      [0, 10, 9],
      [10, 10, 9],
    ],
  );
});

t.test('a wait ends at its timeout or with its client, under one timer for all', async (t) => {
  const { wait, pass, timers } = member();
  const [limited, endless] = [wait({ timeout: 100 }), wait({})];
  t.equal(timers.length, 1);
  pass(99);
  t.same(limited.answers, []);
  pass(1);
  t.same([limited.answers, endless.answers], [[copies(1)], []]);
  endless.gone = true;
  pass(1);
  t.equal(endless.answers.length, 1);
});

t.test(
  'a commit proves a majority, which only a leader with no write under way can better',
  async (t) => {
    const proved = (isLeader, pending, wanted) =>
      member(isLeader).waits.proved({ pending }, { leader: 0, others: 1, ...wanted })?.others;
    t.strictSame([proved(false, 0), proved(true, 1), proved(true, 0)], [1, 1, undefined]);
    t.strictSame(
      [proved(false, 0, { others: 2 }), proved(false, 0, { leader: 1 })],
      [undefined, undefined],
    );
  },
);

t.test('after a second, progress is noticed only by the timer', async (t) => {
  const { wait, endTurn, pass, state } = member();
  const { answers } = wait({});
  Object.assign(state, { now: 1000, matches: [10, 10, 10] });
  endTurn();
  t.same(answers, []);
  pass(0);
  t.same(answers, [copies(2)]);
});

t.test('CLIENT UNBLOCK ends the wait of one client', async (t) => {
  const { waits, wait } = member();
  const [first, second] = [wait({}), wait({})];
  t.same([waits.end(second, 'error'), waits.end(second, 'error')], [true, false]);
  t.ok(waits.end(first, 'timeout'));
  t.same(first.answers, [copies(1)]);
  t.match(second.answers, [{ text: /^UNBLOCKED/ }]);
});

t.test('a follower answers only from what its leader has just said', async (t) => {
  const { wait, endTurn, pass, state, questions, timers } = member(false);
  const [first] = [wait({}), wait({})];
  t.equal(questions.length, 1);
  questions.pop()(new ErrorReply('TIMEOUT'));
  endTurn();
  t.same(questions, []);
  pass(2);
  questions.pop()([10, 10, 10]);
  pass(2);
  t.same([first.answers, questions, timers], [[copies(2)], [], []]);
  t.same([wait({}).answers, questions.length], [[], 1]);
  wait({ others: 3, countsReplicas: true });
  t.equal(state.asked, 0);
});

t.test('a follower asks again at once for 64 answers, and then by its timer', async (t) => {
  const { wait, questions } = member(false);
  wait({});
  let answers = 0;
  for (; questions.length > 0 && answers < 100; answers++) questions.pop()([10, 10, 9]);
  t.equal(answers, 1 + 64);
});

t.test(
  'replicas count only for WAIT, and are asked only if the nodes do not suffice',
  async (t) => {
    const { wait, state } = member();
    state.replicas = 1;
    t.same([wait({}).answers, wait({ countsReplicas: true }).answers], [[], [copies(1, 1)]]);
    t.equal(state.asked, 0);
  },
);

t.test(
  'a client that has used other groups counts only the copies that all of them have',
  async (t) => {
    const countedFor = (hasGoneBySlot) => {
      const { waits, wait, pass, state, counts } = member();
      state.replicas = 3;
      const session = wait({ others: 99, countsReplicas: true }, { proxied: { hasGoneBySlot } });
      pass(2);
      Object.assign(counts[0], { count: 10, replicas: { own: 4, fewest: 1 } });
      waits.end(session, 'timeout');
      return [waits.known(session).replicas, session.answers[0].replicas];
    };
    t.same(
      [countedFor(false), countedFor(true)],
      [
        [3, 14],
        [0, 11],
      ],
    );
  },
);

t.test('a leader looks at no progress while nobody waits', async (t) => {
  const { wait, endTurn, replica } = member();
  wait({ others: 1 });
  const looks = t.capture(replica.raft, 'progress', () => []);
  endTurn();
  t.same(looks(), []);
});

t.test('the pauses between looks grow, and begin again with each new wait', async (t) => {
  const { wait, pass, timers } = member();
  const pauseAfter = (time) => {
    pass(time);
    return timers[0].delay;
  };
  wait({});
  t.same([2, 4, 8, 16, 32].map(pauseAfter), [4, 8, 16, 32, 50]);
  wait({});
  t.equal(pauseAfter(50), 2);
});

t.test('one wait for all nodes hurries them, and one for replicas asks those', async (t) => {
  const { wait, state } = member();
  wait({ leader: 1, others: 1 }, { lastWrite: 11 });
  wait({ countsReplicas: true });
  t.same([state.hurried, state.asked], [1, 1]);
});

t.test(
  'on a follower a wait ends at its timeout, although the leader does not answer',
  async (t) => {
    const { wait, pass } = member(false);
    const { answers } = wait({ timeout: 100 });
    pass(100);
    t.equal(answers.length, 1);
  },
);

t.test('without the replication feature, a wait for replicas counts the nodes', async (t) => {
  const { wait, pass, services } = member();
  services.replication = undefined;
  const { answers } = wait({ countsReplicas: true, timeout: 50 });
  t.same(answers, []);
  pass(50);
  t.same(answers, [copies(1)]);
});
