import t from 'tap';
import { FIRST_FOREIGN_NODE } from '../../../../src/replica/outcomes/outcomes.ts';
import {
  FRAME_OUTCOME,
  FRAME_READY,
  FRAME_SETTLED,
} from '../../../../src/server/groups/proxy/frames.ts';
import { InboundLinks } from '../../../../src/server/groups/proxy/inbound-links.ts';

const FENCE = 8;
const nothing = () => {};

/** A leader that has accepted a link, and keeps one outcome of that node's earlier connection. */
function accepted() {
  const frames = [];
  const head = (type, numbers) => frames.push([type, ...numbers]);
  const link = { from: FIRST_FOREIGN_NODE, writer: { head, add: nothing }, flush: nothing };
  let [turnEnded, memberTick] = [nothing, nothing];
  const ignored = { add: nothing };
  const host = {
    events: {
      turnEnded: { add: (listener) => (turnEnded = listener) },
      memberTick: { add: (listener) => (memberTick = listener) },
      leadershipChanged: ignored,
      closing: ignored,
    },
    connectionOf: () => ({ flush: nothing, upgrade: nothing }),
    forgetClient: nothing,
    proxyLinks: { open: () => link },
    now: () => 0,
  };
  const leader = {
    space: { isStuck: false },
    appender: { own: () => FENCE },
    turns: { request: nothing },
    raft: { term: 3 },
  };
  const session = { pending: 0, replies: { out: { raw: nothing } } };
  new InboundLinks(host, { leader }, {}).accept(session, `${link.from}`, '1', () => true);
  const outcomes = { of: () => ({ outcomes: [[FENCE - 1, 5, null]], droppedUpTo: 0 }) };
  return {
    /** Returns the frames that a turn sends, once so much is applied and these commands are blocked. */
    turn(applied: number, blocked = []) {
      turnEnded({ applied, outcomes, waiters: { all: () => blocked } });
      return frames.splice(0);
    },
    /** The same for a tick, once the link has been given the replies up to `answeredUpTo`. */
    tick(applied: number, answeredUpTo: number) {
      Object.assign(link, { answeredUpTo });
      memberTick({ applied, settings: { raftElectionTimeout: 1000 } });
      return frames.splice(0);
    },
  };
}

const GREETING = [
  [FRAME_OUTCOME, 5],
  [FRAME_READY, 3, FENCE, 0],
];

t.test('a link is ready only once the commands of its earlier connections have run', async (t) => {
  const { turn } = accepted();
  t.same([turn(FENCE - 1), turn(FENCE), turn(FENCE + 1)], [[], GREETING, []]);
});

t.test("it also waits for its own node's blocked commands, but for no others", async (t) => {
  const { turn } = accepted();
  t.same(turn(FENCE, [{ origin: { node: FIRST_FOREIGN_NODE } }]), []);
  t.same(turn(FENCE, [{ origin: { node: 1 } }, { origin: null }]), GREETING);
});

t.test('an entry is settled only when its reply has been sent', async (t) => {
  const { turn, tick } = accepted();
  t.same(tick(FENCE, FENCE), [], 'the link is not ready yet');
  turn(FENCE);
  t.same(tick(FENCE + 5, FENCE + 2), [[FRAME_SETTLED, FENCE + 2]]);
  t.same(tick(FENCE + 5, FENCE + 5), [[FRAME_SETTLED, FENCE + 5]]);
});
