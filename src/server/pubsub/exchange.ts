import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import {
  asLogIndex,
  type LogIndex,
  NO_INDEX,
  NO_NODE,
  type NodeId,
  previousIndex,
} from '../../base/ids.ts';
import { storedPolicy } from '../../commands/policy/stored.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Message } from '../../keyspace/outbox.ts';
import type {
  DirectMessage,
  MessageState,
  SubscriberReport,
} from '../../replica/links/published.ts';
import type { Replica } from '../../replica/replica.ts';
import type { PubSubEvents } from '../../replica/replica-setup.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import type { Access } from '../access/access.ts';
import { redirect } from '../node/redirect.ts';
import type { Shared } from '../node/shared.ts';
import { nodeProxies } from '../session/mode.ts';
import type { Session } from '../session/session.ts';
import { ClusterSubscriptions } from './cluster-subscriptions.ts';
import { DirectMessages } from './direct-messages.ts';
import { Notifications } from './notifications.ts';
import { KeyObservers } from './observers.ts';
import { GATEWAYS, type SubscriberCount, Subscriptions } from './subscriptions.ts';
import { hearsOnlyInvalidations, Tracking } from './tracking.ts';
import { trackingBytesFor } from './tracking-table.ts';

const MAX_INDEX: LogIndex = asLogIndex(Number.MAX_SAFE_INTEGER);
/** With more, order matters less than memory. */
const MAX_EARLY_MESSAGES = 10_000;
/** Election timeouts for which subscribers wait at a node that gets no entries. */
const STALLED_ELECTIONS = 10;

type Parts = Pick<
  Shared,
  'world' | 'config' | 'logger' | 'events' | 'node' | 'clients' | 'statistics' | 'services' | 'now'
> & {
  readonly access: Pick<Access, 'rights'>;
};

/** Takes messages, and word of subscribers, to the other nodes and back. */
export class Exchange implements PubSubEvents {
  readonly #server: Parts;
  readonly subscriptions: Subscriptions = new Subscriptions({
    changed: (counts) => this.#tell({ isWhole: false, counts }),
    isThere: (node) =>
      node === GATEWAYS ||
      this.#server.node.replica?.peers.link(node as NodeId)?.connected === true,
    areAskedToo: () => this.#hasOnlyClusterClients,
  });
  readonly inCluster: ClusterSubscriptions = new ClusterSubscriptions(this.subscriptions);

  readonly observers: KeyObservers = new KeyObservers();
  readonly tracking: Tracking;
  readonly #notifications: Notifications = new Notifications(
    this.observers,
    () =>
      this.#hasOnlyClusterClients &&
      this.#server.config.settings.raftStandalonePort === 0 &&
      this.#server.node.replica?.isLeader === false,
  );

  /** Takes messages to other groups; null: there are none. */
  passOn: ((messages: readonly Message[]) => void) | null = null;
  /** Sees the messages of each entry, and with index 0 those of reads. */
  notified: ((messages: readonly Message[], index: number, isReplayed?: boolean) => void) | null =
    null;
  /** Hears that `notified` has not seen all messages up to this entry. */
  notNotified: ((index: number) => void) | null = null;

  readonly #direct: DirectMessages = new DirectMessages({
    now: () => this.#server.now(),
    hasSubscribers: () => !this.subscriptions.isEmpty,
    missed: (why) => this.disconnect(why),
    unseen: () => this.#unseen(),
  });
  /** Since when subscribers have waited at this node while it gets no entries; null: they do not. */
  #stalledSince: number | null = null;
  /** How many milliseconds into that stall subscribers were last disconnected, if any were due. */
  #lastStallCheck = 0;
  /** The entry being applied has dropped notifications. */
  #hasOverflowed = false;

  /** The last entry that published something, as far as this node has applied. */
  #lastPublishing: LogIndex = NO_INDEX;
  /** Messages that came before this node had applied what was published before them. */
  readonly #early: { readonly message: Message; readonly after: LogIndex }[] = [];

  constructor(server: Parts) {
    this.#server = server;
    this.tracking = new Tracking({
      client: (id) => server.clients.get(id)?.session,
      find: (clientId) => server.clients.find(clientId)?.session,
      mayRead: (session, key) => server.access.rights(session)?.readsKey(key) ?? true,
      maxKeys: () => server.config.settings.trackingTableMaxKeys,
      maxBytes: () => trackingBytesFor(server.world.process.limits.heap),
      now: () => server.now(),
      execution: () => server.statistics.observer.execution,
      termAt: (index) => server.node.replica?.raft.termAt(asLogIndex(index)),
      isOwnOrigin: (origin) => server.services.sharding?.links.hasOrigin(origin) === true,
      placementRules: () => server.node.replica?.keyspace.slots?.rules ?? null,
      observe: (isWanted) => {
        this.observers.set(this.tracking, isWanted);
        this.#awaitCommits();
      },
    });
    const { events } = server;
    events.turnEnded.add(() => this.#turnEnded());
    events.readsConfirmed.add(() => this.tracking.turnEnded());
    events.memberTick.add(() => this.#sendElsewhere());
    events.memberTick.add((replica) => this.#checkStall(replica));
    events.memberTick.add((replica) => this.#direct.tell(replica));
    events.leadershipChanged.add((replica) => this.#direct.leadershipChanged(replica));
    events.memberTick.add(() => this.#awaitCommits());
    events.leadershipChanged.add(() => this.#awaitCommits());
    events.tick.add(() => this.tracking.tick());
    events.leadershipChanged.add(() => this.tracking.forgetAll());
    events.loaded.add(() => this.tracking.forgetAll());
    events.sessionClosed.add((session) => this.forget(session));
  }

  /** Messages, notifications and invalidations leave when this node applies their entries. */
  #awaitCommits(): void {
    if (!this.subscriptions.isEmpty || this.observers.has(this.tracking))
      this.#server.node.replica?.awaitCommits();
  }

  /**
   * Subscribers of a node that is left behind or cut off would wait unawares, while other nodes can serve
   * them.
   */
  #checkStall({ isLeader, leader, space, self, settings }: Replica): void {
    const isLeftBehind = !isLeader && (space.isStuck || space.isLeftBehind(self));
    if (isLeftBehind) this.tracking.stalled();
    if ((!isLeftBehind && leader !== NO_NODE) || this.subscriptions.isEmpty) {
      this.#stalledSince = null;
      this.#lastStallCheck = 0;
      return;
    }
    const now = this.#server.now();
    this.#stalledSince ??= now;
    const waited = now - this.#stalledSince;
    if (waited < this.#lastStallCheck + STALLED_ELECTIONS * settings.raftElectionTimeout) return;
    this.#lastStallCheck = waited;
    // A worker that loses its subscription drops its other connections too, with any job on its way.
    if (isLeftBehind) this.disconnect('this node cannot store entries in time');
    else this.disconnect('this node has no leader', ({ outageHold }) => waited >= outageHold);
  }

  /** On the main port. Such clients talk to all nodes, so none must stand in for the others. */
  get #hasOnlyClusterClients(): boolean {
    const { node, config } = this.#server;
    return Boolean(node.replica?.keyspace.slots) && !config.settings.raftFollowerProxy;
  }

  attach(keyspace: Keyspace): void {
    keyspace.outbox.receivers = (message) => this.inCluster.receivers(message);
    keyspace.outbox.overflowed = () => {
      this.#hasOverflowed = true;
    };
    this.observers.attach(keyspace);
    this.#notifications.attach(keyspace, this.#server.config);
  }

  /** Whether the log says that gateways use this group. Their subscribers rely on every member's messages. */
  get hasGateways(): boolean {
    const { replica } = this.#server.node;
    return replica !== null && storedPolicy(replica.keyspace, 'gateways') !== '';
  }

  /** Shard messages cross only for plain clients, who may have subscribed at any node. */
  crossesGroups(kind: Message['kind']): boolean {
    const { config, node } = this.#server;
    if (kind === 'channel' || nodeProxies(config.settings) || this.hasGateways) return true;
    // A script or transaction on automatically placed keys runs outside the group of its shard channel.
    return node.replica?.keyspace.slots?.rules?.hasAutomatic === true;
  }

  /**
   * Whether this leader publishes through the log, so that other nodes' subscribers cannot miss the
   * message.
   */
  usesLog(kind: Message['kind']): boolean {
    const { replica } = this.#server.node;
    if (replica?.isLeader !== true || replica.keyspace.level < FOURTH_LEVEL) return false;
    if (replica.space.refusal !== null) return false;
    if (this.hasGateways || (this.passOn !== null && this.crossesGroups(kind))) return true;
    return this.#direct.needsLog(replica);
  }

  /** From commands that ran here alone: to the subscribers of all nodes. */
  publish(messages: readonly Message[]): void {
    this.publishInGroup(messages);
    this.passOn?.(messages);
    this.notified?.(messages, 0);
  }

  publishInGroup(messages: readonly Message[]): void {
    const { replica } = this.#server.node;
    if (replica !== null) this.#direct.send(replica, messages, this.#lastPublishing);
    for (const message of messages) this.subscriptions.deliver(message);
  }

  published(messages: readonly Message[], index: LogIndex): void {
    this.#release(previousIndex(index));
    for (const message of messages) this.subscriptions.deliver(message);
    this.#lastPublishing = index;
    this.notified?.(messages, index);
    if (this.#hasOverflowed) this.#lostUpTo(index, `entry ${index} has too many notifications`);
    this.#hasOverflowed = false;
    if (this.passOn === null) return;
    // Only the leader that appended the entry, since a successor cannot know whether it has.
    const raft = this.#server.node.replica?.raft;
    if (raft?.role === 'leader' && raft.termAt(index) === raft.term) this.passOn(messages);
  }

  replayed(messages: readonly Message[], index: LogIndex): void {
    this.notified?.(messages, index, true);
  }

  skipped(index: LogIndex): void {
    this.#lostUpTo(index, `this node catches up by the snapshot of entry ${index}`);
  }

  #lostUpTo(index: LogIndex, why: string): void {
    this.notNotified?.(index);
    this.disconnect(why);
  }

  /** A direct message comes after the leader's applied entry, so it counts for the next one. */
  #unseen(): void {
    this.notNotified?.((this.#server.node.replica?.raft.last ?? 0) + 1);
  }

  /** Only a closed connection tells subscribers that they may have missed a message. */
  disconnect(why: string, isAffected: (session: Session) => boolean = () => true): void {
    const sessions = [...this.subscriptions.sessions()].filter(
      (session) => isAffected(session) && !hearsOnlyInvalidations(session),
    );
    if (sessions.length === 0) return;
    this.#server.logger.warning(
      `Disconnected ${sessions.length} subscribers that may have missed messages: ${why}. They can subscribe again`,
    );
    for (const session of sessions) {
      this.subscriptions.forget(session);
      this.#server.clients.kill(session.id);
    }
  }

  heardState(from: NodeId, state: MessageState): void {
    const { replica } = this.#server.node;
    if (replica !== null) this.#direct.heard(replica, from, state);
  }

  received(from: NodeId, { message, after, id }: DirectMessage): void {
    const { replica } = this.#server.node;
    if (replica === null || !this.#direct.accepts(replica, from, id)) return;
    if (message.isForMainPort !== true && this.crossesGroups(message.kind)) this.#unseen();
    if (this.#early.length === 0 && this.#hasApplied(after)) this.subscriptions.deliver(message);
    else this.#early.push({ message, after });
    if (this.#early.length > MAX_EARLY_MESSAGES) this.#release(MAX_INDEX);
  }

  #hasApplied(index: LogIndex): boolean {
    return (this.#server.node.replica?.applied ?? 0) >= index;
  }

  /** Delivers what had to wait for entries up to `index`. */
  #release(index: LogIndex): void {
    const early = this.#early;
    let count = 0;
    while ((early[count]?.after ?? Number.POSITIVE_INFINITY) <= index) count++;
    for (const { message } of early.splice(0, count)) this.subscriptions.deliver(message);
  }

  #turnEnded(): void {
    this.tracking.turnEnded();
    if (this.#early.length === 0) return;
    this.#release(this.#server.node.replica?.applied ?? MAX_INDEX);
  }

  /** The client is gone, or starts over. */
  forget(session: Session): void {
    session.port.unsubscribe(session);
    this.tracking.end(session);
  }

  /** With `raft.pubsub leader`, where subscribers must go; null: they can stay. */
  elsewhereFor(isSecure: boolean): ErrorReply | null {
    const { config, node } = this.#server;
    if (config.settings.raftPubsub === 'all' || node.replica === null) return null;
    return node.replica.isLeader ? null : redirect(node.replica, isSecure);
  }

  /** Disconnects them: only from that do clients learn that they must subscribe anew. */
  #sendElsewhere(): void {
    if (this.elsewhereFor(false) === null) return;
    for (const { id, mode } of this.subscriptions.sessions())
      if (!mode.isStandalone) this.#server.clients.kill(id);
  }

  #tell(report: SubscriberReport): void {
    const { replica } = this.#server.node;
    replica?.peers.tellSubscribers(report);
    this.#awaitCommits();
    if (replica !== null) this.#direct.subscribed(replica);
    replica?.touch();
  }

  report(): SubscriberReport {
    return { isWhole: true, counts: this.subscriptions.counts() };
  }

  heard(from: NodeId, { isWhole, counts }: SubscriberReport): void {
    this.subscriptions.heard(from, counts as readonly SubscriberCount[], isWhole);
    // A leader tells the other groups at the end of its turn.
    if (this.passOn !== null) this.#server.node.replica?.touch();
  }
}
