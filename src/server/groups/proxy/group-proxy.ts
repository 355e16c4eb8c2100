import { assert } from '../../../base/assert.ts';
import { notRun } from '../../../commands/cross-group/verdict.ts';
import { CROSS_SLOT, movedTo, NOT_SERVED } from '../../../commands/slots/errors.ts';
import {
  FRAME_PROXY_CLOSE,
  FRAME_PROXY_UNBLOCK,
  type Frame,
} from '../../../replica/links/frame.ts';
import { interruptedAt, interruption } from '../../../replica/outcomes/interruption.ts';
import { EncodedReply, ErrorReply, type Reply } from '../../../resp/reply.ts';
import { SEVERAL_SLOTS } from '../../../slots/key-slot.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import {
  ANSWERED_LATE,
  NOT_LEADING,
  NOT_RUN,
  type ProxyReplyHead,
  UNBLOCK_WHYS,
  type UnblockWhy,
} from '../../proxy/protocol.ts';
import { resumedAt, unblockedReply } from '../../proxy/resending.ts';
import { decoded } from '../../session/decoded.ts';
import { REPLY_FROM_ELSEWHERE } from '../../session/reply-state.ts';
import type { PendingReply, Session } from '../../session/session.ts';
import type { Calls } from '../calls/calls.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { SlotStore } from '../slot-store.ts';
import {
  ALL_GROUPS,
  COORDINATOR,
  type Coordinating,
  Forward,
  GROUP_GONE,
  type GroupLane,
  groupLaneOf,
  isGone,
} from './forward.ts';
import { GroupLink, type Recovery } from './group-link.ts';
import { ForwardingPolicy } from './policy.ts';
import { NOT_SENT, resultsOf, UNKNOWN } from './recovery.ts';
import { RouteHints } from './route-hints.ts';

const MAX_BACKOFF = 20;
/** Milliseconds that a command waits for a group before the others are asked where its slot is. */
const HINT_DELAY = 500;
/** Election timeouts that another group gets on top of the hold time, split votes included. */
const ELECTION_GRACE = 4;
/** Milliseconds after which an unused link is closed. */
const IDLE_LINK = 60_000;
/** The first byte of an encoded error. */
const MINUS = 45;

/** Hears what happens on the links besides replies. */
export interface LinkWatcher {
  /** Ahead of all commands on this connection. */
  ready(group: string, link: GroupLink): void;
  frame(group: string, frame: Frame): void;
  lost(group: string, hasTracked: boolean): void;
}

/** Sends the commands of plain clients to the groups that serve their slots, in order and exactly once. */
export class GroupProxy {
  readonly #host: GroupsHost;
  readonly #store: SlotStore;
  readonly #calls: Calls;
  readonly #links: Map<string, GroupLink> = new Map();
  /** Lanes with commands that wait to be sent. */
  readonly #lanes: Set<GroupLane> = new Set();
  readonly #hints: RouteHints;
  readonly policy: ForwardingPolicy;
  /** What the leader of this node's group had applied when it sent its last reply. */
  leaderApplied = 0;
  watcher: LinkWatcher | null = null;
  afterReply: () => void = () => {};
  readonly stats: { requests: number; resent: number; recovered: number; failed: number } = {
    requests: 0,
    resent: 0,
    recovered: 0,
    failed: 0,
  };

  constructor(host: GroupsHost, store: SlotStore, calls: Calls) {
    this.#host = host;
    this.#store = store;
    this.#calls = calls;
    this.#hints = new RouteHints(host, store, calls);
    this.policy = new ForwardingPolicy(host, store);
    host.events.tick.add(() => this.#tick());
    host.events.sessionClosed.add((session) => this.#sessionClosed(session));
    host.events.closing.add(() => this.#close());
  }

  isFullFor(session: Session): boolean {
    return session.groupLane?.isIdle === false && groupLaneOf(session).isFull;
  }

  /** Its reply always comes, sooner or later. All earlier commands of its session are here or answered. */
  forward(pending: PendingReply, body: Buffer, group?: string, client?: Session): void {
    this.stats.requests++;
    pending.state = REPLY_FROM_ELSEWHERE;
    pending.header = null;
    pending.record = null;
    const forward = new Forward(pending, body, this.#host.now(), group, client);
    const { lane } = forward;
    lane.count(body.length);
    lane.wait(forward);
    this.#send(lane);
  }

  /** A command that was blocked on this leader has ended. True: it goes on where its slot is now. */
  resumes(pending: PendingReply, reply: Reply): boolean {
    const position = interruptedAt(reply);
    const { session, sent, isGone } = pending;
    if (position === null || sent === null || session.remote !== null || isGone) return false;
    const { view } = this.#store;
    if (view === null) return false;
    const hasNewRules = pending.rulesVersion !== view.rulesVersion;
    const hasLeft = this.policy.wants(pending, sent, true) && !view.serves(pending.slot);
    if (!hasLeft && !hasNewRules && pending.slot !== SEVERAL_SLOTS) return false;
    pending.sent = resumedAt(sent, position);
    this.forward(pending, pending.sent);
    return true;
  }

  #send(lane: GroupLane): void {
    const { waiting, session } = lane;
    for (let next = waiting[0]; next !== undefined && this.#dispose(next); next = waiting[0]);
    if (waiting.length > 0) this.#lanes.add(lane);
    else this.#lanes.delete(lane);
    if (!lane.isIdle) return;
    if (session.gone)
      for (const group of lane.groups)
        this.#links.get(group)?.tell(FRAME_PROXY_CLOSE, [session.id]);
    // Its commands that waited for the forwarded ones may go on.
    session.host.dirty(session);
  }

  /** Sends or answers the first waiting command of its lane. False: it must wait. */
  #dispose(forward: Forward): boolean {
    const { pending, lane } = forward;
    const view = this.#store.routes;
    if (view === null || lane.isBackingOff) return false;
    if (pending.rulesVersion !== view.rulesVersion && pending.slot >= 0)
      this.policy.findSlot(pending, forward.body, view);
    const { slot, session } = pending;
    if (slot === SEVERAL_SLOTS && this.policy.coordinator?.serves(session) === true)
      return this.#coordinate(this.policy.coordinator, forward);
    if (this.policy.isForAllGroups(pending)) {
      if (lane.sent > 0) return false;
      this.policy.allGroups(forward, this.#handOver(forward, ALL_GROUPS));
      return true;
    }
    if (slot === SEVERAL_SLOTS && this.#store.view !== null && view.rulesVersion > 0) {
      if (lane.sent > 0) return false;
      lane.waiting.shift();
      session.finish(pending, CROSS_SLOT);
      return true;
    }
    const { self } = view.state;
    let group = slot < 0 ? (forward.group ?? self) : view.destination(slot);
    const replica = group === undefined ? this.policy.followed : null;
    // A follower's map may be old: it calls a slot unserved only once it knows as much as its leader.
    if (replica !== null) {
      if (forward.refusedAt === null) group = self;
      else if (replica.applied < forward.refusedAt) return false;
    }
    if (group === undefined || (group !== self && !this.policy.isPlain(session))) {
      if (lane.sent > 0) return false;
      lane.waiting.shift();
      session.finish(
        pending,
        group === undefined ? NOT_SERVED : movedTo(view, slot, session.isSecure),
      );
      return true;
    }
    if (!lane.mayTake(forward, group)) return false;
    const link = this.linkTo(group);
    if (!link.isReady)
      return forward.group !== undefined && this.#refuseIfGone(view, forward, group);
    lane.waiting.shift();
    lane.take(forward, group);
    link.send(forward, lane.attempt);
    return true;
  }

  /** Unlike a slot, a group that has left has no successor to wait for. */
  #refuseIfGone(view: SlotView, forward: Forward, group: string): boolean {
    if (forward.lane.sent > 0 || !isGone(view, group)) return false;
    forward.lane.waiting.shift();
    this.#fail(forward, GROUP_GONE);
    return true;
  }

  #coordinate(coordinator: Coordinating, forward: Forward): boolean {
    const { pending, lane } = forward;
    if (!lane.mayTake(forward, COORDINATOR) || (pending.isPatient && lane.sent > 0)) return false;
    coordinator.start(forward, this.#handOver(forward, COORDINATOR));
    return true;
  }

  /** Counts the first waiting command as sent, although not over a link. Returns what takes its reply. */
  #handOver(forward: Forward, to: string): Done {
    const { pending, lane } = forward;
    lane.waiting.shift();
    lane.take(forward, to);
    forward.sequence = lane.attempt;
    return (reply) => {
      lane.settle(forward);
      pending.session.finish(pending, reply);
      this.#send(lane);
    };
  }

  /** Opens it if there is none, and keeps it from being closed as idle. */
  linkTo(group: string): GroupLink {
    let link = this.#links.get(group);
    if (link === undefined) {
      link = new GroupLink(this.#host, this.#calls, group, {
        ready: (ready, recovery) => {
          this.watcher?.ready(group, ready);
          this.#recover(ready, recovery);
        },
        frame: (frame) => this.watcher?.frame(group, frame),
        lost: (hasTracked) => this.watcher?.lost(group, hasTracked),
        reply: (forward, head, body) => this.#reply(forward, head, body),
      });
      this.#links.set(group, link);
    }
    link.usedAt = this.#host.now();
    return link;
  }

  #settle(forward: Forward): void {
    const link = this.#links.get(forward.lane.group);
    assert(
      link?.unanswered.delete(forward.sequence) === true,
      "a sent command is on its group's link",
    );
    forward.lane.settle(forward);
  }

  #reply(forward: Forward, { status, applied }: ProxyReplyHead, body: Buffer): void {
    const { pending, lane } = forward;
    this.#settle(forward);
    if (status === NOT_LEADING || status === NOT_RUN) {
      if (status === NOT_LEADING) this.#links.get(lane.group)?.renew('it no longer leads');
      else if (lane.group === this.#store.lastView?.state.self) forward.refusedAt = applied;
      this.#backOff(lane);
      this.#retry(forward);
    } else {
      lane.backoff = 0;
      if (lane.group === this.#store.lastView?.state.self) this.leaderApplied = applied;
      pending.hasWaited = status === ANSWERED_LATE;
      this.#host.pubsub.tracking.hasReadElsewhere(pending, this.#host.table, forward.body);
      this.#answer(forward, new EncodedReply(body));
    }
    this.#send(lane);
    this.afterReply();
  }

  /** The slot is on its way, or this node has not heard yet where it went. */
  #backOff(lane: GroupLane): void {
    lane.isRefused = true;
    if (lane.isBackingOff) return;
    lane.isBackingOff = true;
    lane.backoff = Math.min(MAX_BACKOFF, lane.backoff + 1);
    this.#host.world.timers.after(lane.backoff, () => {
      lane.isBackingOff = false;
      this.#send(lane);
    });
  }

  #answer(forward: Forward, reply: EncodedReply): void {
    const { pending } = forward;
    const position = pending.isPatient ? interruptedAt(reply) : null;
    if (position !== null) {
      forward.body = resumedAt(forward.body, position);
      forward.waitsSince = this.#host.now();
      pending.sent = forward.body;
      this.#retry(forward);
      return;
    }
    const hasFailed = reply.bytes[0] === MINUS;
    if (hasFailed) pending.session.host.countError(decoded(reply));
    const isAppliedHere =
      forward.isWrite && forward.lane.group === this.#store.lastView?.state.self;
    if (pending.session.isStandalone && !isAppliedHere) {
      const took = this.#host.now() - forward.since;
      this.#host.statistics.observer.ranElsewhere(pending.command, took, hasFailed);
    }
    pending.session.finish(pending, reply);
  }

  /** The command has had no effect. */
  #retry(forward: Forward): void {
    const { pending, unblocked } = forward;
    pending.hasWaited = false;
    if (unblocked !== null) pending.session.finish(pending, unblockedReply(pending, unblocked));
    else if (pending.isGone) this.#fail(forward, NOT_SENT);
    else forward.lane.wait(forward);
  }

  /** A blocked client is disconnected instead, since workers exit on errors. */
  #fail({ pending }: Forward, error: Reply): void {
    this.stats.failed++;
    pending.session.finish(pending, pending.isPatient ? interruption() : error);
  }

  /** A new connection is ready: settles what the earlier ones left unanswered. */
  #recover(link: GroupLink, recovery: Recovery): void {
    const results = resultsOf(link.unanswered.inOrder(), recovery);
    for (const [forward, result] of results) {
      this.#settle(forward);
      if (result instanceof ErrorReply) this.#fail(forward, result);
      else if (result !== null) {
        this.stats.recovered++;
        this.#answer(forward, result);
      } else {
        this.stats.resent++;
        forward.waitsSince = this.#host.now();
        this.#retry(forward);
      }
    }
    for (const lane of new Set([...results.map(([{ lane }]) => lane), ...this.#lanes]))
      this.#send(lane);
  }

  /** Ends a client's blocking command; false: none is here. */
  unblock(session: Session, why: UnblockWhy): boolean {
    if (session.groupLane === null) return false;
    const lane = groupLaneOf(session);
    const forward = lane.blocked;
    if (forward === null || forward.pending !== session.blockedOn) return false;
    forward.unblocked = why;
    if (forward.sequence !== 0 && lane.group === COORDINATOR)
      this.policy.coordinator?.unblock(session, why);
    else if (forward.sequence !== 0) {
      this.#links
        .get(lane.group)
        ?.tell(FRAME_PROXY_UNBLOCK, [session.id, UNBLOCK_WHYS.indexOf(why)]);
    } else if (lane.waiting.at(-1) === forward) {
      lane.waiting.pop();
      session.finish(forward.pending, unblockedReply(forward.pending, why));
      this.#send(lane);
    }
    return true;
  }

  /** What a blocking command has taken is put back from here, so its reply must still come. */
  #sessionClosed(session: Session): void {
    if (session.groupLane === null) return;
    const lane = groupLaneOf(session);
    lane.waiting.length = 0;
    this.unblock(session, 'hung-up');
    this.#send(lane);
  }

  flush(): void {
    if (this.#links.size > 0) for (const link of this.#links.values()) link.flush();
  }

  #tick(): void {
    if (this.#links.size === 0 && this.#lanes.size === 0) return;
    const { raftElectionHold, raftElectionTimeout, raftProxyResponseTimeout } = this.#host.settings;
    const now = this.#host.now();
    const holdTime = raftElectionHold + ELECTION_GRACE * raftElectionTimeout;
    for (const [group, link] of this.#links) {
      link.tick(now);
      // By then the leader would refuse it as late.
      const limit = now - Math.max(holdTime, raftProxyResponseTimeout);
      this.#expireUnanswered(link, limit);
      const isTracking = link.hasTracked && this.#host.pubsub.tracking.counts().clients > 0;
      if (link.unanswered.size > 0 || now - link.usedAt < IDLE_LINK || isTracking) continue;
      this.#links.delete(group);
      link.close();
    }
    for (const lane of this.#lanes) this.#expireWaiting(lane, now - holdTime);
  }

  #expireUnanswered(link: GroupLink, limit: number): void {
    if (limit < link.onlyBlockedBefore && limit < link.readyAt) return;
    link.onlyBlockedBefore = this.#host.now();
    for (const forward of link.unanswered.inOrder().values()) {
      const { pending, lane, since } = forward;
      if (since > limit) {
        link.onlyBlockedBefore = since;
        return;
      }
      if (pending.isPatient) {
        // It stays: it may have taken an element, which must be put back.
        if (link.readyAt <= limit && !pending.session.gone) pending.session.transport.close();
        continue;
      }
      this.#settle(forward);
      this.#fail(forward, UNKNOWN);
      this.#send(lane);
    }
  }

  /** Gives up commands that no group has run, unless they only wait for earlier ones to be settled. */
  #expireWaiting(lane: GroupLane, limit: number): void {
    const { waiting } = lane;
    if (lane.sent > 0 && !lane.isRefused) {
      for (const forward of waiting) forward.waitsSince = this.#host.now();
    }
    if (waiting[0] !== undefined && waiting[0].waitsSince < this.#host.now() - HINT_DELAY)
      this.#hints.refresh();
    while (lane.sent === 0 && waiting[0] !== undefined && waiting[0].waitsSince <= limit) {
      const forward = waiting.shift() as Forward;
      const group = forward.group ?? this.#store.routes?.destination(forward.pending.slot);
      const link = this.#links.get(group ?? '');
      const why = link?.isReady === false ? link.failure : 'it is being moved';
      const what =
        forward.group === undefined ? `Hash slot ${forward.pending.slot}` : `Group ${group}`;
      const error = new ErrorReply(`CLUSTERDOWN ${what} is not available: ${why}`);
      this.#fail(forward, notRun(forward.pending.command, error));
    }
    this.#send(lane);
  }

  #close(): void {
    for (const link of this.#links.values()) {
      link.close();
      for (const forward of link.unanswered.inOrder().values()) {
        this.#settle(forward);
        // Another group runs a write until its deadline. After an error the client would take it for over.
        const { pending, lane, isWrite } = forward;
        const mayStillRun = isWrite && lane.group !== this.#store.lastView?.state.self;
        if (mayStillRun && !pending.isPatient) pending.session.drop(pending);
        else this.#fail(forward, UNKNOWN);
      }
    }
    for (const { waiting } of this.#lanes)
      for (const forward of waiting.splice(0)) this.#fail(forward, NOT_SENT);
    this.#links.clear();
  }
}
