import { SECOND_LEVEL } from '../../../base/feature-level.ts';
import { LeapWatch } from '../../../base/leap-watch.ts';
import { FRAME_PROXY_EVENT, FRAME_SUBSCRIBERS, type Frame } from '../../../replica/links/frame.ts';
import { readNumbers } from '../../../replica/links/packed-numbers.ts';
import { readSubscribers } from '../../../replica/links/published.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { ErrorReply } from '../../../resp/reply.ts';
import { unpackEvent } from '../../../server/proxy/events.ts';
import type { RemoteChanges } from '../../../server/pubsub/tracking-across.ts';
import type { Session } from '../../../server/session/session.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { otherGroups } from '../../../slots/state.ts';
import type { DatabaseStatus } from '../../../status/types.ts';
import type { GroupsHost } from '../host.ts';
import {
  FRAME_CHANGED_KEYS,
  FRAME_NOTIFICATIONS,
  FRAME_SIZES,
  FRAME_WATCH,
  FRAME_WATCHING,
} from '../proxy/frames.ts';
import type { GroupLink } from '../proxy/group-link.ts';
import { type GroupLinks, type LinkWatcher, renameKey } from '../proxy/group-links.ts';
import type { Routes } from '../slot-store.ts';
import { wordsIn } from './change-sender.ts';
import type { Position } from './recent-messages.ts';

/** Election timeouts for which CLIENT TRACKING waits for a group, and by which news of one may lag. */
const ELECTIONS = 10;
/** Election timeouts without a link after which a group's subscribers no longer count. */
const COUNTED_ELECTIONS = 3;

/** What this node knows of one other group. */
class Watched {
  /** The serial number of the last watch that it has confirmed on this connection; 0: none. */
  confirmed = 0;
  /** Without a position, messages before this time are not wanted. */
  since: number | undefined;
  /** A machine that has been suspended does not know how long ago {@link since} was. */
  readonly leaps: LeapWatch = new LeapWatch();
  /** The serial number of the watch that has asked for missed messages on this connection; 0: none. */
  asked = 0;
  /** No message is wanted from before its first confirmation, because the subscriber waits for that. */
  isNew = false;
  sizes: readonly number[] = [];
  /** When its link last worked. */
  heardAt = 0;
  /** The Raft cluster that runs it. Positions in the log of another say nothing. */
  cluster: string | undefined;

  /**
   * A connection outlasts the loading of a snapshot, after which this node asks again. What was in flight
   * then is part of the answer too, and must not be delivered ahead of it.
   */
  accepts(serial: number): boolean {
    return this.confirmed > 0 || serial === this.asked;
  }
}

/** The ports whose subscribers get other groups' messages by watching them. */
export type WatchedPorts = 'none' | 'standalone' | 'all';

interface Waiter {
  readonly serial: number;
  readonly deadline: number;
  readonly done: (failure: ErrorReply | null) => void;
  /** It does not wait for a group that has been out of reach for a while. */
  readonly skipsSilent?: boolean;
}

export interface WatchScope {
  ports(): WatchedPorts;
  /** On a gateway: the groups to watch now. A node watches the other groups. */
  groups?(): string[];
}

const isStandalone = (session: Session): boolean => session.mode.isStandalone;

/**
 * With a standalone port, a node keeps its proxy links to all other groups open, and hears over them what its
 * clients would hear from a single server: messages, notifications, invalidations, and the numbers of keys
 * and subscribers. From feature level 4 on the main port's messages come this way too, so a node without
 * a standalone port watches from its first subscriber or tracking client on.
 */
export class ChangeWatch implements LinkWatcher, RemoteChanges {
  readonly #host: GroupsHost;
  readonly #store: Routes;
  readonly #links: GroupLinks;
  readonly #scope: WatchScope;
  #isStarted = false;
  readonly #groups: Map<string, Watched> = new Map();
  /** Up to where each group's messages have arrived. It outlasts the loading of a snapshot. */
  readonly #positions: Map<string, Position> = new Map();
  /** Since when this node has had subscribers that rely on its watches. */
  #servesSince: number;
  #seen: SlotView | null = null;
  /** There is at most one for each unanswered command of a client. */
  #waiters: Waiter[] = [];
  #prefixes: readonly string[] = [];
  #serial = 1;
  #refreshedAt = 0;
  /** When this node last stood still. */
  #pause = { from: 0, until: 0 };
  /** The groups without an address. A restored group knows none until it is linked. */
  #unlinked: readonly string[] = [];
  readonly #hasStandalonePort: boolean;

  constructor(host: GroupsHost, store: Routes, links: GroupLinks, scope: WatchScope) {
    this.#scope = scope;
    this.#host = host;
    this.#servesSince = host.world.clock.monotonic();
    this.#store = store;
    this.#links = links;
    this.#hasStandalonePort = host.settings.raftStandalonePort > 0 || scope.groups !== undefined;
    if (this.#hasStandalonePort) this.#start();
    host.events.started.add(() => {
      const { tracking, subscriptions } = host.pubsub;
      tracking.changes = this;
      if (!this.#hasStandalonePort) subscriptions.onChange(() => this.#subscribed());
    });
  }

  #subscribed(): void {
    if (!this.#isStarted && !this.#host.pubsub.subscriptions.isEmpty) this.update();
  }

  update(): void {
    if (!this.#isStarted) {
      this.#servesSince = this.#host.now();
      this.#start();
    }
    this.#refresh();
  }

  #start(): void {
    const host = this.#host;
    this.#isStarted = true;
    this.#links.watchers.push(this);
    host.events.tick.add(() => this.#refresh());
    host.events.turnEnded.add(({ keyspace: { slots } }) => {
      if (slots?.state.groups !== this.#seen?.state.groups) this.#refresh();
      this.#seen = slots;
    });
  }

  get #others(): string[] {
    if (this.#scope.groups !== undefined) return this.#scope.groups();
    const { view, isApart } = this.#store;
    if (view === null || isApart || this.#host.node.replica === null) return [];
    const ports = this.#scope.ports();
    if (!this.#hasStandalonePort && ports !== 'all') return [];
    // A new group may deliver no messages until it has the cluster's users. Then it fetches them.
    if (ports === 'none' && this.#host.node.level > SECOND_LEVEL) return [];
    return otherGroups(view.state).map(({ id }) => id);
  }

  get isNeeded(): boolean {
    return this.#others.length > 0;
  }

  /** Of the other groups, as they last told. */
  get databases(): DatabaseStatus[] {
    const all: DatabaseStatus[] = [];
    for (const { sizes } of this.#groups.values()) {
      for (let i = 0; i < sizes.length; i += 3) {
        const [index = 0, keys = 0, expiring = 0] = sizes.slice(i, i + 3);
        all.push({ index, keys, expiring });
      }
    }
    return all;
  }

  follow(done: Waiter['done'], atLeast = 0): void {
    this.#refresh();
    const deadline =
      this.#host.now() + Math.max(atLeast, ELECTIONS * this.#host.settings.raftElectionTimeout);
    this.#waiters.push({ serial: this.#serial, deadline, done });
    this.#settle();
  }

  /** On a gateway: calls back once the groups have heard all that was sent to them, or cannot be reached. */
  confirm(done: () => void): void {
    this.#refresh(true);
    const deadline = this.#host.now() + ELECTIONS * this.#host.settings.raftElectionTimeout;
    const confirmed = (): void => {
      for (const watched of this.#groups.values()) watched.isNew = false;
      done();
    };
    this.#waiters.push({ serial: this.#serial, deadline, done: confirmed, skipsSilent: true });
    this.#settle();
  }

  /** This node has heard of all groups that joined before then. A pause puts that time further back. */
  get #knownUntil(): number {
    const lag = ELECTIONS * this.#host.settings.raftElectionTimeout;
    const now = this.#host.now();
    return (now - this.#pause.until < lag ? this.#pause.from : now) - lag;
  }

  #refresh(asksAgain = false): void {
    const now = this.#host.now();
    if (now - this.#refreshedAt > this.#host.settings.raftElectionTimeout)
      this.#pause = { from: this.#refreshedAt, until: now };
    this.#refreshedAt = now;
    this.#noticeLinks();
    const isRelayed = !this.#hasStandalonePort && this.#scope.ports() === 'standalone';
    if (isRelayed || this.#host.pubsub.subscriptions.isEmpty) this.#servesSince = this.#host.now();
    const others = this.#others;
    if (others.length + this.#groups.size === 0) return;
    const prefixes = this.#host.pubsub.tracking.prefixesAcrossGroups();
    const isFirst = this.#scope.groups !== undefined && this.#groups.size === 0;
    const isChanged =
      asksAgain ||
      JSON.stringify(prefixes) !== JSON.stringify(this.#prefixes) ||
      others.some((group) => !this.#groups.has(group));
    this.#prefixes = prefixes;
    if (isChanged) this.#serial++;
    const { inCluster } = this.#host.pubsub;
    const limit = this.#silentBefore;
    for (const [group, { heardAt }] of this.#groups) {
      if (others.includes(group)) continue;
      if (heardAt < limit) this.#missed(`group ${group} has left while it was out of reach`);
      this.#groups.delete(group);
      if (others.length === 0 && this.#scope.groups !== undefined) this.#positions.delete(group);
      inCluster.forget(group);
    }
    for (const group of others) {
      const link = this.#links.linkTo(group);
      const watched = this.#groups.get(group) ?? new Watched();
      this.#groups.set(group, watched);
      watched.isNew ||= isFirst;
      watched.heardAt = link.readyAt;
      // A gateway goes on watching when sharding ends, and no map names the Raft cluster any more.
      const { view } = this.#store;
      const cluster = view === null ? watched.cluster : view.group(group)?.cluster;
      if ((watched.cluster ?? cluster) !== cluster) this.#missed(`group ${group} was restored`);
      watched.cluster = cluster;
      if (isChanged) this.ready(group, link);
      if (!link.isReady && link.readyAt < limit) inCluster.forget(group);
    }
    this.#settle();
  }

  get #silentBefore(): number {
    return this.#host.now() - COUNTED_ELECTIONS * this.#host.settings.raftElectionTimeout;
  }

  /** A group that gets an address is not new, and may have published all along. */
  #noticeLinks(): void {
    const { self, groups = [] } = this.#store.view?.state ?? {};
    const unlinked = groups
      .filter(({ id, status, nodes }) => id !== self && status === 'active' && nodes.length === 0)
      .map(({ id }) => id);
    const linked = this.#unlinked.find((group) => !unlinked.includes(group));
    this.#unlinked = unlinked;
    if (linked !== undefined) this.#missed(`this restored group had no link to group ${linked}`);
  }

  #settle(): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) {
      const isLate = ({ confirmed, heardAt }: Watched): boolean =>
        confirmed < waiter.serial && !(waiter.skipsSilent && heardAt < this.#silentBefore);
      const [late] = [...this.#groups].find(([, watched]) => isLate(watched)) ?? [];
      if (late === undefined) waiter.done(null);
      else if (this.#host.now() < waiter.deadline) this.#waiters.push(waiter);
      else {
        const why = 'it cannot be reached, or runs an older release';
        waiter.done(
          new ErrorReply(`CLUSTERDOWN Group ${late} does not report its changes: ${why}`),
        );
      }
    }
  }

  ready(group: string, link: GroupLink): void {
    const watched = this.#groups.get(group);
    if (watched === undefined) return;
    const body = this.#prefixes.length === 0 ? undefined : encodeCommand(this.#prefixes);
    const { clock } = this.#host.world;
    const hasLeapt = watched.leaps.look(clock.wall(), clock.monotonic());
    if (hasLeapt && watched.since !== undefined && !this.#positions.has(group))
      this.#missed(`this machine's clock has jumped while group ${group} was out of reach`);
    // A new group may have published before this node heard of it.
    watched.since ??= Math.max(this.#servesSince, this.#knownUntil);
    const missing = [
      ...(this.#positions.get(group) ?? [0, 0]),
      Math.ceil(this.#host.now() - watched.since),
      link.leaderTime(watched.since),
    ];
    link.tell(
      FRAME_WATCH,
      [this.#serial, ...(watched.asked > 0 || watched.isNew ? [] : missing)],
      body,
    );
    watched.asked = link.isReady ? watched.asked || this.#serial : 0;
  }

  lost(group: string, hasTracked: boolean): void {
    const watched = this.#groups.get(group);
    if (watched !== undefined) Object.assign(watched, { confirmed: 0, asked: 0 });
    const { tracking } = this.#host.pubsub;
    if (hasTracked) tracking.forgetAcrossGroups();
    else if (watched !== undefined) tracking.changedElsewhere(null);
  }

  renamed(former: string, group: string): void {
    renameKey(this.#groups, former, group);
    renameKey(this.#positions, former, group);
  }

  frame(group: string, frame: Frame): void {
    if (frame.type === FRAME_PROXY_EVENT) this.#event(group, frame);
    const watched = this.#groups.get(group);
    if (watched === undefined) {
      if (frame.type === FRAME_NOTIFICATIONS && this.#hasLeft(group))
        this.#lastMessages(group, frame);
      return;
    }
    const { tracking, inCluster } = this.#host.pubsub;
    const { type, header, body } = frame;
    if (type === FRAME_SUBSCRIBERS) {
      const report = readSubscribers(frame);
      if (report !== null && this.#hasStandalonePort) inCluster.heard(group, report);
      return;
    }
    const [first = 0, second = 0, third = 0, hasGap] = readNumbers(header) ?? [];
    if (type === FRAME_NOTIFICATIONS && watched.accepts(third)) {
      if (hasGap === 1) this.#missed(`group ${group} no longer has all its messages for this node`);
      this.#notifications(group, [first, second], wordsIn(body));
    } else if (type === FRAME_SIZES) watched.sizes = wordsIn(body).map(Number);
    else if (type === FRAME_CHANGED_KEYS)
      tracking.changedElsewhere(body.length === 0 ? null : wordsIn(body), first);
    else if (type === FRAME_WATCHING && watched.accepts(first)) {
      // Clients that were tracking before may have missed changes.
      if (watched.confirmed === 0 && !watched.isNew) tracking.changedElsewhere(null);
      watched.isNew = false;
      watched.confirmed = first;
      this.#positions.set(group, [second, third]);
      this.#settle();
    }
  }

  #hasLeft(group: string): boolean {
    return this.#store.lastView?.group(group)?.status === 'forgotten';
  }

  /** A group publishes until it stops, and this node may hear of its removal before its last messages. */
  #lastMessages(group: string, { header, body }: Frame): void {
    const [index = 0, number = 0, , hasGap] = readNumbers(header) ?? [];
    if (hasGap === 1) this.#missed(`group ${group} has left without sending all its messages`);
    this.#notifications(group, [index, number], wordsIn(body));
  }

  #missed(why: string): void {
    this.#host.pubsub.disconnect(why, this.#scope.ports() === 'all' ? undefined : isStandalone);
  }

  #notifications(group: string, position: Position, words: readonly string[]): void {
    const { subscriptions } = this.#host.pubsub;
    this.#positions.set(group, position);
    const ports = this.#scope.ports();
    for (let i = 0; i < words.length; i += 3) {
      const [kind, channel = '', text = ''] = words.slice(i, i + 3);
      if (kind !== '' && ports === 'none') continue;
      // Cluster clients subscribe in each group, and would hear a notification twice.
      subscriptions.deliver(
        { kind: kind === 'shard' ? kind : 'channel', channel, text },
        kind !== '' && ports === 'all' ? undefined : isStandalone,
      );
    }
  }

  #event(group: string, frame: Frame): void {
    const { clients, pubsub, statistics, node } = this.#host;
    const { client = 0, event } = unpackEvent(frame) ?? {};
    const session = clients.get(client)?.session;
    const isOwn = node.replica !== null && group === this.#store.view?.state.self;
    // A leader has logged it itself, and the index of another group's entry means nothing here.
    if (event?.kind === 'slow' && !(isOwn && node.replica?.isLeader === true))
      statistics.observer.wasSlow(session ?? null, isOwn ? event : { ...event, index: 0 });
    if (session === undefined) return;
    if (event?.kind === 'script-call')
      statistics.observer.monitors.showLine(event.db, 'lua', event.words);
    else if (event?.kind === 'invalidation') pubsub.tracking.invalidated(session, event.words);
    else if (event?.kind === 'proposed' && isOwn)
      pubsub.tracking.proposed(session, event.index, event.term);
  }
}
