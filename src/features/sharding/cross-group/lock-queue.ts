import { FOURTH_LEVEL, SECOND_LEVEL } from '../../../base/feature-level.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { DataCommand, LocalCommand } from '../../../commands/command.ts';
import { awaitChange } from '../../../commands/cross-group/await-change.ts';
import {
  answer,
  isPart,
  OUTCOME,
  type PartRequest,
  refusedWith,
} from '../../../commands/cross-group/format.ts';
import type { OutcomeRequest } from '../../../commands/cross-group/outcome.ts';
import { isServed } from '../../../commands/cross-group/part.ts';
import { claimOf, slotsOfPart } from '../../../commands/cross-group/part-reader.ts';
import { SLOT_LOCKED } from '../../../commands/cross-group/scope.ts';
import { FOLLOW_ENTRY } from '../../../commands/follow/follow-entry.ts';
import { isPartForSource } from '../../../commands/follow/source-parts.ts';
import { LOAD_STEP } from '../../../commands/load/load-entry.ts';
import { keysOfCommand } from '../../../commands/slots/keys-of.ts';
import { isOfRuleChange } from '../../../commands/slots/placement-entry.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Args } from '../../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import type { Refusal } from '../../../server/dispatch/route.ts';
import type { Task } from '../../../server/dispatch/task.ts';
import { clientCommands, decodeCommand } from '../../../server/observe/carried.ts';
import type { Session } from '../../../server/session/session.ts';
import type { Wait } from '../../../server/session/wait.ts';
import { type Lock, touches } from '../../../slots/commit/ledger.ts';
import { type Claim, EVERYTHING, LockTable } from '../../../slots/commit/lock-table.ts';
import { type Timing, timeOfPart } from '../../../slots/commit/time.ts';
import type { SlotRange } from '../../../slots/ranges.ts';
import type { GroupsHost } from '../host.ts';
import { LEVEL_TOO_LOW } from './caller.ts';
import { Overtaken } from './overtaken.ts';
import { isPlain, Reach } from './reach.ts';
import { type DistantClaim, isMuchNearer, SlowLocks } from './slow-locks.ts';

/** Of `raft.proxy-response-timeout`: a proxied command must be refused before its node gives it up. */
const WAIT_SHARE = 0.8;
const TOO_OLD_TO_FOLLOW = new ErrorReply(
  'ERR a group is below feature level 4. Upgrade its nodes, and check raft.max-feature-level',
);

interface Request extends DistantClaim {
  /** Of the transaction, whose own lock is not in its way. */
  readonly id: string;
  /** It would take a lock or record a decision, so it lets earlier commands and moves go first. */
  readonly yields: boolean;
  readonly takesLock: boolean;
  /** A coordinator has sent it, and may have further calls to make. */
  readonly isPart: boolean;
  /** It makes no entry, so a lock must have ended, not only be about to. */
  readonly isRead: boolean;
  /** Its transaction may have locks in other groups. */
  readonly holdsLocks: boolean;
  readonly changesRules?: boolean;
  /** It has its lock, and may only have to wait for this group's clock. */
  readonly fixed?: Timing;
  readonly mayWait: boolean;
}

interface Waiter extends Request {
  /** It waits for a lock that is older than its timeout, so others need not stay behind it. */
  isStuck: boolean;
  readonly place: Place;
}

interface Place {
  /** It has waited for the lock of a distant coordinator, and goes before all that have not. */
  isPreferred: boolean;
  /** When its command began, by this node's monotonic clock. */
  readonly since: number;
  /** Rises in the order of arrival. */
  readonly order: number;
}

/** An element that goes back to its key. The slot can change while it waits, by a new placement rule. */
interface Requeue extends Claim {
  currentSlot(): number;
  append(slot: number): void;
}

type LockWait = Wait & Pick<Waiter, 'place'>;
type Parts = Pick<
  GroupsHost,
  | 'table'
  | 'settings'
  | 'events'
  | 'waiting'
  | 'now'
  | 'lifecycle'
  | 'world'
  | 'proxyLinks'
  | 'node'
>;

const refuse = (reply: Reply): Refusal => ({ kind: 'refuse', reply });

export type Arriving = Pick<Task, 'command' | 'args' | 'slot' | 'isRead'>;

/** On a leader: decides which commands wait for locked slots, and which of them go first. */
export class LockQueue {
  readonly #host: Parts;
  readonly #reach: Reach;
  readonly #slow: SlowLocks;
  /** Locks count from the moment that they are appended, so that no command follows one in the log. */
  #appended: LockTable<Claim & { readonly index: number }> = new LockTable();
  readonly #waiting: LockTable<Waiter> = new LockTable();
  /** Pieces of moves. Their sources send only a few at a time. */
  readonly #pieces: { readonly since: number; readonly append: () => void }[] = [];
  /** Elements that go back to their keys. There is at most one entry for each blocked client. */
  #requeues: LockTable<Requeue> = new LockTable();
  /** Locks whose outcome is appended. An entry behind it does not meet them. */
  #ending: WeakSet<Lock> = new WeakSet();
  readonly #lasts = (lock: Lock): boolean => !this.#ending.has(lock);
  #lookedAt = 0;
  /** Slots that a move is about to release. They get no new locks. */
  draining: readonly SlotRange[] = [];
  readonly overtaken: Overtaken;
  /** When each backup's pause ends. */
  readonly #pauses: Map<Session, number> = new Map();
  /** Commands that have had to wait. */
  waits = 0;

  constructor(host: Parts) {
    this.#host = host;
    this.#reach = new Reach(host.table);
    this.#slow = new SlowLocks(host);
    this.overtaken = new Overtaken(host);
    host.events.turnEnded.add((replica) => {
      if (
        this.#appended.size + this.#waiting.size + this.#pieces.length + this.#requeues.size > 0 &&
        replica.applied !== this.#lookedAt
      )
        this.#look(replica);
    });
    host.events.sessionClosed.add((session) => this.#pauses.delete(session));
    host.events.memberTick.add((replica) => this.#look(replica));
    host.events.leadershipChanged.add(() => {
      this.#appended = new LockTable();
      this.#requeues = new LockTable();
      this.#ending = new WeakSet();
      this.#slow.clear();
      // Only a leader hears that a pause has ended.
      this.#pauses.clear();
    });
  }

  get count(): number {
    return this.#waiting.size;
  }

  /** No write is prepared until then, or until the session closes, so that backups of all groups fit. */
  pause(session: Session, until: number): void {
    this.#pauses.set(session, until);
  }

  get isPaused(): boolean {
    // A node that stops does not read the end of a pause, and would wait for the writes that it holds.
    if (this.#pauses.size === 0 || this.#host.lifecycle.isStopping) return false;
    for (const until of this.#pauses.values()) if (this.#host.now() < until) return true;
    return false;
  }

  /** Whether a command needs {@link admit}. */
  concerns({ keyspace }: Replica, command: DataCommand | LocalCommand): boolean {
    return keyspace.crossGroup.ledger.hasLocks || this.#appended.size > 0 || isOfProtocol(command);
  }

  /**
   * Whether a write must wait for its client's earlier reads. Those run when the write is applied, at the
   * latest, and would fail if a lock has come between.
   */
  followsLockedRead({ keyspace }: Replica, { replies }: Session, arriving: Arriving): boolean {
    if (arriving.isRead || isOfProtocol(arriving.command)) return false;
    const isLocked = (slot: number): boolean => {
      const claim = { slots: [slot], isShared: true };
      return (
        (keyspace.crossGroup.ledger.conflict(claim) ?? this.#appended.conflict(claim)) !== undefined
      );
    };
    return replies.lastReadsExceed(0, ({ slot }) => Number(slot >= 0 && isLocked(slot)));
  }

  /** Returns null if the command may run now. `last` is the wait that it comes from. */
  admit(
    replica: Replica,
    arriving: Arriving,
    parsed: unknown,
    last: Partial<LockWait> | undefined,
  ): LockWait | Refusal | null {
    const { command } = arriving;
    const { keyspace } = replica;
    if (isOfProtocol(command) && keyspace.level <= SECOND_LEVEL) return refuse(LEVEL_TOO_LOW);
    if (isError(parsed)) return null;
    const part = isPart(command.name) ? (parsed as PartRequest) : null;
    if (keyspace.level < FOURTH_LEVEL && isPartForSource(command.name, parsed))
      return refuse(refusedWith(TOO_OLD_TO_FOLLOW));
    // Members of release 0.3 could not read its entry. Its coordinator notices the level, and tries again.
    if (part?.head.timing !== undefined && keyspace.level < FOURTH_LEVEL)
      return refuse(answer('fenced', { reason: 'error' }));
    if (part?.head.call === 'prepare' && !part.head.isShared && this.isPaused)
      return refuse(answer('busy', { reason: 'paused' }));
    const request =
      part === null
        ? this.#requestOf(replica, arriving)
        : requestOfPart(replica, part, arriving.isRead);
    const place = last?.place ?? {
      since: this.#host.now() - (part?.head.age ?? 0),
      order: this.waits + 1,
      isPreferred: false,
    };
    const isBlocked = this.#isBlocked(replica, request, place);
    const hasMoved = (): boolean =>
      part !== null && !isServed(keyspace, part, slotsOfPart(keyspace, part));
    if (part !== null && (last !== undefined || (part.head.age ?? 0) > 0)) {
      if (hasMoved()) this.overtaken.refused(request, place.since);
      // A read takes no lock that would keep the slots here for its next round.
      else if (!isBlocked && !request.isRead) this.overtaken.forget(place.since);
    }
    if (!isBlocked) return null;
    // It would wait for its turn only to be refused, and its entry would hold up those behind it.
    if (request.takesLock && hasMoved()) return refuse(answer('moved'));
    const isStuck = this.#isStuck(replica, request);
    if (isStuck && request.holdsLocks) return refuse(answer('busy', { reason: 'stuck' }));
    if (!request.mayWait) return refuse(answer('busy'));
    if (place.order > this.waits) this.waits = place.order;
    place.isPreferred ||= this.#awaitsSlowLock(request, place);
    return this.#waitOf(replica, Object.assign(request, { isStuck, place }));
  }

  #waitOf(replica: Replica, waiter: Waiter): LockWait {
    const isFull = this.#waiting.size >= LIMITS.lockWaiters;
    const map = replica.keyspace.slots?.state;
    return {
      kind: 'wait',
      reason: 'lock',
      place: waiter.place,
      began: () => this.#waiting.add(waiter),
      ended: () => this.#waiting.delete(waiter),
      isOver: () => {
        waiter.isStuck = this.#isStuck(replica, waiter);
        waiter.place.isPreferred ||= this.#awaitsSlowLock(waiter, waiter.place);
        if (!replica.isLeader || (waiter.isStuck && waiter.holdsLocks)) return true;
        if (waiter.takesLock && replica.keyspace.slots?.state !== map) return true;
        return !this.#isBlocked(replica, waiter, waiter.place);
      },
      hasExpired: (waited) => isFull || waited >= lockWaitTime(this.#host.settings),
      error: SLOT_LOCKED,
    };
  }

  #requestOf(replica: Replica, { command, args, slot, isRead }: Arriving): Request {
    const named = slot < 0 ? [] : [slot];
    const slots = this.mayUseAnySlot(replica, command, args, slot) ? 'all' : named;
    return {
      slots,
      isShared: isRead,
      id: '',
      yields: false,
      takesLock: false,
      isPart: false,
      isRead,
      holdsLocks: false,
      mayWait: true,
      roundTrip: 0,
    };
  }

  /** A part is the last entry of the log. */
  appended({ keyspace, raft }: Replica, part: PartRequest): void {
    if (part.head.call !== 'prepare' || part.head.timing?.isFixed === true) return;
    const { slots, isShared } = claimOf(part.head, slotsOfPart(keyspace, part));
    this.#appended.add({ slots, isShared, index: raft.last });
    const { id, roundTrip = 0 } = part.head;
    if (roundTrip > 0) this.#slow.appended({ slots, isShared, index: raft.last, id, roundTrip });
  }

  /** An outcome is the last entry of the log. The commands that wait for it may share its batch. */
  appendedOutcome(replica: Replica, { call, words: [id = ''] }: OutcomeRequest): void {
    const lock = replica.keyspace.crossGroup.ledger.locks.get(id);
    if (lock === undefined || call === 'inquire' || call === 'forget') return;
    // Its transaction may change the placement rules, by which later commands must be routed.
    if (lock.slots === 'all') return;
    this.#ending.add(lock);
    if (this.#waiting.size > 0) this.#look(replica);
  }

  /** New placement rules are the last entry of the log. Later commands wait, to be routed by those. */
  appendedRules({ keyspace, raft }: Replica): void {
    if (keyspace.slots !== null) this.#appended.add({ ...EVERYTHING, index: raft.last });
  }

  /** Whether a lock on one of these slots is held or on its way, or an element waits to go back there. */
  locksAnyOf({ keyspace }: Replica, slots: readonly SlotRange[]): boolean {
    const isAppended = [...this.#appended.all(), ...this.#requeues.all()].some((claim) =>
      touches(claim, slots),
    );
    return isAppended || keyspace.crossGroup.ledger.locksAnyOf(slots);
  }

  /**
   * No keys may arrive under a lock on all slots. Its transaction may be waiting for this move, and try
   * again and again, so the piece goes first when the lock ends.
   */
  admitPiece(replica: Replica, append: () => void): void {
    this.#pieces.push({ since: this.#host.now(), append });
    this.#appendPieces(replica);
  }

  #appendPieces({ keyspace }: Replica): void {
    const [first] = this.#pieces;
    if (first === undefined) return;
    const isLocked =
      keyspace.crossGroup.ledger.locksAllSlots ||
      this.#appended.all().some(({ slots }) => slots === 'all');
    if (isLocked && this.#host.now() - first.since < this.#host.settings.raftElectionTimeout)
      return;
    for (const { append } of this.#pieces.splice(0)) append();
  }

  /** An entry that puts an element back would be refused under a lock, so it goes first when that ends. */
  admitRequeue(replica: Replica, currentSlot: () => number, append: (slot: number) => void): void {
    this.#requeues.add({ ...claimOn(currentSlot()), currentSlot, append });
    this.#appendRequeues(replica);
  }

  #appendRequeues({ keyspace }: Replica): void {
    for (const requeue of this.#requeues.all()) {
      const slot = requeue.currentSlot();
      const claim = claimOn(slot);
      if (keyspace.crossGroup.ledger.conflict(claim) ?? this.#appended.conflict(claim)) continue;
      this.#requeues.delete(requeue);
      requeue.append(slot);
    }
  }

  /**
   * The start of an import, or a new source for a standby. On the main port also a flush, or a script that
   * may use undeclared keys.
   */
  mayUseAnySlot(
    { keyspace }: Replica,
    command: Arriving['command'],
    args: Args,
    slot: number,
  ): boolean {
    if (command.name === FOLLOW_ENTRY) return keyspace.isFollowing;
    if (command.kind === 'local' || isPlain(command)) return false;
    if (command.name === LOAD_STEP) return args.is(1, 'BEGIN');
    if (slot < 0) return this.#reach.exceeds(keyspace, command, args, slot);
    return clientCommands(args).some((step) => this.#host.table.lookup(step)?.emptiesDatabases);
  }

  #isBlocked({ keyspace, clock }: Replica, request: Request, place: Place): boolean {
    const { ledger } = keyspace.crossGroup;
    const { id, isRead, fixed } = request;
    const time = clock.read();
    if (fixed !== undefined)
      return timeOfPart(fixed, { time, until: ledger.locks.get(id)?.until }) === 'busy';
    if (ledger.conflict(request, id, isRead ? undefined : this.#lasts, time) !== undefined)
      return true;
    if (this.#appended.conflict(request) !== undefined) return true;
    if (!request.yields) return false;
    if (this.#requeues.conflict(request) !== undefined) return true;
    if (request.takesLock && this.#slow.defers(request)) return true;
    if (request.slots === 'all' && this.#pieces.length > 0) return true;
    // A popped element may yet go back to its key, which new rules could give to another group.
    if (request.changesRules && withheldSlots(this.#host).length > 0) return true;
    const isDraining = this.draining.length > 0 && touches(request, this.draining);
    // A command on one slot takes no lock, so it need not sit out a whole line of transactions.
    const goesFirst = (other: Waiter): boolean =>
      !other.isStuck &&
      (isAhead(other.place, place) || isOnOneSlot(other)) &&
      !this.#passes(request, other);
    return isDraining || this.#waiting.conflict(request, undefined, goesFirst) !== undefined;
  }

  /** Whether a much more distant coordinator's lock is in a part's way, or in that of a waiter before it. */
  #awaitsSlowLock(request: Request, place: Place): boolean {
    const holdsUp = ({ slots, isShared }: Claim): boolean =>
      this.#slow.holdsUp({ slots, isShared, roundTrip: request.roundTrip });
    if (!request.isPart || !holdsUp(EVERYTHING)) return false;
    if (holdsUp(request)) return true;
    const passesOn = (other: Waiter): boolean => isAhead(other.place, place) && holdsUp(other);
    return request.yields && this.#waiting.conflict(request, undefined, passesOn) !== undefined;
  }

  /** Distant coordinators keep their order among themselves, so that none starves. */
  #passes(request: Request, other: Waiter): boolean {
    return other.takesLock && isMuchNearer(request, other) && this.#slow.defers(other);
  }

  #isStuck({ keyspace, clock }: Replica, request: Request): boolean {
    const isOld = (lock: Lock): boolean =>
      clock.ageOf(lock.time) > lock.timeout && this.#lasts(lock);
    return keyspace.crossGroup.ledger.conflict(request, request.id, isOld) !== undefined;
  }

  #look(replica: Replica): void {
    this.#lookedAt = replica.applied;
    for (const lock of this.#appended.all())
      if (lock.index <= replica.applied) this.#appended.delete(lock);
    this.#appendPieces(replica);
    this.#appendRequeues(replica);
    this.#lookAtSlowLocks(replica);
    const { size } = this.#waiting;
    this.#host.waiting.wake('lock');
    // A transaction may have waited only for commands behind it.
    if (this.#waiting.size < size) this.#host.waiting.wake('lock');
  }

  #lookAtSlowLocks({ keyspace, applied }: Replica): void {
    this.#slow.look(
      ({ id, index }) => {
        const lock = keyspace.crossGroup.ledger.locks.get(id);
        return index <= applied && (lock === undefined || !this.#lasts(lock));
      },
      (lock) => {
        const found = new Set<Waiter>();
        this.#waiting.conflict(lock, undefined, (one) => {
          if (one.isPart && isMuchNearer(one, lock)) found.add(one);
          return false;
        });
        return [...found];
      },
    );
  }
}

/** The slots to which popped elements may have to go back, by the present slot map. */
export function withheldSlots({ node, proxyLinks }: Parts): number[] {
  const slots = node.replica?.keyspace.slots ?? null;
  if (slots === null) return [];
  return proxyLinks.withheldPops
    .flatMap(({ command, sent, db }) =>
      sent === null ? [] : keysOfCommand(command, decodeCommand(sent), db),
    )
    .map(({ db, key }) => slots.slotOf(db, key));
}

/** Milliseconds for which a command waits for a lock. */
export function lockWaitTime(settings: GroupsHost['settings']): number {
  return WAIT_SHARE * settings.raftProxyResponseTimeout;
}

function requestOfPart({ keyspace }: Replica, part: PartRequest, isRead: boolean): Request {
  const { call, id, writers = [], timing, isChained, mayWait, roundTrip = 0 } = part.head;
  const yields =
    (call === 'prepare' || writers.length > 0) && !keyspace.crossGroup.ledger.locks.has(id);
  const { slots, isShared } = claimOf(part.head, slotsOfPart(keyspace, part));
  const request = {
    slots,
    isShared,
    id,
    yields,
    takesLock: yields && call === 'prepare',
    isPart: true,
    isRead,
    holdsLocks: !isRead && !isChained,
    changesRules: slots === 'all' && part.steps.some(({ command }) => isOfRuleChange(command)),
    mayWait,
    roundTrip,
  };
  // A wait for the clock cannot be part of a deadlock.
  return timing?.isFixed === true
    ? { ...request, slots: [], fixed: timing, mayWait: true }
    : request;
}

function claimOn(slot: number): Claim {
  return { slots: slot < 0 ? [] : [slot], isShared: false };
}

function isAhead(one: Place, other: Place): boolean {
  if (one.isPreferred !== other.isPreferred) return one.isPreferred;
  return one.since === other.since ? one.order < other.order : one.since < other.since;
}

function isOnOneSlot({ yields, slots }: Waiter): boolean {
  return !yields && slots !== 'all' && slots.length === 1;
}

function isOfProtocol({ name }: DataCommand | LocalCommand): boolean {
  return isPart(name) || name === OUTCOME || name === awaitChange.name;
}
