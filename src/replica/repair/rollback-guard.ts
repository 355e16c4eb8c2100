import { recordKind } from '../../../raftlog/index.ts';
import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import {
  asLogIndex,
  asTerm,
  type LogIndex,
  NO_INDEX,
  NO_NODE,
  type NodeId,
} from '../../base/ids.ts';
import { findMember, voterIds } from '../../raft/configuration.ts';
import { UNKNOWN_INDEX } from '../../raft/floor.ts';
import type { Message } from '../../raft/message.ts';
import type { Raft } from '../../raft/raft.ts';
import type { Position } from '../../raft/setup.ts';
import { termInRuns } from '../../raft/term-index.ts';
import type { World } from '../../world/world.ts';
import { ENTRY_COMMAND } from '../entry.ts';
import type { PeerLink } from '../links/peer-link.ts';
import type { Peers } from '../links/peers.ts';
import type { LogStore } from '../log-store.ts';
import {
  agreesAt,
  type ChainedLog,
  contradicts,
  endOf,
  extended,
  type History,
  isForked,
  merged,
  NO_HISTORY,
  termStartOf,
} from './history.ts';
import { HistoryFile, WRITE_INTERVAL } from './history-file.ts';
import { type HistoryReport, readReport, reportFrame } from './history-report.ts';
import type { Findings, RepairEvents, StorageRepair } from './storage-repair.ts';

/** Milliseconds between a leader's reports while only its commit index changes. */
const REPORT_INTERVAL = 1000;
/** Election timeouts without a leader after which a node says that it lacks committed entries. */
const WARNING_ELECTIONS = 10;
/** A copy that has appended more entries by itself is left to an operator. */
const MAX_DISCARDED_ENTRIES = 1000;
/** No log reaches this, so a node that requires it neither leads nor votes. */
const UNREACHABLE: Position = { index: UNKNOWN_INDEX, term: asTerm(Number.MAX_SAFE_INTEGER) };

interface RollbackSetup {
  readonly world: World;
  readonly raft: Raft;
  readonly store: LogStore;
  readonly peers: Peers;
  readonly storage: StorageRepair;
  readonly roster: { isGone(id: NodeId): boolean };
  readonly space: { readonly isStuck: boolean };
  readonly levels: { readonly required: number };
  readonly settings: { readonly raftLogFsync: boolean };
  readonly events: RepairEvents;
  /** Null: nothing is kept on disk. */
  readonly findings: Findings | null;
  /** Requests a turn. */
  readonly touch: () => void;
}

interface SentReport {
  readonly report: HistoryReport;
  readonly connects: number;
  readonly at: number;
}

/** Finds volumes that were rolled back, by comparing what members know to be committed (SPEC, D7 to D9). */
export class RollbackGuard {
  readonly #setup: RollbackSetup;
  readonly #file: HistoryFile | null;
  #history: History;
  readonly #heard: Map<NodeId, HistoryReport> = new Map();
  readonly #sent: WeakMap<PeerLink, SentReport> = new WeakMap();
  /** Members that have committed other entries than this node. All that they send is ignored. */
  readonly forked: Set<NodeId> = new Set();
  /** Members that have led without committed entries. They may follow, but not lead this node. */
  readonly #unfit: Set<NodeId> = new Set();
  #storeAt = 0;
  #warnAt: number | null = null;

  constructor(setup: RollbackSetup) {
    const { world, store, events, findings } = setup;
    this.#setup = setup;
    this.#file =
      findings && new HistoryFile(world.files, store.log, (text) => events.warning(text));
    this.#history = this.#file?.read() ?? NO_HISTORY;
    this.#update();
  }

  get history(): History {
    return this.#history;
  }

  /** Continues "Node host:port"; null: all is well. */
  get alarm(): string | null {
    if (this.forked.size === 0) return null;
    return (
      `has committed different entries than node ${[...this.forked].join(' and ')}: a volume was rolled back, and ` +
      'acknowledged writes are missing on one side. Save the side without a leader with balsa-admin ' +
      'recover, then replace its nodes'
    );
  }

  /** Periodic work. May stop the node. */
  turn(now: number): void {
    const { peers, raft } = this.#setup;
    for (const id of this.#heard.keys())
      if (this.#hasLeft(id))
        for (const all of [this.#heard, this.forked, this.#unfit]) all.delete(id);
    this.#update();
    for (const link of peers.all()) if (this.#hasNewsFor(link, now)) this.tell(link);
    this.#save(now);
    if (raft.leader !== NO_NODE || raft.last >= this.#history.index) this.#warnAt = null;
    else this.#warnIfStalled(now);
    if (this.forked.size > 0 && this.#isOnlyVoter) this.#rejoinIfUnused();
  }

  /** Called before replies are sent. The first commit after a quiet moment is stored at once. */
  storeCommit(now: number): void {
    if (now < this.#storeAt || this.#setup.raft.commit <= this.#history.index) return;
    this.#storeAt = now + WRITE_INTERVAL;
    this.#update();
    this.#save(now);
  }

  stop(): void {
    this.#update();
    this.#save(Number.POSITIVE_INFINITY);
    this.#file?.close();
  }

  /** A node without peers has nobody to compare with, and writes no file. */
  #save(now: number): void {
    const { storage, peers, space } = this.#setup;
    if (space.isStuck) return;
    if (this.#isShared && !storage.isMakingWay && peers.all().next().done !== true)
      this.#file?.save(this.#history, now);
  }

  /** Must come first on a new link. */
  tell(link: PeerLink): void {
    const { raft, settings } = this.#setup;
    if (!this.#isShared || link.level < FOURTH_LEVEL) return;
    const match = [...raft.progress()].find(({ id }) => id === link.id)?.match ?? NO_INDEX;
    const report = {
      term: raft.term,
      isLeader: raft.role === 'leader',
      mayForget: !settings.raftLogFsync,
      acknowledged: this.#positionOf(match),
      history: this.#history,
    };
    this.#sent.set(link, { report, connects: link.connects, at: raft.now });
    link.send([reportFrame(report)]);
    link.flush();
  }

  /** False: the frame is malformed. */
  heard(from: NodeId, header: Buffer): boolean {
    const { raft, settings, storage, touch } = this.#setup;
    const report = readReport(header);
    if (report === null) return false;
    this.#heard.set(from, report);
    this.#update();
    touch();
    if (this.forked.has(from)) return true;
    const isFit = report.isLeader
      ? endOf(report.history)?.term === report.term
      : report.history.index >= this.#history.index;
    if (isFit) this.#unfit.delete(from);
    const { index, term } = report.acknowledged;
    const isLost = index >= raft.firstIndex && raft.termAt(index) !== term;
    if (isLost && term > 0 && report.term >= raft.term && settings.raftLogFsync)
      storage.rolledBack({ index, term });
    return true;
  }

  /** The leader has found by an answer that this node lacks entries up to `match`, at any feature level. */
  forgotten(match: LogIndex): void {
    const { raft, storage } = this.#setup;
    if (raft.last < match)
      storage.rolledBack({ index: match, term: this.#positionOf(match).term || raft.term });
  }

  /** Whether the core may see a message. After a restart it does not know which entries are committed. */
  admits(message: Message): boolean {
    const history = this.#history;
    const { kind, from, term } = message;
    if (kind === 'append' && message.first <= history.index && term >= history.knownInTerm) {
      const index = asLogIndex(Math.min(message.last, history.index));
      const committed = termStartOf(history, index)?.term;
      if (committed !== undefined && committed !== termInRuns(message.entries?.runs ?? [], index))
        this.#unfit.add(from);
    }
    if (this.#unfit.size === 0 || !this.#unfit.has(from)) return true;
    return (
      kind !== 'append' &&
      kind !== 'heartbeat' &&
      kind !== 'commit-notice' &&
      kind !== 'vote-request'
    );
  }

  /** A snapshot has a link of its own, and must not overtake its sender's report. */
  admitsSnapshot(from: NodeId, term: number): boolean {
    if (this.forked.has(from)) return false;
    return (
      !this.#isShared || this.#history.index === 0 || (this.#heard.get(from)?.term ?? 0) >= term
    );
  }

  /** A node that has joined only on the other side cannot be removed here, so it is enough to stop it. */
  #hasLeft(id: NodeId): boolean {
    const { raft, roster, peers } = this.#setup;
    if (roster.isGone(id)) return true;
    if (
      !this.forked.has(id) ||
      this.#isOnlyVoter ||
      findMember(raft.configuration, id) !== undefined
    )
      return false;
    return peers.link(id)?.state === 'connect_error';
  }

  get #isShared(): boolean {
    return this.#setup.levels.required >= FOURTH_LEVEL || this.#heard.size > 0;
  }

  get #isOnlyVoter(): boolean {
    const { configuration, self } = this.#setup.raft;
    const voters = voterIds(configuration);
    return voters.length === 1 && voters[0] === self;
  }

  /** Term 0: it is not known. */
  #positionOf(index: LogIndex): Position {
    const term = this.#setup.raft.termAt(index) ?? termStartOf(this.#history, index)?.term ?? 0;
    return { index, term: asTerm(term) };
  }

  #logUpTo(last: number): ChainedLog {
    const { raft, store } = this.#setup;
    return {
      base: Math.max(raft.firstIndex - 1, store.log.base.index),
      last,
      termAt: (index) => raft.termAt(asLogIndex(index)),
      chainAt: (index) => store.chainAt(index) >>> 0,
    };
  }

  /** Adds what this node has committed and what others have told, and tells the core. */
  #update(): void {
    const { raft, settings } = this.#setup;
    // A power failure may take committed entries from a group that does not wait for its disks.
    if (!settings.raftLogFsync || [...this.#heard.values()].some(({ mayForget }) => mayForget)) {
      if (this.forked.size === 0) this.#forget();
    } else {
      // Until then the store may have other entries than the core.
      if (!raft.hasSteps)
        this.#history = extended(this.#history, this.#logUpTo(raft.commit), raft.term);
      for (const [id, { history }] of this.#heard) this.#compare(id, history);
    }
    raft.knownCommit =
      this.forked.size > 0 && this.#isOnlyVoter ? UNREACHABLE : endOf(this.#history);
  }

  #forget(): void {
    this.#history = NO_HISTORY;
    this.#unfit.clear();
    this.#file?.remove();
  }

  #compare(id: NodeId, theirs: History): void {
    const { raft, events } = this.#setup;
    const isContradicted = !raft.hasSteps && contradicts(theirs, this.#logUpTo(raft.last));
    // The only voter commits whatever it appends. Other nodes may still lose such entries to a proper leader.
    if (!isForked(this.#history, theirs) && !(isContradicted && this.#isOnlyVoter)) {
      this.forked.delete(id);
      const isNews =
        theirs.index > this.#history.index ||
        (theirs.terms[0]?.first ?? Infinity) < (this.#history.terms[0]?.first ?? 0);
      if (isNews && !isContradicted) this.#history = merged(this.#history, theirs);
    } else if (!this.forked.has(id)) {
      this.forked.add(id);
      events.warning(`This node ${this.alarm}`);
    }
  }

  #hasNewsFor(link: PeerLink, now: number): boolean {
    const { raft, settings } = this.#setup;
    const sent = this.#sent.get(link);
    if (!link.connected || sent?.connects !== link.connects) return link.connected;
    const { term, mayForget, history } = sent.report;
    if (term !== raft.term || mayForget === settings.raftLogFsync) return true;
    if (history.terms !== this.#history.terms) return true;
    if (history.index === this.#history.index) return false;
    return raft.role === 'leader' ? now >= sent.at + REPORT_INTERVAL : !raft.trustsLeader;
  }

  #warnIfStalled(now: number): void {
    const { raft, events } = this.#setup;
    this.#warnAt ??= now + WARNING_ELECTIONS * raft.electionTimeout;
    if (now < this.#warnAt) return;
    this.#warnAt = Number.POSITIVE_INFINITY;
    events.warning(
      `No leader: entry ${this.#history.index} is committed, but this node's log ends at entry ${raft.last}. ` +
        'Start all members. If no copy is left, restore a backup, or accept the loss with balsa-admin recover',
    );
  }

  /**
   * A copy from before the group grew has elected itself. Unless it has taken a command, nothing is lost
   * with it.
   */
  #rejoinIfUnused(): void {
    const { raft, store, storage } = this.#setup;
    const theirs = [...this.forked]
      .map((id) => this.#heard.get(id))
      .find((one) => one?.isLeader)?.history;
    const floor = endOf(theirs ?? NO_HISTORY);
    if (theirs === undefined || floor === null || raft.hasSteps) return;
    const log = this.#logUpTo(raft.last);
    let common = log.last;
    while (agreesAt(theirs, log, common) !== true)
      if (--common < Math.max(log.base, log.last - MAX_DISCARDED_ENTRIES)) return;
    let hasCommand = false;
    const isRead =
      common < log.last &&
      store.visit(common + 1, log.last, (_index, buffer, start) => {
        hasCommand ||= recordKind(buffer, start) === ENTRY_COMMAND;
      });
    if (!isRead || hasCommand) return;
    this.#file?.remove();
    storage.startOver(floor);
  }
}
