/** A command never takes a path on which it could overtake an earlier one of its client. */

import t from 'tap';
import { NO_NODE } from '../../../src/base/ids.ts';
import { SlotRouter } from '../../../src/features/sharding/routing/slot-router.ts';
import { Args } from '../../../src/resp/args.ts';
import { Router } from '../../../src/server/dispatch/router.ts';
import { EARLIER_COMMANDS } from '../../../src/server/session/wait.ts';
import { TABLE } from '../proxy/commands.ts';

const SET = ['SET', 'key', 'value'];
const GET = ['GET', 'key'];
/** The slot of the key is in another group. */
const ELSEWHERE = { serves: () => false };

/** What a client may have under way. */
const EARLIER = {
  nothing: {},
  'a local write': { pending: 1 },
  'a local read': { pending: 1, replies: { hasWaitingRead: true } },
  'a proxied command': { pending: 1, proxied: { isIdle: false } },
};

function routeOf(words, earlier, { isLeader = false, slots = null, settings = {}, client = {} }) {
  const replica = {
    isLeader,
    leader: 1,
    applied: 10,
    servesReads: isLeader,
    raft: { acceptsProposals: isLeader, transferTarget: NO_NODE },
    snapshots: { isLoading: false },
    readIndexes: { isStalled: false },
    keyspace: { slots, level: 5, isFollowing: false },
  };
  const host = {
    node: { replica },
    settings,
    reads: { isCaughtUp: true, needsTime: () => false },
    proxy: { isFullFor: () => false },
    backpressure: { isOn: false },
  };
  const groups = {
    quarantine: { refusal: null },
    definitions: { keepsOut: () => false },
    policy: { proxiesSlot: () => true },
    store: { isSharding: false },
    founding: { isPending: false },
  };
  const interceptors = [new SlotRouter({ ...host, groups })];
  const router = new Router({ ...host, interceptors }, { holdsWrite: () => false });
  const session = {
    transport: { kind: 'socket' },
    mode: { proxies: 'all' },
    replies: { hasWaitingRead: false },
    proxied: null,
    pending: 0,
    lastWrite: 0,
    ...client,
    ...earlier,
  };
  const args = Args.of(words);
  const command = TABLE.resolve(args);
  const task = { command, args, internal: null, waits: false, isRead: words === GET, slot: 1 };
  const route = router.route(session, task);
  return route === EARLIER_COMMANDS ? 'wait' : route.kind;
}

/** The routes behind each kind of `EARLIER`, in its order. */
function routes(words, situation) {
  return Object.values(EARLIER).map((earlier) => routeOf(words, earlier, situation));
}

t.test('a leader runs a command only when none of its client is proxied', async (t) => {
  for (const words of [SET, GET])
    t.same(routes(words, { isLeader: true }), ['here', 'here', 'here', 'wait'], words[0]);
});

t.test('a command for another group waits for those that run here', async (t) => {
  for (const isLeader of [true, false])
    for (const words of [SET, GET])
      t.same(routes(words, { isLeader, slots: ELSEWHERE }), ['proxy', 'wait', 'wait', 'proxy']);
});

t.test('a follower proxies nothing while a read waits here', async (t) => {
  for (const words of [SET, GET]) t.equal(routeOf(words, EARLIER['a local read'], {}), 'wait');
  t.equal(routeOf(SET, EARLIER.nothing, {}), 'proxy');
});

t.test('a follower reads its own data only when nothing is proxied', async (t) => {
  for (const [situation, route] of [
    [{ settings: { raftFollowerReads: true } }, 'follower-read'],
    [{ client: { readOnly: true } }, 'stale-read'],
  ]) {
    t.equal(routeOf(GET, EARLIER.nothing, situation), route);
    t.equal(routeOf(GET, EARLIER['a proxied command'], situation), 'proxy');
  }
});

t.test('a READONLY client reads at the leader until this node has its last write', async (t) => {
  const after = (lastWrite) => routeOf(GET, {}, { client: { readOnly: true, lastWrite } });
  t.same([after(10), after(11)], ['stale-read', 'proxy']);
});
