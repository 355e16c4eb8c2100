import { payloadStart, recordChain, recordKind, recordTerm } from '../../raftlog/index.ts';
import { assert, fail } from '../base/assert.ts';
import { FOURTH_LEVEL, requireSupported } from '../base/feature-level.ts';
import {
  asTerm,
  asUnixMs,
  type LogIndex,
  maxIndex,
  NO_NODE,
  NO_TERM,
  nextIndex,
  type Term,
  type UnixMs,
} from '../base/ids.ts';
import { refusalOf } from '../budget/budget.ts';
import { runAs } from '../commands/acl/internal-users.ts';
import { keepRights } from '../commands/acl/kept-rights.ts';
import { ApplyContext } from '../commands/apply-context.ts';
import type { DataCommand, LocalCommand, Stopwatch } from '../commands/command.ts';
import type { CommandTable } from '../commands/command-table.ts';
import { SLOT_LOCKED } from '../commands/cross-group/scope.ts';
import { suspectOlderGroups } from '../commands/definitions/older-groups.ts';
import { beginEntry } from '../commands/entry-budget.ts';
import { DATABASE_OUT_OF_RANGE } from '../commands/errors.ts';
import { refusalInOpenSlot } from '../commands/external/open-slots.ts';
import { endFeed } from '../commands/feed/ancestry.ts';
import { runRecorded } from '../commands/feed/recorder.ts';
import { entryRefusal } from '../commands/follow/refusal.ts';
import { awaitImporter } from '../commands/load/state.ts';
import { sendEarlierIndexes } from '../commands/search/replication/level.ts';
import { movedTo } from '../commands/slots/errors.ts';
import { StepContext } from '../commands/step.ts';
import { unwrappedCommand } from '../commands/transactions/wrappers.ts';
import { notRun } from '../commands/two-phase.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Configuration } from '../raft/configuration.ts';
import { Args } from '../resp/args.ts';
import { parseCommand } from '../resp/command-parser.ts';
import { ErrorReply, isError, type Reply, WaitReply } from '../resp/reply.ts';
import { NO_SLOT } from '../slots/key-slot.ts';
import { roundOf } from './divergence/comparisons.ts';
import {
  ENTRY_ADVANCE,
  ENTRY_COMMAND,
  ENTRY_CONFIGURATION,
  ENTRY_LEVEL,
  ENTRY_NOOP,
  ENTRY_TIME,
  ENTRY_UNBLOCK,
  readTime,
  TIME_BYTES,
  unpackConfiguration,
  unpackLevel,
  unpackLimit,
  unpackNonce,
  unpackTimeOffset,
  unpackUnblock,
} from './entry.ts';
import { EntryHeader } from './entry-header.ts';
import type { Feed } from './feed/feed.ts';
import type { LogStore } from './log-store.ts';
import { interruption } from './outcomes/interruption.ts';
import type { Outcomes } from './outcomes/outcomes.ts';
import type { Proposal, Proposals } from './proposals.ts';
import type { ReplicaEvents } from './replica-setup.ts';
import type { ApplyJournal, EntryId } from './skips/apply-journal.ts';
import { skipEntry } from './skips/skip-entry.ts';
import { WaitRunner } from './wait-runner.ts';
import type { Waiter, Waiters } from './waiters.ts';

const SKIPPED = new ErrorReply('ERR log entry skipped by raft.skip-entry');

/** The clock is read after this many entries, and after each one that may have taken long. */
const SLICE_ENTRIES = 64;
/** An entry of this many bytes or more may take long to apply, whatever its command. */
const SMALL_BYTES = 1024;

/**
 * Applies committed entries in order, with the same effect on every node. Replies are used only
 * where a client waits ({@link Proposals}), or may wait on the entry's origin ({@link Outcomes}).
 */
export class Applier {
  readonly #store: LogStore;
  readonly #table: CommandTable;
  readonly #proposals: Proposals;
  readonly #keyspace: Keyspace;
  readonly #feed: Feed;
  readonly #waiters: Waiters;
  readonly #waits: WaitRunner;
  readonly #outcomes: Outcomes;
  readonly #context: ApplyContext;
  readonly #args = new Args();
  /** The header of the command entry that is being applied. */
  #header = new EntryHeader();
  readonly #parsedHeader = new EntryHeader();
  readonly #journal: ApplyJournal;
  readonly #onConfiguration: (configuration: Configuration, index: LogIndex) => void;
  readonly #onRound: (index: LogIndex) => void;
  readonly #events: Pick<ReplicaEvents, 'pubsub' | 'statistics' | 'awaitedKeysChanged'>;
  /** Entries up to here are replayed: their pub/sub messages are not delivered again. */
  #replayUntil: LogIndex;
  /** An entry of a later term is no replay, whatever its index: it has replaced an uncommitted one. */
  #replayTerm: number;
  /** Whether the journal must see every entry. */
  #isJournaled = false;
  readonly #stopwatch: Stopwatch;
  #isSmall = false;
  /** The entry just applied is known to have been quick, so the clock need not be read after it. */
  #wasQuick = false;
  /** The command just run was slow, and the slow log still needs its arguments. */
  #isSlow = false;
  #term: Term = NO_TERM;
  #chain = 0;
  /** A crash in the code that is running now could be avoided with `raft.skip-entry`. */
  #isSkippable = false;
  /** The last applied entry, at most the commit index. It falls only when a diverged dataset is replaced. */
  applied: LogIndex;

  constructor(setup: {
    readonly store: LogStore;
    readonly table: CommandTable;
    readonly proposals: Proposals;
    readonly keyspace: Keyspace;
    readonly feed: Feed;
    readonly waiters: Waiters;
    readonly outcomes: Outcomes;
    readonly applied: LogIndex;
    readonly journal: ApplyJournal;
    readonly onConfiguration: (configuration: Configuration, index: LogIndex) => void;
    /** Called after the first entry of each round in which nodes compare checksums. */
    readonly onRound: (index: LogIndex) => void;
    /** The last entry that this node had when it started. */
    readonly known: LogIndex;
    readonly knownTerm: Term;
    readonly events: Pick<ReplicaEvents, 'pubsub' | 'statistics' | 'awaitedKeysChanged'>;
  }) {
    this.#store = setup.store;
    this.#table = setup.table;
    this.#proposals = setup.proposals;
    this.#keyspace = setup.keyspace;
    this.#feed = setup.feed;
    this.#waiters = setup.waiters;
    this.#outcomes = setup.outcomes;
    const { observer } = setup.events.statistics;
    this.#context = new ApplyContext(setup.keyspace, observer, () =>
      setup.journal.expensive(this.#id),
    );
    this.#waits = new WaitRunner(setup, observer, {
      applied: () => this.applied,
      rerun: (waiter) => this.#rerun(waiter),
      takeSlow: () => this.#takeSlow(),
    });
    this.#journal = setup.journal;
    this.#onConfiguration = setup.onConfiguration;
    this.#onRound = setup.onRound;
    this.#events = setup.events;
    this.#stopwatch = observer;
    this.#replayUntil = setup.known;
    this.#replayTerm = setup.knownTerm;
    this.applied = setup.applied;
  }

  /** A snapshot has replaced the state. Entries that are applied again publish nothing. */
  continueAfter(index: LogIndex): void {
    this.#replayUntil = maxIndex(this.#replayUntil, this.applied);
    this.#replayTerm = Math.max(this.#replayTerm, this.#term);
    if (index > this.applied) this.#events.pubsub.skipped(index);
    this.applied = index;
  }

  /** Applies up to `commit`, or less once `expired` says that the turn has been long enough. */
  apply(commit: LogIndex, expired: (isEarly?: boolean) => boolean): void {
    this.#isJournaled = this.#journal.look();
    const isOver = (): boolean => !this.#wasQuick && expired(true);
    while (this.applied < commit) {
      const until = Math.min(commit, this.applied + SLICE_ENTRIES);
      if (!this.#store.visit(this.applied + 1, until, this.#visit, isOver)) return;
      if (this.applied < commit && expired()) return;
    }
  }

  readonly #visit = (_index: number, buffer: Buffer, start: number, end: number): void => {
    const { expired, expiredFields } = this.#keyspace;
    this.#wasQuick = true;
    try {
      this.#entry(buffer, start, end);
    } catch (error) {
      if (this.#isSkippable) this.#journal.crashed(this.#id);
      throw error;
    }
    if (this.#keyspace.expired !== expired || this.#keyspace.expiredFields !== expiredFields)
      this.#wasQuick = false;
  };

  get #id(): EntryId {
    return { index: this.applied, term: this.#term, chain: this.#chain };
  }

  #entry(buffer: Buffer, start: number, end: number): void {
    const index = nextIndex(this.applied);
    const payload = payloadStart(start);
    this.#term = asTerm(recordTerm(buffer, start));
    this.#chain = recordChain(buffer, start) | 0;
    const proposal = this.#proposals.take(index, this.#term);
    this.#context.isAnswered = proposal !== undefined;
    proposal?.beforeApply();
    const time = asUnixMs(readTime(buffer, payload));
    const kind = recordKind(buffer, start);
    const commandAt =
      kind === ENTRY_COMMAND ? this.#readHeader(buffer, payload, time, proposal) : 0;
    this.applied = index;
    const { clock: before, slots } = this.#keyspace;
    const skip = this.#isJournaled ? this.#journal.begins(this.#id, kind === ENTRY_COMMAND) : null;
    this.#isSkippable = skip !== 'entry';
    if (skip === 'entry')
      this.#skip(time, commandAt === 0 ? null : buffer.subarray(commandAt, end));
    const feed = this.#feed.running;
    if (skip !== 'entry') this.#keyspace.advance(time, index);
    this.#context.now = this.#keyspace.clock;
    this.#context.index = index;
    if (this.#waiters.count > 0) this.#waits.timeOut(before);
    if (kind === ENTRY_COMMAND) {
      this.#isSmall = end - start < SMALL_BYTES;
      feed?.recorder.begin(buffer, commandAt, end);
      this.#answer(
        skip === null ? this.#command(buffer, commandAt, end, proposal) : SKIPPED,
        proposal,
      );
      // Redis replicas may already have the effects of the skipped command, so their stream ends.
      if (skip !== null) endFeed(this.#keyspace);
      if (feed !== null && this.#keyspace.slots !== slots) this.#feed.slotsChanged(feed, slots);
    } else {
      this.#isSkippable = false;
      this.#applySpecial(kind, buffer.subarray(payload + TIME_BYTES, end), index);
      this.#isSkippable = skip !== 'entry';
    }
    if (this.#waiters.count > 0) {
      if (this.#keyspace.slots !== slots) this.#waits.interruptForeign(slots?.rulesVersion);
      this.#waits.serve();
    }
    this.#feed.applied(feed);
    this.#isSkippable = false;
    const { outbox, clock, interests } = this.#keyspace;
    if (clock !== before && roundOf(clock) !== roundOf(before)) this.#onRound(index);
    if (!outbox.isEmpty) this.#publish(index);
    if (interests.ofReads?.hasChanges === true) this.#events.awaitedKeysChanged();
    proposal?.afterApply();
  }

  /** Makes the entry's header the current one, and returns the offset of its command. */
  #readHeader(buffer: Buffer, payload: number, time: UnixMs, proposal?: Proposal): number {
    const known = proposal?.header ?? null;
    this.#header = known ?? this.#parsedHeader;
    const commandAt = known === null ? this.#header.read(buffer, payload) : payload + known.bytes;
    if (this.#header.node !== NO_NODE) {
      this.#context.isAnswered = true;
      this.#outcomes.begin(this.#header, time, this.applied);
    }
    return commandAt;
  }

  /** Ends the replication stream and all blocked commands too, because either may have caused the crash. */
  #skip(time: UnixMs, command: Buffer | null): void {
    this.#feed.end();
    skipEntry(this.#keyspace, this.#journal, { id: this.#id, time, command });
    this.#waits.interruptAll();
  }

  #command(buffer: Buffer, start: number, end: number, proposal: Proposal | undefined): Reply {
    const index = this.applied;
    this.#stopwatch.enter(proposal ?? null, index, index <= this.#replayUntil);
    let reply = this.#slotRefusal(buffer, start, end);
    if (proposal === undefined) reply ??= this.#parseAndRun(buffer, start, end, index);
    else reply ??= this.#run(proposal.command, proposal.request, index);
    if (this.#isSlow) this.#logSlowCommand(buffer.subarray(start, end), proposal);
    this.#stopwatch.leave();
    return reply;
  }

  #answer(reply: Reply, proposal: Proposal | undefined): void {
    const index = this.applied;
    if (reply instanceof WaitReply) {
      if (proposal !== undefined) this.#proposals.park(proposal);
      return;
    }
    const header = this.#header;
    if (header.node !== NO_NODE) {
      if (!header.isRequeue) this.#outcomes.ended(header, index, reply);
      else if (this.#hasRequeued(reply)) this.#outcomes.ended(header, index, interruption());
    }
    proposal?.applied(reply);
  }

  /** If the element of a BLMOVE cannot be moved back, its client must still get it. */
  #hasRequeued(reply: Reply): boolean {
    return !isError(reply) && (reply !== null || this.#keyspace.level < FOURTH_LEVEL);
  }

  /** Returns an error if the command's slot is locked or no longer served here, or else null. */
  #slotRefusal(buffer: Buffer, start: number, end: number): Reply {
    const { slot } = this.#header;
    const { slots } = this.#keyspace;
    if (slot === NO_SLOT || slots === null) return null;
    const { ledger } = this.#keyspace.crossGroup;
    if (ledger.hasLocks && ledger.conflict({ slots: [slot], isShared: false })) return SLOT_LOCKED;
    const refusal = slots.isOpen(slot)
      ? refusalInOpenSlot(this.#keyspace, this.#table, this.#header, buffer.subarray(start, end))
      : null;
    return refusal ?? (slots.serves(slot) ? null : movedTo(slots, slot, false));
  }

  #publish(index: LogIndex): void {
    const messages = this.#keyspace.outbox.take();
    if (index > this.#replayUntil || this.#term > this.#replayTerm)
      this.#events.pubsub.published(messages, index);
    else this.#events.pubsub.replayed(messages, index);
  }

  /** Applies an entry that is not a command. */
  #applySpecial(kind: number, body: Buffer, index: LogIndex): void {
    if (kind === ENTRY_CONFIGURATION) {
      const configuration = unpackConfiguration(body);
      awaitImporter(this.#keyspace, configuration.change);
      this.#onConfiguration(configuration, index);
    } else if (kind === ENTRY_NOOP) {
      this.#keyspace.entryBytes = unpackLimit(body);
      if (this.#keyspace.feed?.isVolatile === true) endFeed(this.#keyspace);
      this.#feed.renew(unpackNonce(body));
      // A new term: the nodes of waiting clients may have died. Those that live send their commands again.
      this.#waits.interruptAll();
    } else if (kind === ENTRY_LEVEL) {
      requireSupported(`entry ${index}`, unpackLevel(body));
      this.#keyspace.entryBytes = unpackLimit(body);
      const before = this.#keyspace.level;
      this.#keyspace.raiseLevel(unpackLevel(body));
      this.#feed.renew(unpackNonce(body));
      sendEarlierIndexes(this.#keyspace, before);
      keepRights(this.#keyspace, before, this.#table);
      suspectOlderGroups(this.#keyspace, before);
    } else if (kind === ENTRY_UNBLOCK) {
      const { id, how } = unpackUnblock(body);
      this.#waits.unblock(id, how);
    } else if (kind === ENTRY_ADVANCE) {
      this.#keyspace.timeOffset = unpackTimeOffset(body);
    } else if (kind !== ENTRY_TIME) {
      fail(`entry ${index} has unknown kind ${kind}: upgrade this node`);
    }
  }

  #rerun({ db, command, request }: Waiter): Reply {
    this.#context.db = this.#keyspace.database(db);
    return this.#perform(command, request, false);
  }

  #takeSlow(): boolean {
    const wasSlow = this.#isSlow;
    this.#isSlow = false;
    return wasSlow;
  }

  /** Parses and runs a command that has no proposal here, such as another node's or a replayed one. */
  #parseAndRun(buffer: Buffer, start: number, end: number, index: LogIndex): Reply {
    const args = this.#args;
    const parsed = parseCommand(buffer, start, end, args);
    assert(parsed === end, 'an entry holds one whole command');
    args.lasts(0);
    const command = this.#table.resolveInternal(args);
    assert(!isError(command), 'a command in the log is in the table');
    // A command about a connection (RAFT PING) has an entry, but no effect here.
    if (command.kind === 'local') return null;
    const request = command.parse(args);
    assert(!isError(request), 'a command in the log was parsed before it was proposed');
    return this.#run(command, request, index);
  }

  #run(
    command: DataCommand | LocalCommand,
    request: unknown,
    index: LogIndex,
  ): ReturnType<DataCommand['run']> {
    if (command.kind === 'local') return null;
    const context = this.#context;
    const { db, user, isShort } = this.#header;
    // The leader refuses such a database, but a mistake there must not stop every node.
    if (db >= this.#keyspace.count) return DATABASE_OUT_OF_RANGE;
    context.db = this.#keyspace.database(db);
    const reply = this.#perform(command, request, user !== '' || isShort);
    if (reply instanceof WaitReply) this.#waits.park(command, reply.request, this.#header, index);
    return reply;
  }

  /** Every run has its own budget, also when a waiting command is run again. */
  #perform(command: DataCommand, request: unknown, isRestricted: boolean): Reply {
    const { isImporting, isFollowing } = this.#keyspace;
    const refusal =
      isImporting || isFollowing ? entryRefusal(this.#keyspace, command, request) : null;
    if (refusal !== null)
      return this.#keyspace.level < FOURTH_LEVEL ? refusal : notRun(command, refusal);
    const context = this.#context;
    beginEntry(context.budget, this.#keyspace);
    this.#keyspace.narrator?.begins(command);
    const counted = unwrappedCommand(command, request);
    const startedAt = this.#stopwatch.start(counted, this.#isSmall);
    if (startedAt >= 0) this.#wasQuick = false;
    let reply: Reply;
    try {
      reply = isRestricted
        ? this.#runRestricted(command, request)
        : runRecorded(context, command, request, null);
    } catch (error) {
      reply = refusalOf(error);
    }
    // A command that waits is counted when it ends.
    const waits = command.blocking !== undefined && reply instanceof WaitReply;
    if (!waits) this.#isSlow = this.#stopwatch.stop(counted, startedAt, reply);
    return reply;
  }

  #runRestricted(command: DataCommand, request: unknown): Reply {
    const { user, isShort } = this.#header;
    const inner = new StepContext(this.#context, this.#context.isAnswered, isShort);
    if (user === '') return runRecorded(inner, command, request, null);
    return runAs(this.#table, user, inner, { command, request });
  }

  #logSlowCommand(bytes: Buffer, proposal: Proposal | undefined): void {
    this.#isSlow = false;
    const args = new Args();
    parseCommand(bytes, 0, bytes.length, args);
    this.#stopwatch.explain(args, proposal ?? null);
  }
}
