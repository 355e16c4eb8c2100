import { NO_NODE, type NodeId } from '../../base/ids.ts';
import { messageOf } from '../../base/message-of.ts';
import { isVoter } from '../../raft/configuration.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import type { Peers } from '../links/peers.ts';
import type { LogStore } from '../log-store.ts';
import type { ReplicaEvents, ReplicaSettings } from '../replica-setup.ts';
import { logLimit } from './log-bound.ts';
import { Relief, type ReliefSetup } from './relief.ts';
import { AMPLE, type DiskState, type SpaceReport, SpaceReports } from './reports.ts';
import {
  isShort,
  type PeerStorage,
  SNAPSHOTS_FAIL,
  storageVerdict,
  type Verdict,
} from './verdict.ts';

/** Milliseconds between attempts to write what waits for space. */
export const SPACE_RETRY_INTERVAL = 100;
/** Writes to a nearly full disk fail and succeed in turn, so it counts as full for this many more ms. */
const SPACE_CONFIRM_INTERVAL = 300;
/** A leader whose disk is stuck tries to hand over once in this many election timeouts. */
const HANDOVER_ELECTIONS = 5;
/** A disk counts as hanging once a sync has taken this many election timeouts. */
const HANGING_ELECTIONS = 3;
/** Milliseconds between log lines about a shortage: a node at the edge of its reserve crosses it often. */
const LOG_INTERVAL = 5000;
/** Milliseconds between the entries of a leader whose writers wait. Only a write shows that a disk hangs. */
const PROBE_INTERVAL = 1000;

interface LogSpaceSetup extends ReliefSetup {
  readonly store: Pick<LogStore, 'log'>;
  readonly peers: Pick<Peers, 'all'>;
  readonly settings: ReplicaSettings;
  readonly events: Pick<ReplicaEvents, 'notice' | 'warning'>;
  readonly warning: (text: string) => void;
}

/** Measures a node's storage, keeps the {@link Verdict} on it current, and acts on that verdict. */
export class LogSpace {
  readonly #setup: LogSpaceSetup;
  readonly reports: SpaceReports;
  readonly #relief: Relief;
  own: SpaceReport = AMPLE;
  #peers: readonly PeerStorage[] | null = null;
  #verdict: Verdict;
  /** The disk's state as it was logged. A full disk counts until writes have succeeded for a while. */
  #disk: { readonly state: DiskState; readonly since: number } = { state: 'ok', since: 0 };
  #logged = { shortage: '', at: Number.NEGATIVE_INFINITY };
  /** The callbacks of {@link whenRoom}. They are few: a caller waits for one before it adds another. */
  readonly #waiting: (() => void)[] = [];
  #retryAt = 0;
  #handOverAt = 0;
  #probeAt = 0;

  constructor(setup: LogSpaceSetup) {
    this.#setup = setup;
    this.reports = new SpaceReports(setup.peers);
    this.#relief = new Relief(setup);
    this.#verdict = this.#measure();
  }

  /** The verdict is renewed if the log or the disk has filled since the poll: the next write must know. */
  get verdict(): Verdict {
    if (this.#holdsWrites !== this.#verdict.mustWait || this.status !== this.own.disk)
      this.#verdict = this.#measure();
    return this.#verdict;
  }

  get #holdsWrites(): boolean {
    const { bound, laggards } = this.#setup.snapshots;
    return bound.holdsWrites || laggards.holdsWrites;
  }

  /** The error for all writes, or null. During a leadership transfer they wait for the successor instead. */
  get refusal(): ErrorReply | null {
    if (this.#verdict.refusal === null && this.status === this.own.disk) return null;
    const { raft } = this.#setup;
    return raft.role === 'leader' && raft.transferTarget === NO_NODE ? this.verdict.refusal : null;
  }

  get growthRefusal(): ErrorReply | null {
    const { growthRefusal } = this.#verdict;
    return growthRefusal !== null && this.#setup.raft.acceptsProposals ? growthRefusal : null;
  }

  /** Whether the state of a disk keeps some or all writes out of the log. */
  get refusesSome(): boolean {
    return this.refusal !== null || this.growthRefusal !== null || this.#verdict.leastGain !== 0;
  }

  /** The bounds for a single entry. Unlike the rest of the verdict, no write changes them before the poll. */
  get entryBounds(): Pick<Verdict, 'largestEntry' | 'leastGain'> {
    return this.#verdict;
  }

  get status(): DiskState {
    if (this.isFull) return 'full';
    return this.#disk.state === 'hangs' ? 'hangs' : 'ok';
  }

  get isFull(): boolean {
    return this.#setup.store.log.full !== null;
  }

  /** Whether the disk is full or hangs, so that nothing becomes durable. */
  get isStuck(): boolean {
    return this.status !== 'ok';
  }

  /** The disk has hung for so long that clients should no longer wait for it. */
  get hasTimedOut(): boolean {
    const { raft, settings } = this.#setup;
    const { state, since } = this.#disk;
    return state === 'hangs' && raft.now - since > settings.raftElectionHold && this.#hangs;
  }

  get #hangs(): boolean {
    const { store, settings } = this.#setup;
    return store.log.syncingFor / 1000 > HANGING_ELECTIONS * settings.raftElectionTimeout;
  }

  /** When {@link poll} must be called next, at the latest. */
  get deadline(): number {
    return this.isFull ? this.#retryAt : Number.POSITIVE_INFINITY;
  }

  /** Whether the leader goes on without this member, because it is slow or lacks storage. */
  isLeftBehind(id: NodeId): boolean {
    const { raft, snapshots } = this.#setup;
    if (raft.role !== 'leader') return this.reports.of(raft.leader).excused.includes(id);
    return this.#verdict.excused.includes(id) || snapshots.laggards.slow.includes(id);
  }

  /** Calls back once writes need not wait. This is for writers other than clients, such as slot moves. */
  whenRoom(callback: () => void): void {
    if (this.verdict.mustWait || this.#waiting.length > 0) this.#waiting.push(callback);
    else callback();
  }

  /** Whether the leader should append an entry now, to probe its disk or for the sake of {@link Relief}. */
  takeEntryRequest(now: number): boolean {
    if (now < this.#probeAt) return false;
    this.#probeAt = now + PROBE_INTERVAL;
    return true;
  }

  poll(now: number): void {
    const { raft, snapshots, settings } = this.#setup;
    const { reserve, bound, laggards } = snapshots;
    reserve.poll(now);
    this.#pollDisk(now);
    bound.poll();
    laggards.poll((id) => this.reports.of(id).disk === 'ok' && !isShort(this.reports.of(id).state));
    this.#verdict = this.#measure();
    const { excused, mustWait } = this.#verdict;
    const { state, limit } = this.own;
    const isExcused = isShort(state) && raft.role !== 'leader' && this.isLeftBehind(raft.self);
    bound.excused = isExcused ? [raft.self] : excused;
    const isLimited = limit < logLimit(settings) && bound.limit < Number.POSITIVE_INFINITY;
    const leftBehind = [...excused, ...laggards.slow];
    const mustReport = state !== 'ample' || isLimited || leftBehind.length > 0;
    this.reports.exchange(mustReport ? { ...this.own, excused: leftBehind } : null, now);
    if (this.#relief.poll(this.#peers ?? [])) this.#probeAt = now;
    else if (!mustWait) this.#probeAt = now + PROBE_INTERVAL;
    this.#logShortage(now);
    this.#handOver(now);
    if (!mustWait) for (const callback of this.#waiting.splice(0)) callback();
  }

  #measure(): Verdict {
    const { raft, snapshots, settings } = this.#setup;
    const { reserve, bound, checkpoints } = snapshots;
    const { largestEntry, budget } = reserve;
    const { level, limit, leastGain } = budget;
    let state = this.isStuck ? 'tight' : level;
    if (checkpoints.isStalled && settings.stopWritesOnBgsaveError) state = 'failing';
    // Deletions must pass even if snapshots fail: they may be what lets the next one fit.
    if (level === 'low') state = level;
    const capacity = state === 'low' ? reserve.capacity : 0;
    this.own = { state, disk: this.status, limit, largestEntry, leastGain, capacity, excused: [] };
    this.#peers = raft.role === 'leader' ? this.#measurePeers() : null;
    return storageVerdict({
      own: this.own,
      isVoter: isVoter(raft.configuration, raft.self),
      peers: this.#peers,
      logLimit: bound.limit,
      isLogFull: this.#holdsWrites,
      hasDiskTimedOut: this.hasTimedOut,
    });
  }

  #measurePeers(): PeerStorage[] {
    const { raft, settings, snapshots } = this.#setup;
    const { slow } = snapshots.laggards;
    return [...raft.progress()].map(({ id, match, connected, lastContact }) => ({
      id,
      match,
      isVoter: isVoter(raft.configuration, id),
      isWitness: raft.isWitness(id),
      isAvailable:
        connected && !slow.includes(id) && raft.now - lastContact <= settings.raftElectionTimeout,
      report: this.reports.of(id),
    }));
  }

  #pollDisk(now: number): void {
    const { store, events, warning } = this.#setup;
    const { path, full, waitingBytes } = store.log;
    const before = this.#disk.state;
    if (full !== null && now >= this.#retryAt) {
      this.#retryAt = now + SPACE_RETRY_INTERVAL;
      if (before !== 'ok') store.log.retry();
    }
    const mayBeFull = before === 'full' && now <= this.#retryAt + SPACE_CONFIRM_INTERVAL;
    const answering = full !== null || mayBeFull ? 'full' : 'ok';
    const state = this.#hangs ? 'hangs' : answering;
    if (state === before) return;
    this.#disk = { state, since: now };
    if (before === 'hangs') events.notice(`The disk of the Raft log ${path} answers again`);
    else if (state === 'ok') events.notice(`The Raft log ${path} is writable again`);
    if (state === 'ok') return;
    warning(
      state === 'hangs'
        ? `The disk of the Raft log ${path} does not answer: this node cannot store entries. Check the volume`
        : `The Raft log ${path} cannot be written, ${waitingBytes} bytes pending: ` +
            `${messageOf(full?.cause)}. Free disk space to resume`,
    );
  }

  #handOver(now: number): void {
    const { raft, settings, events } = this.#setup;
    if (raft.role !== 'leader' || raft.transferTarget !== NO_NODE || now < this.#handOverAt) return;
    const target = this.isStuck ? raft.bestSuccessor : this.#verdict.successor;
    if (target === NO_NODE) return;
    let why = this.own.state === 'low' ? 'disk space is low' : 'snapshots fail';
    if (this.#disk.state === 'hangs') why = 'the disk of the Raft log does not answer';
    else if (this.isFull) {
      // A successor whose disk is full too lacks the latest entries, and writes would wait for it in vain.
      const stored = Math.min(
        raft.commit,
        this.#peers?.find(({ id }) => id === target)?.match ?? 0,
      );
      if (stored < raft.last || now - this.#disk.since <= settings.raftElectionTimeout) return;
      why = 'the disk of the Raft log is full';
    }
    this.#handOverAt = now + HANDOVER_ELECTIONS * settings.raftElectionTimeout;
    events.notice(`Transferring leadership to node ${target}: ${why}`);
    raft.transfer(target);
  }

  #logShortage(now: number): void {
    const { events } = this.#setup;
    const warning = this.#shortageWarning();
    const shortage = isShort(this.own.state) ? this.own.state : warning;
    if (shortage === this.#logged.shortage || now < this.#logged.at + LOG_INTERVAL) return;
    this.#logged = { shortage, at: now };
    if (warning === '') events.notice('Storage has room again');
    else events.warning(warning);
  }

  #shortageWarning(): string {
    const { available, budget } = this.#setup.snapshots.reserve;
    if (this.own.state === 'low') {
      return (
        `Disk space is low: ${available} bytes are available, too few for the next snapshot and a ` +
        `reserve of ${budget.reserve}. This node takes no more data. Delete keys, or free space on the volume`
      );
    }
    if (this.own.state === 'failing') {
      return (
        'The Raft log is full and snapshots fail: this node takes no more writes. Remove the cause, ' +
        'or set stop-writes-on-bgsave-error to no'
      );
    }
    const state = this.#verdict.refusal === SNAPSHOTS_FAIL ? 'failing' : 'low';
    if (state === 'low' && this.#verdict.growthRefusal === null) return '';
    const ids = this.#peers
      ?.flatMap(({ id, report }) => (report.state === state ? id : []))
      .join(', ');
    return state === 'low'
      ? `Commands that add data are refused: disk space is low on node ${ids}. Delete keys, or free space there`
      : `Writes are refused: snapshots fail on node ${ids}. See the log there`;
  }
}
