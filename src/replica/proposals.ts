import type { LogIndex, Term } from '../base/ids.ts';
import { Queue } from '../base/queue.ts';
import type { DataCommand, LocalCommand } from '../commands/command.ts';
import { ErrorReply, type Reply } from '../resp/reply.ts';
import type { EntryHeader } from './entry-header.ts';

/** A client's entry that was appended here, and whose outcome the client awaits. */
export interface Proposal {
  index: LogIndex;
  /** The entry's term. With the index, it tells the entry from one that has replaced it. */
  term: Term;
  /** The size of its entry. */
  bytes: number;
  readonly command: DataCommand | LocalCommand;
  /** The arguments as parsed by `command.parse`. */
  readonly request: unknown;
  readonly db: number;
  /** The entry's header, or null if that would hold only the database. */
  readonly header: EntryHeader | null;
  /** The buffer with its record, for resending. Null if this node is not the origin; empty once it blocks. */
  record: Buffer | null;
  recordStart: number;
  /** The client no longer waits for the outcome. */
  readonly isGone: boolean;
  /** The command may block. */
  readonly isPatient: boolean;
  /** The command has blocked. */
  hasWaited: boolean;
  /** Called before the entry is applied: earlier reads of the same connection must run now. */
  beforeApply(): void;
  applied(reply: Reply): void;
  /** The entry has had all its effects: later reads of the same connection may run. */
  afterApply(): void;
  /** This node no longer leads, or the entry was replaced: the outcome is unknown here. */
  outcomeUnknown(): void;
}

/** The blocked command may still take an element: the entry that feeds it may be on its way. */
const LEADER_LOST = new ErrorReply('TIMEOUT the leader changed while the command was blocked');

const NO_RECORD: Buffer = Buffer.alloc(0);

/** Proposals in the order of their entries. */
export class Proposals {
  #items = new Queue<Proposal>();
  #bytes = 0;
  /** Blocked commands by the index of their entry, in that order. */
  readonly #parked: Map<LogIndex, Proposal> = new Map();
  /** The blocked commands whose clients have gone. */
  readonly #gone: Set<LogIndex> = new Set();
  readonly #inDoubt: (proposals: readonly Proposal[]) => void;

  constructor(inDoubt: (proposals: readonly Proposal[]) => void) {
    this.#inDoubt = inDoubt;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get count(): number {
    return this.#items.length;
  }

  get parkedCount(): number {
    return this.#parked.size;
  }

  add(proposal: Proposal, at: { index: LogIndex; term: Term }, bytes: number): void {
    proposal.index = at.index;
    proposal.term = at.term;
    proposal.bytes = bytes;
    this.#bytes += bytes;
    this.#items.push(proposal);
  }

  /**
   * Removes and returns the proposal of the entry `index` of `term`, which is applied next. Returns undefined
   * if the entry was not proposed here: another leader may have replaced ours with its own.
   */
  take(index: LogIndex, term: Term): Proposal | undefined {
    // A deposed leader may have any number of proposals that were never committed.
    for (;;) {
      const proposal = this.#items.first;
      if (proposal === undefined) return undefined;
      if (proposal.index === index && proposal.term === term) {
        this.#shift(proposal);
        return proposal;
      }
      if (proposal.index > index && proposal.term >= term) return undefined;
      // Terms never fall along a log, so an entry of an older term can no longer follow.
      this.#shift(proposal);
      proposal.outcomeUnknown();
    }
  }

  #shift(proposal: Proposal): void {
    this.#items.shift();
    this.#bytes -= proposal.bytes;
  }

  /** This node leads again: gives up proposals whose entries other leaders have truncated. */
  settle(termAt: (index: LogIndex) => Term | undefined): void {
    const lost: Proposal[] = [];
    for (const item of this.#takeAll()) {
      if (termAt(item.index) === item.term) this.add(item, item, item.bytes);
      else lost.push(item);
    }
    for (const item of lost) item.outcomeUnknown();
  }

  #takeAll(): Proposal[] {
    const items = this.#items.toArray();
    this.#items = new Queue();
    this.#bytes = 0;
    return items;
  }

  /** Whether the entry `id`, for which a client of this node waits, is yet to be applied. */
  isOnItsWay(id: LogIndex): boolean {
    const next = this.#items.first;
    return next !== undefined && next.index <= id;
  }

  /** Keeps a proposal whose command has blocked, until {@link finish} brings its reply. */
  park(proposal: Proposal): void {
    this.#parked.set(proposal.index, proposal);
    this.noteIfGone(proposal.index);
    proposal.hasWaited = true;
    // It may wait for days, and must not keep a whole chunk of the log alive.
    if (proposal.record !== null) proposal.record = NO_RECORD;
  }

  /** The proposal of a blocked command, if its client is on this node. */
  parked(id: LogIndex): Proposal | undefined {
    return this.#parked.get(id);
  }

  /** Passes the reply to a blocked command on; does nothing if its client is not on this node. */
  finish(id: LogIndex, reply: Reply): void {
    const proposal = this.#parked.get(id);
    if (proposal === undefined) return;
    this.#parked.delete(id);
    proposal.applied(reply);
  }

  /** Must be called when a blocked client goes: {@link gone} does not search the thousands that may wait. */
  noteIfGone(id: LogIndex): void {
    if (this.#parked.get(id)?.isGone === true) this.#gone.add(id);
  }

  /** Entries of commands that are blocked, or may yet block, although their clients are gone. */
  gone(): LogIndex[] {
    const ids: LogIndex[] = [];
    for (const item of this.#items.toArray())
      if (item.isPatient && item.isGone) ids.push(item.index);
    for (const id of this.#gone) {
      if (this.#parked.has(id)) ids.push(id);
      else this.#gone.delete(id);
    }
    return ids;
  }

  /** Entries of blocked commands whose clients still wait. */
  waiting(): LogIndex[] {
    const ids: LogIndex[] = [];
    for (const [id, proposal] of this.#parked) if (!proposal.isGone) ids.push(id);
    return ids;
  }

  /** Whether no client waits for the outcome of an entry. */
  get isEmpty(): boolean {
    return this.count === 0 && this.#parked.size === 0;
  }

  /** Gives up the proposals that have this node as their origin: `inDoubt` follows them from now on. */
  release(): void {
    if (this.isEmpty) return;
    const own: Proposal[] = [];
    for (const [id, proposal] of this.#parked) {
      if (proposal.record === null) continue;
      this.#parked.delete(id);
      own.push(proposal);
    }
    for (const item of this.#takeAll()) {
      if (item.record === null) this.add(item, item, item.bytes);
      else own.push(item);
    }
    if (own.length > 0) this.#inDoubt(own);
  }

  /** Tells all waiting clients that the outcome is unknown, since no leader has settled it in time. */
  abandon(): void {
    this.release();
    for (const item of this.#takeAll()) item.outcomeUnknown();
    const parked = [...this.#parked.values()];
    this.#parked.clear();
    for (const proposal of parked) {
      if (proposal.header === null) proposal.applied(LEADER_LOST);
      else proposal.outcomeUnknown();
    }
  }
}
