import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import { LIMITS } from '../../../base/limits.ts';
import {
  type Ancestor,
  ancestryOf,
  isInFeed,
  limitOfId,
  missedMoves,
} from '../../../commands/feed/ancestry.ts';
import { sourceTime } from '../../../commands/follow/state.ts';
import type { LocalReplication } from '../../../commands/load/local-replication.ts';
import type { RunningFeed } from '../../../replica/feed/feed.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Args } from '../../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../../resp/reply.ts';
import { LEADER_CHANGED } from '../../../server/node/own-proposal.ts';
import type { Session } from '../../../server/session/session.ts';
import { ALL_SLOTS, normalized, type SlotRange } from '../../../slots/ranges.ts';
import { served } from '../../../slots/state.ts';
import type { Done } from '../../sharding/host.ts';
import type { FeedEntries } from '../feed/feed-entries.ts';
import type { ExportFacts, ExportForm, ExportRun } from '../files/export-run.ts';
import type { ReplicationHost } from '../host.ts';
import { LeaderBarrier } from './leader-barrier.ts';
import { type Relations, relationsTo } from './relations.ts';
import type { Retention } from './retention.ts';
import type { StoredOffset, StoredOffsets } from './stored-offsets.ts';

/** Of one reply. */
export const READ_BYTES: number = 1024 * 1024;
/** More than the rest of that reply takes. */
const FACTS_BYTES = 4096;
/** A WAIT can tell a rollback from an election if a group has had fewer terms since its last answer. */
const TOLD_ANCESTORS = 16;
/** The error code that says that a position cannot be continued. */
export const GAP = 'NOFEED';

const SYNTAX = new ErrorReply('ERR unknown request or wrong arguments for RAFT.SLOTS FEED');
const TOO_OLD = new ErrorReply(
  'ERR it is below feature level 4. Upgrade its nodes, and check raft.max-feature-level',
);
const TOO_MANY = new ErrorReply('ERR too many standbys and archives follow it');
const REPLACED = new ErrorReply('ERR its dataset is being replaced');
const DEPOSED = new ErrorReply('ERR its leader has changed');
const ENDED = new ErrorReply(
  `${GAP} its feed has ended, as it does at an import or a very large write`,
);
const FORKED = new ErrorReply(`${GAP} it lacks writes that the consumer has`);
const TRIMMED = new ErrorReply(
  `${GAP} its backlog no longer has the writes. Raise repl-backlog-size`,
);

/** What a leader says with each part of its feed. */
export interface FeedFacts {
  readonly id: string;
  readonly end: number;
  /** The highest offset that the id in the request can have. Absent before release 0.5. */
  readonly limit?: number;
  readonly markedAt: number;
  readonly applied: number;
  /** The index of the snapshot that is being written; 0: none is. */
  readonly snapshot: number;
  /** Whether a new snapshot would have to wait for other work on the disk. Absent before release 0.5. */
  readonly isBusy?: boolean;
  readonly time: number;
  /** On a standby: the time of its own last cut. */
  readonly sourceTime: number | null;
  /** The age in ms of its oldest write lock or released batch; null: it has neither. */
  readonly openFor: number | null;
  readonly isCopying: boolean;
}

/** How far a group's feed is, and how far each consumer has stored it. */
export interface FeedProgress extends Pick<FeedFacts, 'id' | 'end'> {
  /** The consumers of the whole cluster. */
  readonly consumers: readonly StoredOffset[];
  /** Those of this group's own feed, and the slots that the group serves. Release 0.4 tells neither. */
  readonly replicas?: readonly StoredOffset[];
  readonly slots?: readonly SlotRange[];
  /** The feed's latest ids from level 5 on, each with its end. The running one comes first. */
  readonly ancestry?: readonly Ancestor[];
}

/** A group's part of the first copy. */
export interface GroupExport extends Pick<FeedFacts, 'id' | 'markedAt' | 'time'> {
  /** The Raft cluster that runs the group. */
  readonly cluster: string;
  readonly offset: number;
  readonly version: number;
  readonly slots: readonly SlotRange[];
  readonly libraries: readonly string[];
  readonly indexes: readonly string[];
  /** Of the position in the request. Release 0.4 tells none. */
  readonly relations?: Relations;
  readonly missedMoves?: readonly number[];
}

export interface Exports extends Pick<LocalReplication, 'nextOfExport' | 'keepExport'> {
  begin(
    session: number,
    form: ExportForm,
    done: (facts: ExportFacts | ErrorReply) => void,
  ): ExportRun | null;
}

/** RAFT.SLOTS FEED: what a leader answers the node that merges the feeds for a consumer. */
export class FeedRequests {
  readonly #host: ReplicationHost;
  readonly #entries: FeedEntries;
  readonly #retention: Retention;
  readonly #stored: StoredOffsets;
  readonly #barrier: LeaderBarrier;
  readonly #exports: Exports;

  constructor(
    host: ReplicationHost,
    entries: FeedEntries,
    { retention, stored }: { retention: Retention; stored: StoredOffsets },
    exports: Exports,
  ) {
    this.#host = host;
    this.#entries = entries;
    this.#retention = retention;
    this.#stored = stored;
    this.#barrier = new LeaderBarrier(host);
    this.#exports = exports;
  }

  /** `args`: the request, the consumer's name, and what the request needs. */
  receive(args: Args, done: Done, session?: Session): void {
    const { replica } = this.#host.node;
    const [request, consumer = '', ...rest] = args.strings();
    if (replica?.servesReads !== true || session === undefined) done(LEADER_CHANGED);
    else if (replica.keyspace.level < FOURTH_LEVEL) done(TOO_OLD);
    else if (request === 'READ')
      this.#confirmed(replica, done, () => this.#read(replica, consumer, rest));
    else if (request === 'OPEN') this.#open(replica, consumer, done);
    else if (request === 'PROGRESS') this.#confirmed(replica, done, () => this.#progress(replica));
    else if (request === 'STORED') done(this.#noteStored(replica, consumer, rest));
    else if (request === 'JOIN') done(this.#join(replica, rest));
    else if (request === 'WHOLE') done(Number(this.#wasWhole(replica, rest)));
    else if (request === 'EXPORT') this.#export(replica, session, rest, done);
    else if (request === 'NEXT') this.#exports.nextOfExport(session, done);
    else if (request === 'KEEP') done(this.#exports.keepExport(session));
    else if (request === 'LEAVE' || request === 'WITHDRAW') {
      if (request === 'LEAVE') this.#retention.leave(consumer);
      this.#stored.forget(consumer);
      done(OK);
    } else done(SYNTAX);
  }

  #confirmed(replica: Replica, done: Done, answer: () => Reply): void {
    this.#barrier.confirm(replica, (isConfirmed) => done(isConfirmed ? answer() : LEADER_CHANGED));
  }

  /** Starts the feed if there is none, and answers as a read at its end. */
  #open(replica: Replica, consumer: string, done: Done): void {
    this.#entries.open((index) => {
      const state = this.#entries.usable(replica)?.state;
      if (isError(index)) done(index);
      else if (state === undefined) done(REPLACED);
      else
        done(this.#read(replica, consumer, [state.id, state.offset, state.offset, 0].map(String)));
    });
    this.#entries.look(replica, true);
  }

  /** The words are the feed's id, the offset from which to keep it, where to read, and how much. */
  #read(replica: Replica, consumer: string, [id = '', ...numbers]: readonly string[]): Reply {
    if (numbers.length !== 3 || !numbers.every((word) => /^\d{1,15}$/.test(word))) return SYNTAX;
    const [offset = 0, from = 0, size = 0] = numbers.map(Number);
    const feed = this.#entries.usable(replica);
    const limit = limitOfId(replica.keyspace, id);
    if (feed === null || limit === null) return ENDED;
    if (from > limit) return FORKED;
    const { backlog } = feed;
    if (!backlog.has(from)) return TRIMMED;
    const now = this.#host.now();
    const until = now + 1000 * this.#host.settings.replTimeout;
    this.#retention.update(feed.state, now);
    if (!this.#retention.renew(consumer, { offset, until })) return TOO_MANY;
    // A longer reply would be refused for as long as clients hold the node's room for replies.
    const most = Math.min(size, READ_BYTES, LIMITS.unmeasuredReplyBytes - FACTS_BYTES);
    const length = Math.min(most, backlog.end - from);
    const chunks: Buffer[] = [];
    for (let at = from; at < from + length; ) {
      const chunk = backlog.read(at);
      chunks.push(chunk);
      at += chunk.length;
    }
    const bytes = Buffer.concat(chunks, length);
    return [JSON.stringify({ ...this.#facts(replica, feed), limit }), bytes];
  }

  #facts({ keyspace, clock, applied, snapshots }: Replica, { state }: RunningFeed): FeedFacts {
    const time = clock.read();
    let oldest = keyspace.slots?.state.departure?.clock ?? null;
    for (const lock of keyspace.crossGroup.ledger.locks.values())
      if (!lock.isShared) oldest = Math.min(oldest ?? lock.time, lock.time);
    return {
      id: state.id,
      end: state.offset,
      markedAt: state.markedAt ?? 0,
      applied,
      snapshot: snapshots.checkpoints.inProgress?.index ?? 0,
      isBusy: snapshots.checkpoints.isBusy,
      time,
      sourceTime: sourceTime(keyspace),
      openFor: oldest === null ? null : time - oldest,
      isCopying: this.#host.groups.moves.isCopying,
    };
  }

  /** The words are the consumer's scope, and the position that it has stored. */
  #noteStored(
    replica: Replica,
    consumer: string,
    [scope, id = '', text]: readonly string[],
  ): Reply {
    const feed = this.#entries.usable(replica);
    const offset = Number(text);
    if (feed === null || !isInFeed(replica.keyspace, { id, offset })) return ENDED;
    const isOfCluster = scope === 'cluster';
    return this.#stored.note(feed, consumer, { offset, isOfCluster }) ? OK : TOO_MANY;
  }

  #progress(replica: Replica): Reply {
    const feed = this.#entries.usable(replica);
    if (feed === null) return ENDED;
    const { slots } = replica.keyspace;
    const progress: FeedProgress = {
      id: feed.state.id,
      end: feed.state.offset,
      slots: slots === null ? ALL_SLOTS : served(slots.state),
      consumers: this.#stored.list(feed, true),
      replicas: this.#stored.list(feed, false),
      ancestry: ancestryOf(replica.keyspace).slice(0, TOLD_ANCESTORS),
    };
    return JSON.stringify(progress);
  }

  /** Returns the feed's id, and the offset at which one of these moves has brought the first slots. */
  #join(replica: Replica, moves: readonly string[]): Reply {
    const state = this.#entries.usable(replica)?.state;
    const join = state?.joins?.find(({ move }) => moves.includes(move));
    return state === undefined || join === undefined ? null : [state.id, join.offset];
  }

  /** Whether the group was not sharded at this id and offset of its feed, which has had marks since. */
  #wasWhole(replica: Replica, [id = '', text]: readonly string[]): boolean {
    const { wholeFrom = 0, wholeUntil = -1 } = this.#entries.usable(replica)?.state ?? {};
    const offset = Number(text);
    return (
      offset >= wholeFrom && offset <= wholeUntil && isInFeed(replica.keyspace, { id, offset })
    );
  }

  /** The words are the form, and an id and an offset for each part of the consumer's present position. */
  #export(replica: Replica, session: Session, [form, ...words]: string[], done: Done): void {
    const had = words.flatMap((id, i) => (i % 2 === 0 ? { id, offset: Number(words[i + 1]) } : []));
    this.#exports.begin(session.id, form === 'whole' ? 'whole' : 'redis', (facts) => {
      if (isError(facts)) done(facts);
      else if (facts.feed === undefined) done(REPLACED);
      else if (!facts.isComplete) done(DEPOSED);
      else {
        const { id, cluster, offset, markedAt = 0 } = facts.feed;
        const { time, version, libraries, indexes = [] } = facts;
        const slots = normalized(facts.slots);
        const part: GroupExport = {
          id,
          cluster,
          offset,
          markedAt,
          time,
          version,
          slots,
          libraries,
          indexes,
          relations: relationsTo(replica.keyspace, had),
          missedMoves: missedMoves(replica.keyspace),
        };
        done(JSON.stringify(part));
      }
    });
  }
}
