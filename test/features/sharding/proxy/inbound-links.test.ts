import t from 'tap';
import {
  FRAME_IDLE,
  FRAME_OUTCOME,
  FRAME_READY,
  FRAME_SETTLED,
  FRAME_WATCH,
  IDLE_INTERVAL,
} from '../../../../src/features/sharding/proxy/frames.ts';
import { InboundLinks } from '../../../../src/features/sharding/proxy/inbound-links.ts';
import { FIRST_FOREIGN_NODE } from '../../../../src/replica/outcomes/outcomes.ts';
import { LEADER_CHANGED } from '../../../../src/server/node/own-proposal.ts';

const [ORIGIN, INCARNATION] = [FIRST_FOREIGN_NODE, 77];
const FENCE = 8;
const ELECTION_TIMEOUT = 1000;
/** Of the origin's earlier connection. The second reply was too large to keep. */
const OUTCOMES = [
  [FENCE - 2, 4, 'reply'],
  [FENCE - 1, 5, null],
];
const GREETING = [[FRAME_OUTCOME, 4], 'reply', [FRAME_OUTCOME, 5], [FRAME_READY, 3, FENCE, 0]];

/** The leader's end of a link. Its node gets only what has been flushed. */
class Link {
  readonly from = ORIGIN;
  readonly sent: unknown[] = [];
  readonly received: unknown[] = [];
  readonly #unflushed: unknown[] = [];
  readonly writer = {
    head: (type, numbers) => this.#unflushed.push([type, ...numbers]),
    add: (bytes) => this.#unflushed.push(bytes),
  };
  answeredUpTo = 0;
  isClosed = false;

  flush(): void {
    this.sent.push(...this.#unflushed.splice(0));
  }

  data(chunk): void {
    this.received.push(chunk);
  }

  close(): void {
    this.isClosed = true;
  }
}

/** A group's leader, and the client connection over which another node asks it for a link. */
class Leader {
  readonly link = new Link();
  /** What the rest of the server has been asked to do. */
  readonly calls: string[] = [];
  readonly listeners = {};
  readonly session = {
    pending: 0,
    replies: { out: { raw: (bytes) => this.calls.push(`${bytes}`) } },
  };
  readonly store = {
    leader: {
      space: { isStuck: false },
      appender: {
        own: (_args, { node, incarnation }) => {
          this.calls.push(`fence ${node} ${incarnation}`);
          return FENCE;
        },
      },
      turns: { request: () => this.calls.push('turn') },
      raft: { term: 3 },
    },
  };
  connection = {
    flush: () => this.calls.push('flush'),
    upgrade: (reader) => (this.reader = reader),
  };
  reader;
  isAllowed = true;
  now = 0;
  isAtRisk = false;
  readonly sessions = { applied: FENCE };

  accept(node = `${ORIGIN}`, incarnation = `${INCARNATION}`, isInDoubt = undefined) {
    const event = (name) => [name, { add: (listener) => (this.listeners[name] = listener) }];
    const host = {
      events: Object.fromEntries(
        ['turnEnded', 'memberTick', 'leadershipChanged', 'closing'].map(event),
      ),
      clients: { get: () => this.connection, remove: () => this.calls.push('forget client') },
      proxyLinks: { open: () => this.link, forget: (id) => this.calls.push(`forget ${id}`) },
      world: { meter: { begin: () => 0, end: (kind) => this.calls.push(`meter ${kind}`) } },
      now: () => this.now,
      sessions: this.sessions,
    };
    const changes = { receive: (_link, frame) => this.calls.push(`change ${frame.type}`) };
    const links = new InboundLinks(host, this.store, changes);
    const isAllowed = () => this.isAllowed;
    return links.accept(this.session, { origin: node, incarnation, isInDoubt, isAllowed });
  }

  /** Returns the frames that a turn sends, once so much is applied and these commands are blocked. */
  turn(applied: number, blocked = []): unknown[] {
    const outcomes = { of: () => ({ outcomes: OUTCOMES, droppedUpTo: 0 }) };
    this.listeners['turnEnded']({ applied, outcomes, waiters: { all: () => blocked } });
    return this.link.sent.splice(0);
  }

  /** The same for a tick at this time. */
  tick(now: number, applied = FENCE): unknown[] {
    this.now = now;
    this.sessions.applied = applied;
    const outcomes = {
      isAtRisk: () => this.isAtRisk,
      expire: (index) => this.calls.push(`expire ${index}`),
    };
    const settings = { raftElectionTimeout: ELECTION_TIMEOUT };
    this.listeners['memberTick']({
      applied,
      settings,
      outcomes,
      leader: 1,
      space: this.store.leader.space,
    });
    return this.link.sent.splice(0);
  }
}

function accepted(): Leader {
  const leader = new Leader();
  leader.accept();
  leader.calls.length = 0;
  return leader;
}

t.test(
  'a link takes over its connection, and gets a fence in the name of its origin',
  async (t) => {
    const leader = new Leader();
    t.equal(leader.accept(), leader.link);
    const fence = `fence ${ORIGIN} ${INCARNATION}`;
    t.same(leader.calls.splice(0), ['+OK\r\n', 'flush', 'forget client', fence, 'turn']);
    leader.reader.data('commands');
    leader.link.onOtherFrame({ type: FRAME_WATCH });
    t.same(
      [leader.link.received, leader.calls],
      [['commands'], ['meter replication', `change ${FRAME_WATCH}`]],
    );
  },
);

t.test("an origin must be no member's id, and its connection must be idle", async (t) => {
  const refuses = (leader: Leader, ...origin: string[]) => {
    t.match(leader.accept(...origin).text, /^ERR invalid origin/);
    t.same(leader.calls, []);
  };
  for (const node of [ORIGIN - 1, 2 ** 32]) refuses(new Leader(), `${node}`);
  refuses(new Leader(), `${ORIGIN}`, '-1');
  refuses(Object.assign(new Leader(), { connection: undefined }));
  const busy = new Leader();
  busy.session.pending = 1;
  refuses(busy);
});

t.test('only a leader that can append accepts a link', async (t) => {
  const [follower, full] = [new Leader(), new Leader()];
  follower.store.leader = null;
  full.store.leader.space.isStuck = true;
  t.same([follower.accept(), full.accept()], [LEADER_CHANGED, LEADER_CHANGED]);
});

t.test('a link is ready only once the commands of its earlier connections have run', async (t) => {
  const leader = accepted();
  t.same(
    [FENCE - 1, FENCE, FENCE + 1].map((index) => leader.turn(index)),
    [[], GREETING, []],
  );
});

t.test("it also waits for its own node's blocked commands, but for no others", async (t) => {
  const leader = accepted();
  t.same(leader.turn(FENCE, [{ origin: { node: ORIGIN } }]), []);
  t.same(leader.turn(FENCE, [{ origin: { node: 1 } }, { origin: null }]), GREETING);
});

t.test('one that has closed before that is told nothing', async (t) => {
  const leader = accepted();
  leader.link.close();
  t.same([leader.turn(FENCE), leader.tick(0)], [[], []]);
});

t.test('an entry is settled only when its reply has been sent', async (t) => {
  const leader = accepted();
  t.same(leader.tick(0), [], 'the link is not ready yet');
  leader.turn(FENCE);
  for (const index of [FENCE + 2, FENCE + 5]) {
    leader.link.answeredUpTo = index;
    t.same(leader.tick(0, FENCE + 5), [[FRAME_SETTLED, index]]);
  }
});

t.test('a link is closed after three election timeouts of silence', async (t) => {
  const leader = accepted();
  leader.tick(500);
  leader.reader.data('alive');
  const isClosedAt = (now: number): boolean => {
    leader.tick(now);
    return leader.link.isClosed;
  };
  t.same([500 + 3 * ELECTION_TIMEOUT, 501 + 3 * ELECTION_TIMEOUT].map(isClosedAt), [false, true]);
});

t.test('it is closed when this node no longer answers for the group', async (t) => {
  const leader = accepted();
  leader.isAllowed = false;
  leader.tick(0);
  t.ok(leader.link.isClosed);
});

t.test('its last replies leave when the node loses the lead or stops', async (t) => {
  for (const event of ['leadershipChanged', 'closing']) {
    const { link, listeners } = accepted();
    link.writer.add('last reply');
    listeners[event]();
    t.same([link.sent, link.isClosed], [['last reply'], true]);
  }
});

t.test('a closed link is forgotten after a minute', async (t) => {
  const leader = accepted();
  leader.link.close();
  const callsAt = (now: number): string[] => {
    leader.tick(now);
    return leader.calls.splice(0);
  };
  t.same([59_999, 60_000, 60_001].map(callsAt), [[], [`forget ${ORIGIN}`], []]);
});

t.test('an idle link is told nothing at a tick, and may be silent for longer', async (t) => {
  const leader = accepted();
  leader.turn(FENCE);
  leader.link.onOtherFrame({ type: FRAME_IDLE });
  t.same(leader.link.sent.splice(0).slice(1), [[FRAME_IDLE], [FRAME_SETTLED, FENCE]]);
  const limit = 3 * ELECTION_TIMEOUT + 2 * IDLE_INTERVAL;
  t.same([leader.tick(limit), leader.link.isClosed], [[], false]);
  leader.tick(limit + 1);
  t.ok(leader.link.isClosed);
});

t.test(
  'on a full disk, only a link without unanswered writes opens, and it gets no fence',
  async (t) => {
    for (const isInDoubt of [true, false]) {
      const leader = new Leader();
      Object.assign(leader.store.leader, { space: { isStuck: true }, applied: FENCE });
      t.equal(leader.accept(undefined, undefined, isInDoubt) === leader.link, !isInDoubt);
      t.notMatch(leader.calls.join(), 'fence');
    }
  },
);

t.test('a link whose history of outcomes may be dropped gets another fence', async (t) => {
  const leader = accepted();
  leader.turn(FENCE);
  leader.isAtRisk = true;
  leader.tick(0);
  t.same(leader.calls, [`fence ${ORIGIN} ${INCARNATION}`, 'turn']);
});

t.test('outcomes expire once they have lasted a whole period', async (t) => {
  const leader = accepted();
  for (const [now, applied] of [
    [299_999, 20],
    [300_000, 30],
    [600_000, 40],
  ])
    leader.tick(now, applied);
  t.same(
    leader.calls.filter((call) => call.startsWith('expire')),
    ['expire 0', 'expire 30'],
  );
});
