import { FOURTH_LEVEL } from '../base/feature-level.ts';
import {
  advance,
  type LogIndex,
  type MonotonicMs,
  NO_INDEX,
  NO_TERM,
  type Term,
} from '../base/ids.ts';
import { entryBytesFor } from '../budget/budget.ts';
import { DataLimitsWatch } from '../commands/limits/watch.ts';
import { NODE_LIMITS } from '../commands/stream/node-limits.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { DataLimits } from '../keyspace/limits.ts';
import type { StreamLimits } from '../keyspace/stream/limits.ts';
import type { Configuration } from '../raft/configuration.ts';
import type { Raft } from '../raft/raft.ts';
import { Args } from '../resp/args.ts';
import type { World } from '../world/world.ts';
import {
  ENTRY_ADVANCE,
  ENTRY_CONFIGURATION,
  ENTRY_NOOP,
  ENTRY_TIME,
  ENTRY_UNBLOCK,
  packConfiguration,
  packLimit,
  packTimeOffset,
  packUnblock,
  type UnblockHow,
  withNonce,
} from './entry.ts';
import { EntryHeader } from './entry-header.ts';
import type { LogClock } from './log-clock.ts';
import type { LogStore } from './log-store.ts';
import type { Proposal, Proposals } from './proposals.ts';
import type { Waiters } from './waiters.ts';

export interface StreamSettings extends DataLimits {
  readonly streamNodeMaxEntries: number;
  readonly streamNodeMaxBytes: number;
}

/**
 * The nodes of a stream must end at the same places on all nodes of the cluster, so the leader's
 * settings apply: they go into the log before the first command that they affect.
 */
export class StreamSettingsWatch {
  readonly #settings: StreamSettings;
  /** The term in which the settings were last checked, and their values then. */
  #term: Term = NO_TERM;
  #entries = 0;
  #bytes = 0;

  constructor(settings: StreamSettings) {
    this.#settings = settings;
  }

  /**
   * Returns the command to append before a client's if the settings have changed, or else null. `inForce` are
   * the keyspace's limits, with all entries of earlier terms applied.
   */
  news(term: Term, inForce: StreamLimits): Args | null {
    const { streamNodeMaxEntries: entries, streamNodeMaxBytes: bytes } = this.#settings;
    const isNew = term !== this.#term;
    if (!isNew && entries === this.#entries && bytes === this.#bytes) return null;
    this.#term = term;
    this.#entries = entries;
    this.#bytes = bytes;
    const limits = { entries: safe(entries), bytes: safe(bytes) };
    // Later in the term, what this leader has appended may not be applied yet.
    if (isNew && limits.entries === inForce.entries && limits.bytes === inForce.bytes) return null;
    return Args.of([NODE_LIMITS, `${limits.entries}`, `${limits.bytes}`]);
  }
}

/** Settings go up to 2^63, but no stream ever reaches the largest safe integer. */
function safe(value: number): number {
  return Math.min(value, Number.MAX_SAFE_INTEGER);
}

/** Minimum time between two time entries in ms, unless expired keys are left over. */
export const TIME_ENTRY_INTERVAL = 100;

const EMPTY = Buffer.alloc(0);
const OWN_HEADER = new EntryHeader();

/** Appends a leader's entries. Each gets its index from the core, and its bytes go into the store. */
export class Appender {
  readonly #raft: Raft;
  readonly #store: LogStore;
  readonly #proposals: Proposals;
  readonly #keyspace: Keyspace;
  readonly #world: World;
  readonly #waiters: Waiters;
  readonly #clock: LogClock;
  readonly #streamSettings: StreamSettingsWatch;
  readonly #dataLimits: DataLimitsWatch;
  #limitsAt: { readonly index: LogIndex; readonly term: Term } | null = null;
  readonly #plainHeader = new EntryHeader();
  /** Test hook: if false, expired keys are deleted only when a read finds them. */
  activeExpire = true;
  #lastTimeEntry = Number.NEGATIVE_INFINITY;
  /** The last jump of the log's time (`advanceTime()`) that this node has appended. */
  #lastJump: { readonly term: Term; readonly offset: number } = { term: NO_TERM, offset: 0 };

  constructor(setup: {
    readonly raft: Raft;
    readonly store: LogStore;
    readonly proposals: Proposals;
    readonly keyspace: Keyspace;
    readonly world: World;
    readonly waiters: Waiters;
    readonly clock: LogClock;
    readonly settings: StreamSettings;
  }) {
    this.#raft = setup.raft;
    this.#store = setup.store;
    this.#proposals = setup.proposals;
    this.#keyspace = setup.keyspace;
    this.#world = setup.world;
    this.#waiters = setup.waiters;
    this.#clock = setup.clock;
    this.#streamSettings = new StreamSettingsWatch(setup.settings);
    this.#dataLimits = new DataLimitsWatch(setup.settings);
  }

  /** Returns the time for a new entry, which is never before that of an applied one. */
  #time(): number {
    return Math.max(this.#clock.read(), this.#keyspace.clock);
  }

  /** Appends a client's command. All entries of earlier terms must have been applied. */
  command(proposal: Proposal, args: Args): LogIndex {
    const { term } = this.#raft;
    const update = this.#streamSettings.news(term, this.#keyspace.streamLimits);
    if (update !== null) this.own(update);
    this.announceLimits();
    const header = proposal.header ?? this.#plainHeader;
    header.db = proposal.db;
    if (header.timeOffset !== undefined)
      header.waited += Math.max(0, this.#timeOffset - header.timeOffset);
    const index = this.#raft.propose();
    const bytes = this.#store.appendCommand(index, term, this.#time(), header, args);
    if (header.node === this.#raft.self) {
      proposal.record = this.#store.cache.chunk(index);
      proposal.recordStart = this.#store.cache.start(index);
    }
    this.#proposals.add(proposal, { index, term }, bytes);
    return index;
  }

  /** Appends the data limits if they have changed. Returns this term's last entry with limits, or 0. */
  announceLimits(): LogIndex {
    const limits = this.#dataLimits.news(this.#raft.term, this.#keyspace);
    if (limits !== null) this.#limitsAt = { index: this.own(limits), term: this.#raft.term };
    return this.#limitsAt?.term === this.#raft.term ? this.#limitsAt.index : NO_INDEX;
  }

  /** Appends a command of the leader itself, whose reply is discarded. */
  own(args: Args, header: EntryHeader = OWN_HEADER): LogIndex {
    const index = this.#raft.propose();
    this.#store.appendCommand(index, this.#raft.term, this.#time(), header, args);
    return index;
  }

  /** Appends a term's first entry. From there on, this node's heap size limits what an entry may cost. */
  noop(): LogIndex {
    const limit = packLimit(entryBytesFor(this.#world.process.limits.heap));
    return this.#appendSpecial(ENTRY_NOOP, withNonce(limit, this.#world.random));
  }

  time(): LogIndex {
    this.#lastTimeEntry = this.#world.clock.monotonic();
    return this.#appendSpecial(ENTRY_TIME);
  }

  /** The sum of all time jumps up to the end of the log, provided that earlier terms are applied. */
  get #timeOffset(): number {
    const { term, offset } = this.#lastJump;
    return term === this.#raft.term ? offset : this.#keyspace.timeOffset;
  }

  /** Makes the log's time jump, so that all jumps add up to `offset`. Returns whether that took an entry. */
  advanceTime(offset: number): boolean {
    if (offset <= this.#timeOffset || this.#keyspace.level < FOURTH_LEVEL) return false;
    const { term } = this.#raft;
    const time = this.#time() + offset - this.#keyspace.timeOffset;
    const at = { index: this.#raft.propose(), term, kind: ENTRY_ADVANCE, time };
    this.#store.append(at, packTimeOffset(offset));
    this.#lastJump = { term, offset };
    return true;
  }

  /** Whether expired keys are left, which the next entries will delete. */
  get isExpiring(): boolean {
    const keyspace = this.#keyspace;
    return this.activeExpire && keyspace.hasDue(keyspace.clock) && !keyspace.isExpiryHeld;
  }

  /**
   * Whether a key has expired or a blocked command has timed out, and no time entry was made recently. The
   * log's time stands still while the disk is full.
   */
  timeIsDue(now: MonotonicMs): boolean {
    if (this.#store.log.full !== null) return false;
    const { activeExpire } = this;
    if (now - this.#lastTimeEntry < TIME_ENTRY_INTERVAL) return false;
    const time = this.#clock.read();
    if (this.#waiters.nextDeadline() <= time) return true;
    if (this.#waiters.timed(this.#keyspace.clock, time).length > 0) return true;
    return activeExpire && this.#keyspace.hasDue(time);
  }

  unblock(id: LogIndex, how: UnblockHow): LogIndex {
    const index = this.#raft.propose();
    const at = { index, term: this.#raft.term, kind: ENTRY_UNBLOCK, time: this.#time() };
    this.#store.append(at, packUnblock(id, how));
    return index;
  }

  #appendSpecial(kind: number, body: Buffer = EMPTY): LogIndex {
    const index = this.#raft.propose();
    this.#store.append({ index, term: this.#raft.term, kind, time: this.#time() }, body);
    return index;
  }

  configuration(configuration: Configuration): LogIndex {
    const index = advance(this.#raft.last, 1);
    const { term } = this.#raft;
    // The core sends a configuration at once, so its bytes must be in the store first.
    this.#store.append(
      { index, term, kind: ENTRY_CONFIGURATION, time: this.#time() },
      packConfiguration(configuration),
    );
    this.#raft.proposeConfiguration(configuration);
    return index;
  }
}
