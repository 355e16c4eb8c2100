import { FOURTH_LEVEL, SECOND_LEVEL } from '../../../base/feature-level.ts';
import { feedArgs } from '../../../commands/feed/feed-entry.ts';
import type {
  Coverage,
  LocalReplicas,
  ReplicaProgress,
  Resumption,
  SyncWishes,
  WantedScope,
} from '../../../commands/feed/local-replicas.ts';
import { notNow } from '../../../commands/feed/psync.ts';
import type { LocalFollowing } from '../../../commands/follow/local-following.ts';
import { aliasOf, copiedFrom, followState } from '../../../commands/follow/state.ts';
import type { RunningFeed } from '../../../replica/feed/feed.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, isError } from '../../../resp/reply.ts';
import { announced } from '../../../server/policy/announcements.ts';
import { isLoneServer } from '../../../server/policy/lone-server.ts';
import { Acknowledgements } from '../cluster/acknowledgements.ts';
import { ClusterLink } from '../cluster/cluster-link.ts';
import { coverageFor, otherNodes } from '../cluster/coverage.ts';
import { type Exports, FeedRequests } from '../cluster/feed-requests.ts';
import { Retention, retentionLimit } from '../cluster/retention.ts';
import { StoredOffsets } from '../cluster/stored-offsets.ts';
import type { ReplicationHost } from '../host.ts';
import { FeedEntries } from './feed-entries.ts';
import type { LinkSetup } from './replica-connection.ts';
import { ReplicaLink } from './replica-link.ts';
import { SyncBackoff } from './sync-backoff.ts';

/** How long a replica may take to return after it was disconnected to learn a new id. */
const RECONNECT_MS = 30_000;

export const NOT_IDLE: ErrorReply = new ErrorReply(
  'ERR SYNC and PSYNC are invalid with pending output',
);

const NEEDS_PSYNC = new ErrorReply(
  'ERR the feed of all groups needs REPLCONF capa eof and a plain PSYNC',
);

/** What replicas need of the node's RDB files. */
interface Files extends Exports {
  readonly following: LocalFollowing;
}

/** The servers and tools that follow this node. */
export class Replicas implements LocalReplicas {
  /** How this process has answered PSYNC. */
  readonly syncs: LinkSetup['syncs'] = { full: 0, partialOk: 0, partialErr: 0 };
  readonly acknowledgements: Acknowledgements;
  /** Hears that a server has loaded this node's data. */
  onLoaded: (replica: Replica) => void = () => {};
  readonly #host: ReplicationHost;
  readonly #files: Files;
  readonly #entries: FeedEntries;
  readonly #backoff: SyncBackoff = new SyncBackoff();
  /** By session id. */
  readonly #links: Map<number, ReplicaLink | ClusterLink> = new Map();
  readonly #retention: Retention = new Retention();
  readonly #stored: StoredOffsets;
  /** Replicas were asked to acknowledge this offset. */
  #askedFor = -1;
  /** The backlog is kept from this offset on, for replicas that reconnect to learn a new id. */
  #returning: {
    readonly feed: RunningFeed;
    readonly offset: number;
    readonly until: number;
  } | null = null;

  constructor(host: ReplicationHost, files: Files) {
    this.#host = host;
    this.#files = files;
    this.#stored = new StoredOffsets(() => host.now());
    this.acknowledgements = new Acknowledgements(host, this.#stored);
    this.#entries = new FeedEntries(host, () => this.#ownLinks.some((link) => link.isOfOneGroup));
    const requests = new FeedRequests(
      host,
      this.#entries,
      { retention: this.#retention, stored: this.#stored },
      files,
    );
    host.groups.requests.add('FEED', 'stranger', -2, (args, done, session) =>
      requests.receive(args, done, session),
    );
    host.events.closing.add(() => {
      for (const link of this.#links.values()) if (link instanceof ClusterLink) link.closed();
    });
    const advance = (): void => {
      if (this.#links.size === 0) return;
      for (const link of this.#links.values()) {
        if (link instanceof ReplicaLink) host.node.replica?.awaitCommits();
        link.look();
      }
    };
    host.events.turnEnded.add(advance);
    host.events.readsConfirmed.add(advance);
    host.events.memberTick.add((replica) => this.#tick(replica));
    host.events.sessionClosed.add(({ id }) => {
      const link = this.#links.get(id);
      if (link instanceof ReplicaLink) this.#left(link);
      if (this.#links.delete(id) && this.#links.size === 0) this.#entries.cancel();
    });
  }

  /** Null: this node has none to serve. */
  get feed(): RunningFeed | null {
    const { replica } = this.#host.node;
    return replica === null ? null : this.#entries.usable(replica);
  }

  attach({ id }: { readonly id: number }, wishes: SyncWishes, from: Resumption): ErrorReply | null {
    const host = this.#host;
    const { replica } = host.node;
    const connection = host.clients.get(id);
    if (connection === undefined || connection.session.pending > 0) return NOT_IDLE;
    if (replica === null) return notNow('this node has no dataset');
    const setup: LinkSetup = {
      host,
      replica,
      entries: this.#entries,
      connection,
      wishes,
      from,
      syncs: this.syncs,
      backoff: this.#backoff,
      loaded: () => this.onLoaded(replica),
      beginExport: (form, done) => this.#files.begin(id, form, done),
    };
    const isMerged =
      wishes.coverage?.scope === 'cluster' &&
      (replica.keyspace.slots !== null || wishes.cursor !== undefined);
    if (isMerged && (!wishes.takesEndMark || from.isFailover || from.isSync)) return NEEDS_PSYNC;
    const link = isMerged ? new ClusterLink(setup) : new ReplicaLink(setup);
    connection.flush(connection.session);
    this.#links.set(id, link);
    connection.upgrade(link, 'replica');
    if (from.isFailover && link instanceof ReplicaLink) this.#takeOver(replica, link, from);
    else link.start();
    link.look();
    this.#entries.look(replica, true);
    return null;
  }

  list(): readonly ReplicaProgress[] {
    const open = [...this.#links.values()].filter(({ phase }) => phase !== 'closed');
    return open.map(({ facts }) => facts);
  }

  get isLoneSource(): boolean {
    const { replica } = this.#host.node;
    return replica !== null && replica.keyspace.level >= FOURTH_LEVEL && isLoneServer(replica);
  }

  /** The replicas that listen on a port, as servers do and tools do not. */
  servers(): readonly Pick<ReplicaLink, 'facts' | 'isBalsa'>[] {
    return [...this.#links.values()].filter(
      ({ phase, facts }) => phase !== 'closed' && facts.port > 0,
    );
  }

  offsetOf(index: number): number {
    const { feed } = this;
    if (feed === null) return index;
    return index < feed.oldest ? 0 : feed.offsetAfter(index);
  }

  coverage({ id }: { readonly id: number }, wanted: WantedScope): Coverage | ErrorReply {
    const { node, clients, groups } = this.#host;
    if (node.replica === null) return notNow('this node has no dataset');
    if (
      groups.store.isAwaited ||
      (node.replica.keyspace.slots !== null && !groups.store.hasCaughtUp)
    )
      return notNow('this node is catching up');
    const address = `${this.#host.address().host}:${clients.get(id)?.socket.local.port}`;
    const { keyspace } = node.replica;
    const { groups: source, roots } = copiedFrom(keyspace) ?? {};
    const follows = followState(keyspace)?.coverage && source;
    return {
      ...coverageFor(node.replica, wanted),
      address,
      follows,
      roots,
      alias: aliasOf(keyspace),
    };
  }

  /** Starts the feed ahead of the next entry, which brings slots from a group that has one. */
  openAhead(leader: Replica): void {
    if (
      leader.keyspace.level >= FOURTH_LEVEL &&
      this.feed === null &&
      leader.space.refusal === null
    )
      leader.appender.own(
        feedArgs({ kind: 'open', feed: this.#entries.newIdentity(leader), isForCluster: true }),
      );
  }

  members(isSecure: boolean, ofAllGroups = false): readonly string[] {
    const { replica } = this.#host.node;
    if (replica === null) return [];
    const { raft, roster } = replica;
    return raft.configuration.members
      .filter(({ id }) => !roster.isWitness(id))
      .map((member) => announced(this.#host, { ...member, port: roster.portOf(member, isSecure) }))
      .map(({ host, port }) => `${host}:${port}`)
      .concat(ofAllGroups ? otherNodes(replica, isSecure) : []);
  }

  /** How many replicas of this group have acknowledged this entry. `asks`: the others are to be asked. */
  countWith(index: number, asks: boolean): number {
    const { replica } = this.#host.node;
    const feed = this.#links.size > 0 ? this.feed : null;
    if (feed === null || replica === null || feed.newest < index) return 0;
    const offset = feed.offsetAfter(index);
    const online = this.#ownLinks.filter(({ phase }) => phase === 'online');
    const reached = online.filter(({ progress }) => progress !== null && progress[1] >= offset);
    if (asks && reached.length < online.length && offset !== this.#askedFor) {
      this.#askedFor = offset;
      this.#entries.askForAcks();
    }
    if (asks) this.#entries.look(replica, true);
    return new Set(reached.map(({ identity }) => identity)).size;
  }

  get #hasConsumers(): boolean {
    return this.#links.size > 0 || this.#retention.hasConsumers;
  }

  /** Those that get this group's own feed. */
  get #ownLinks(): ReplicaLink[] {
    return [...this.#links.values()].filter((link) => link instanceof ReplicaLink);
  }

  /**
   * The feed starts ahead of the entry that allows writes, so the old source misses none. Level 2 cannot
   * reset the database that the source's replicas have selected, so there they all synchronize again.
   */
  #takeOver(replica: Replica, link: ReplicaLink, { id, offset }: Resumption): void {
    const feed = this.#entries.newIdentity(replica);
    const { servesReads, raft, space, keyspace } = replica;
    const inherits = keyspace.level > SECOND_LEVEL;
    if (inherits && servesReads && raft.acceptsProposals && space.refusal === null) {
      replica.appender.own(feedArgs({ kind: 'inherit', feed, source: id, offset }));
      replica.appender.own(feedArgs({ kind: 'select' }));
      replica.touch();
    }
    this.#files.following.takeOver({ id, offset }, (reply) => {
      if (isError(reply)) link.refuse(reply);
      else if (inherits) link.inherits(feed.id);
      else link.start();
    });
  }

  #left({ consumer, acknowledged, returnsAt, outflow }: ReplicaLink): void {
    const { replica } = this.#host.node;
    if (replica !== null && acknowledged > 0) this.acknowledgements.withdraw(replica, consumer);
    if (returnsAt === null || outflow === null) return;
    const offset = Math.min(returnsAt, this.#returning?.offset ?? returnsAt);
    this.#returning = { feed: outflow.feed, offset, until: this.#host.now() + RECONNECT_MS };
  }

  #tick(replica: Replica): void {
    replica.feed.keepsFrom = this.#keepsFrom;
    for (const link of [...this.#links.values()]) {
      link.look();
      link.tick();
      link.checkLone(this.isLoneSource);
    }
    const { feed } = this;
    this.#retention.update(replica.isLeader ? (feed?.state ?? null) : null, this.#host.now());
    if (this.#returning?.feed !== feed || this.#host.now() >= this.#returning.until)
      this.#returning = null;
    if (feed !== null || this.#links.size > 0) replica.idleness.stayAwake();
    feed?.backlog.trim();
    this.#stored.expire(feed);
    if (feed !== null)
      this.acknowledgements.report(
        replica,
        feed,
        this.#ownLinks.flatMap(({ progress }) => (progress ? [progress] : [])),
      );
    this.#entries.retains =
      replica.servesReads && feed !== null ? this.#retention.lowest : undefined;
    this.#entries.needsTimes = feed !== null && this.#ownLinks.some((link) => link.needsTimes);
    this.#entries.look(replica, this.#hasConsumers);
  }

  readonly #keepsFrom = (end: number): number => {
    let lowest = end - this.#host.settings.replBacklogSize;
    const keyspace = this.#host.node.replica?.keyspace;
    const needed = Math.min(
      keyspace?.feed?.neededFrom ?? end,
      this.#retention.lowest ?? end,
      this.#returning?.offset ?? end,
    );
    if (keyspace !== undefined && needed < lowest)
      lowest = Math.max(needed, end - retentionLimit(this.#host.settings, keyspace));
    for (const { outflow, phase } of this.#ownLinks)
      if (outflow !== null && phase !== 'closed') lowest = Math.min(lowest, outflow.offset);
    return lowest;
  };
}
