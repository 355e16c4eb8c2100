import { FOURTH_LEVEL, SECOND_LEVEL } from '../../../base/feature-level.ts';
import { feedArgs } from '../../../commands/feed/feed-entry.ts';
import type {
  LocalReplicas,
  ReplicaFacts,
  Resumption,
  SyncWishes,
} from '../../../commands/feed/local-replicas.ts';
import { notNow } from '../../../commands/feed/psync.ts';
import type { LocalFollowing } from '../../../commands/follow/local-following.ts';
import type { RunningFeed } from '../../../replica/feed/feed.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, isError } from '../../../resp/reply.ts';
import { announced } from '../../policy/announcements.ts';
import { isLoneServer } from '../../policy/lone-server.ts';
import type { ExportFacts, ExportForm, ExportRun } from '../files/export-run.ts';
import { FeedEntries, type FeedHost } from './feed-entries.ts';
import { ReplicaLink } from './replica-link.ts';
import { SyncBackoff } from './sync-backoff.ts';

export const NOT_IDLE: ErrorReply = new ErrorReply(
  'ERR SYNC and PSYNC are invalid with pending output',
);

/** What replicas need of the node's RDB files. */
interface Files {
  readonly following: LocalFollowing;
  begin(
    session: number,
    form: ExportForm,
    done: (facts: ExportFacts | ErrorReply) => void,
  ): ExportRun | null;
}

/** The servers and tools that follow this node. */
export class Replicas implements LocalReplicas {
  /** How this process has answered PSYNC. */
  readonly syncs: { full: number; partialOk: number; partialErr: number } = {
    full: 0,
    partialOk: 0,
    partialErr: 0,
  };
  readonly #host: FeedHost;
  readonly #files: Files;
  readonly #entries: FeedEntries;
  readonly #backoff: SyncBackoff = new SyncBackoff();
  /** By session id. */
  readonly #links: Map<number, ReplicaLink> = new Map();
  /** Replicas were asked to acknowledge this offset. */
  #askedFor = -1;

  constructor(host: FeedHost, files: Files) {
    this.#host = host;
    this.#files = files;
    this.#entries = new FeedEntries(host);
    const advance = (): void => {
      if (this.#links.size === 0) return;
      host.node.replica?.awaitCommits();
      for (const link of this.#links.values()) link.look();
    };
    host.events.turnEnded.add(advance);
    host.events.readsConfirmed.add(advance);
    host.events.memberTick.add((replica) => this.#tick(replica));
    host.events.sessionClosed.add(({ id }) => {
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
    const link = new ReplicaLink({
      host,
      replica,
      entries: this.#entries,
      connection,
      wishes,
      from,
      syncs: this.syncs,
      backoff: this.#backoff,
      beginExport: (form, done) => this.#files.begin(id, form, done),
    });
    connection.flush(connection.session);
    this.#links.set(id, link);
    connection.upgrade(link, 'replica');
    if (from.isFailover) this.#takeOver(replica, link, from);
    else link.start();
    link.look();
    this.#entries.look(replica, true);
    return null;
  }

  list(): readonly ReplicaFacts[] {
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

  members(isSecure: boolean): readonly string[] {
    const { replica } = this.#host.node;
    if (replica === null) return [];
    const { raft, roster } = replica;
    return raft.configuration.members
      .filter(({ id }) => !roster.isWitness(id))
      .map((member) => announced(this.#host, { ...member, port: roster.portOf(member, isSecure) }))
      .map(({ host, port }) => `${host}:${port}`);
  }

  /** How many have acknowledged the effects of this entry. `asks`: the others are to be asked. */
  countWith(index: number, asks: boolean): number {
    const { replica } = this.#host.node;
    const feed = this.#links.size === 0 ? null : this.feed;
    if (feed === null || replica === null || feed.newest < index) return 0;
    const offset = feed.offsetAfter(index);
    const online = [...this.#links.values()].filter(({ phase }) => phase === 'online');
    const count = online.filter(({ acknowledged }) => acknowledged >= offset).length;
    if (asks && count < online.length && offset !== this.#askedFor) {
      this.#askedFor = offset;
      this.#entries.askForAcks();
    }
    if (asks) this.#entries.look(replica, true);
    return count;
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

  #tick(replica: Replica): void {
    replica.feed.keepsFrom = this.#keepsFrom;
    for (const link of [...this.#links.values()]) {
      link.look();
      link.tick();
      link.checkLone(this.isLoneSource);
    }
    this.feed?.backlog.trim();
    this.#entries.look(replica, this.#links.size > 0);
  }

  readonly #keepsFrom = (end: number): number => {
    let lowest = end - this.#host.settings.replBacklogSize;
    for (const { outflow, phase } of this.#links.values())
      if (outflow !== null && phase !== 'closed') lowest = Math.min(lowest, outflow.offset);
    return lowest;
  };
}
