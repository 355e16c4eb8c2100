import { replicationId } from '../../../commands/feed/ancestry.ts';
import { FEED_FORMAT } from '../../../commands/feed/effect-writer.ts';
import {
  type FeedIdentity,
  type FeedOperation,
  feedArgs,
  serves,
} from '../../../commands/feed/feed-entry.ts';
import { hasGroupReplicas, REPLICA_MEMORY } from '../../../keyspace/feed.ts';
import type { RunningFeed } from '../../../replica/feed/feed.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { decoded } from '../../../server/session/decoded.ts';
import { randomDigits } from '../../../world/random-digits.ts';
import type { ReplicationHost } from '../host.ts';

/** After an entry of this node has failed, the next waits so long. */
const RETRY_MS = 200;
/** Between two entries that tell standbys the time, and between two that tell members what to retain. */
const REPORT_MS = 1000;
const CANCELLED = new ErrorReply('TRYAGAIN the feed was not started');
const NO_INDEX_GIVEN = new ErrorReply('ERR the leader did not name the entry');

/** Gets the index of the entry. It may be called while that is applied. */
type Opened = (index: number | ErrorReply) => void;

/** The entries that this node has the leader append, one at a time: they start, keep and end the feed. */
export class FeedEntries {
  /** A standby is connected, which needs a PING each second. */
  needsTimes = false;
  /** On a leader: the offset from which all members should keep the backlog, or null for none. */
  retains: number | null | undefined;
  #retainedAt: number = Number.NEGATIVE_INFINITY;
  readonly #host: ReplicationHost;
  readonly #hasGroupReplicas: () => boolean;
  #appendedAt: number = Number.NEGATIVE_INFINITY;
  /** Those who wait for the entry that is under way; null: none is. */
  #sent: Opened[] | null = null;
  #waiting: Opened[] = [];
  #wantsAcks = false;
  #notBefore = 0;
  /** The last sign that some node has a replica, and when this node saw it. */
  #kept = { keptAt: 0, at: 0 };

  /** `hasGroupReplicas`: whether a replica of only this group is connected to this node. */
  constructor(host: ReplicationHost, hasGroupReplicas: () => boolean) {
    this.#host = host;
    this.#hasGroupReplicas = hasGroupReplicas;
  }

  /** The feed, if this node may serve it. */
  usable(replica: Replica): RunningFeed | null {
    const feed = replica.snapshots.isLoading ? null : replica.feed.running;
    return feed !== null && serves(feed.state, this.#kind(replica)) ? feed : null;
  }

  newIdentity(replica: Replica): FeedIdentity {
    const digits = randomDigits(this.#host.world.random, 5);
    return { ...this.#kind(replica), id: replicationId(replica.keyspace.level, digits) };
  }

  /** Makes sure that there is a feed. A node that has applied the entry knows all that any replica has. */
  open(opened: Opened): void {
    this.#waiting.push(opened);
  }

  /** The last replica has left. */
  cancel(): void {
    for (const opened of this.#waiting.splice(0)) opened(CANCELLED);
  }

  askForAcks(): void {
    this.#wantsAcks = true;
  }

  /** Appends what is due. */
  look(replica: Replica, hasReplicas: boolean): void {
    const now = this.#host.now();
    if (this.#sent !== null || now < this.#notBefore) return;
    const operation = this.#due(replica, hasReplicas, now);
    if (operation === null) return;
    this.#sent = this.#waiting;
    this.#waiting = [];
    if (operation.kind === 'acks') this.#wantsAcks = false;
    this.#appendedAt = now;
    const sign = this.#hasGroupReplicas() ? {} : ({ isForCluster: true } as const);
    this.#host.own.run(feedArgs({ ...operation, ...sign }), (reply) =>
      this.#answered(reply, operation),
    );
  }

  #due(replica: Replica, hasReplicas: boolean, now: number): FeedOperation | null {
    if (this.#waiting.length > 0) return { kind: 'open', feed: this.newIdentity(replica) };
    const { feed } = replica.keyspace;
    if (feed === null || replica.snapshots.isLoading) return null;
    const { keptAt } = feed;
    if (keptAt !== this.#kept.keptAt) this.#kept = { keptAt, at: now };
    const { replBacklogTtl, replPingReplicaPeriod } = this.#host.settings;
    const ttl = replBacklogTtl === 0 ? Number.POSITIVE_INFINITY : replBacklogTtl * 1000;
    const period = Math.min(replPingReplicaPeriod * 1000, ttl / 2);
    const quiet = now - this.#kept.at;
    if (hasReplicas && this.#wantsAcks) return { kind: 'acks' };
    const isTimeDue =
      this.needsTimes && Math.min(quiet, replica.clock.ageOf(feed.pingedAt)) >= REPORT_MS;
    // The pings of a node with only a standby say nothing of this node's replicas.
    const isOverlooked =
      now - this.#appendedAt >= REPORT_MS &&
      !hasGroupReplicas(feed, replica.keyspace.clock + REPLICA_MEMORY / 2) &&
      this.#hasGroupReplicas();
    if (hasReplicas && (quiet >= period || isTimeDue || isOverlooked)) return { kind: 'ping' };
    const from = this.retains;
    if (
      from !== undefined &&
      from !== (feed.neededFrom ?? null) &&
      now - this.#retainedAt >= REPORT_MS
    ) {
      this.#retainedAt = now;
      return { kind: 'retain', id: feed.id, from };
    }
    if (hasReplicas) return null;
    const isOver = quiet >= ttl + period || feed.cluster !== replica.clusterId;
    return isOver && replica.servesReads ? { kind: 'end', keptAt } : null;
  }

  #answered(raw: Reply, { kind }: FeedOperation): void {
    const reply = decoded(raw);
    const waited = this.#sent ?? [];
    this.#sent = null;
    if (typeof reply !== 'number') this.#notBefore = this.#host.now() + RETRY_MS;
    // A follower hears of its entry before it has applied it.
    else if (kind !== 'retain') this.#kept.at = this.#host.now();
    for (const opened of waited)
      opened(typeof reply === 'number' || isError(reply) ? reply : NO_INDEX_GIVEN);
  }

  #kind({ clusterId }: Replica): Omit<FeedIdentity, 'id'> {
    return {
      format: FEED_FORMAT,
      cluster: clusterId,
      isVolatile: !this.#host.settings.raftLogFsync,
    };
  }
}
