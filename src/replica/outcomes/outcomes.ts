import { type LogIndex, NO_INDEX, type NodeId, type UnixMs } from '../../base/ids.ts';
import { LIMITS } from '../../base/limits.ts';
import { Queue } from '../../base/queue.ts';
import { ReplyWriter, replyBytes } from '../../resp/encoder.ts';
import { EncodedReply, type Reply } from '../../resp/reply.ts';
import type { EntryHeader, Origin } from '../entry-header.ts';
import type { SavedOutcome, SavedOutcomes } from './saved.ts';

const OUTCOME_OVERHEAD = 64;
/** Gateways and nodes of other groups draw their origins from here on. Members have lower ids. */
export const FIRST_FOREIGN_NODE: number = 2 ** 31;
export const MAX_FOREIGN_ORIGINS = 4096;
/** Entries after which such an origin is taken for dead, if it had none of them. */
const IDLE_ENTRIES = 50_000_000;

/** Hears what becomes of the commands of this process's clients, by their sequence numbers. */
export interface OutcomeListener {
  /** The entry is about to be applied, at this time of the log. */
  applying(sequence: number, time: UnixMs): void;
  /** The command has blocked. */
  parked(sequence: number): void;
  /** `reply` undefined: the command ran, but its reply is lost. A later interruption voids it. */
  ended(sequence: number, reply: Reply | undefined): void;
  /**
   * A snapshot skips entries. {@link parked} and {@link ended} follow for those that it knows of: all,
   * if `isComplete`.
   */
  skipped(isComplete: boolean): void;
}

interface Outcome {
  /** The entry that ended the command: for one that blocked, not its own. */
  readonly index: LogIndex;
  readonly sequence: number;
  readonly protocol: 2 | 3;
  readonly reply: Reply | undefined;
  readonly bytes: number;
}

/** The outcomes of one process's commands, in the order of the log. */
class History {
  readonly incarnation: number;
  readonly outcomes: Queue<Outcome> = new Queue();
  droppedUpTo: LogIndex = NO_INDEX;
  /** About its latest entry; 0: that is in the snapshot. */
  usedAt: LogIndex = NO_INDEX;
  /** How many foreign histories had been created by then. */
  createdBefore = 0;
  #bytes = 0;

  constructor(incarnation: number) {
    this.incarnation = incarnation;
  }

  add(index: LogIndex, sequence: number, protocol: 2 | 3, given: Reply | undefined): void {
    const size = given === undefined ? 0 : replyBytes(given);
    // Of a large reply only the fact is kept that its command ran.
    const reply = size > LIMITS.outcomeBytes / 2 ? undefined : given;
    const bytes = OUTCOME_OVERHEAD + (reply === undefined ? 0 : size);
    this.outcomes.push({ index, sequence, protocol, reply, bytes });
    this.#bytes += bytes;
    while (this.#bytes > LIMITS.outcomeBytes) this.droppedUpTo = this.#shift();
  }

  /** Their node has seen the outcomes up to `index`. */
  forget(index: LogIndex): void {
    const { outcomes } = this;
    while (outcomes.first !== undefined && outcomes.first.index <= index) this.#shift();
  }

  /** Drops the outcomes up to `index`, although their node may not have seen them. */
  drop(index: LogIndex): void {
    const { outcomes } = this;
    while (outcomes.first !== undefined && outcomes.first.index <= index)
      this.droppedUpTo = this.#shift();
  }

  #shift(): LogIndex {
    const outcome = this.outcomes.shift();
    this.#bytes -= outcome?.bytes ?? 0;
    return outcome?.index ?? NO_INDEX;
  }
}

/**
 * Lets a node learn the outcome of its clients' commands without the leader that appended them.
 *
 * It sees most outcomes by applying the log. But a snapshot may take it past its own entries, so every
 * node keeps the replies that their origin has not acknowledged, and saves them in its snapshots. No
 * entry's effect depends on them.
 */
export class Outcomes {
  readonly self: NodeId;
  readonly incarnation: number;
  readonly #listener: OutcomeListener;
  /** By member. Only a node's latest process has clients. */
  readonly #histories: Map<NodeId, History> = new Map();
  #sequence = 0;
  /** Counts the histories that were created for foreign origins. */
  #created = 0;

  constructor(self: NodeId, incarnation: number, listener: OutcomeListener) {
    this.self = self;
    this.incarnation = incarnation;
    this.#listener = listener;
  }

  /** For the next attempt to run a command of this process. */
  nextSequence(): number {
    return ++this.#sequence;
  }

  #isOwn({ node, incarnation }: Origin | SavedOutcomes): boolean {
    return node === this.self && incarnation === this.incarnation;
  }

  /** An entry with an origin is about to be applied, after the one at `applied`. */
  begin(header: EntryHeader, time: UnixMs, applied: LogIndex): void {
    let history = this.#histories.get(header.node);
    if (history?.incarnation === header.incarnation) history.forget(header.acknowledged);
    else {
      history = new History(header.incarnation);
      if (header.node >= FIRST_FOREIGN_NODE) {
        // It may have had a history before, which was dropped.
        history.droppedUpTo = applied;
        this.#created++;
        this.#dropIdle(applied);
      }
      this.#histories.set(header.node, history);
    }
    history.usedAt = applied;
    history.createdBefore = this.#created;
    if (this.#isOwn(header)) this.#listener.applying(header.sequence, time);
  }

  /** Nothing tells when a node of another group has stopped. Its history goes when others need the room. */
  #dropIdle(applied: LogIndex): void {
    const foreign = [...this.#histories].filter(([node]) => node >= FIRST_FOREIGN_NODE);
    foreign.sort(([, a], [, b]) => b.usedAt - a.usedAt);
    for (const [rank, [node, { usedAt }]] of foreign.entries()) {
      const isIdle = usedAt !== NO_INDEX && applied - usedAt > IDLE_ENTRIES;
      if (isIdle || rank >= MAX_FOREIGN_ORIGINS) this.#histories.delete(node);
    }
  }

  /**
   * Whether the history of a foreign origin is missing, or half way to being dropped. An origin that lives
   * then needs an entry, or the outcome of its next write could not be told after a failover.
   */
  isAtRisk(node: NodeId, applied: LogIndex): boolean {
    const history = this.#histories.get(node);
    if (history === undefined) return true;
    const newer = this.#created - history.createdBefore;
    return applied - history.usedAt > IDLE_ENTRIES / 2 || newer > MAX_FOREIGN_ORIGINS / 2;
  }

  /** Drops the replies for foreign origins up to `index`. An origin that lives has seen them long ago. */
  expire(index: LogIndex): void {
    for (const [node, history] of this.#histories)
      if (node >= FIRST_FOREIGN_NODE) history.drop(index);
  }

  /** What a node of another group may not have heard. */
  of(node: NodeId): SavedOutcomes | undefined {
    const history = this.#histories.get(node);
    return history === undefined ? undefined : savedHistory(node, history);
  }

  parked(origin: Origin): void {
    if (this.#isOwn(origin)) this.#listener.parked(origin.sequence);
  }

  /** The entry at `index` has ended a command. */
  ended(origin: Origin, index: LogIndex, reply: Reply): void {
    const history = this.#histories.get(origin.node);
    const isOwn = this.#isOwn(origin);
    if (history?.incarnation === origin.incarnation) {
      // A snapshot from here skips only entries that this process has applied, so it needs none of its own.
      if (isOwn) history.droppedUpTo = index;
      else history.add(index, origin.sequence, origin.protocol, reply);
    }
    if (isOwn) this.#listener.ended(origin.sequence, reply);
  }

  /** Forgets the outcomes of nodes that were removed. */
  retain(members: readonly { readonly id: NodeId }[]): void {
    for (const node of this.#histories.keys()) {
      if (node < FIRST_FOREIGN_NODE && !members.some(({ id }) => id === node))
        this.#histories.delete(node);
    }
  }

  save(): SavedOutcomes[] {
    return [...this.#histories].map(([node, history]) => savedHistory(node, history));
  }

  /** Continues from a snapshot. `blocked`: its waiters. `applied`: how far this node had come before. */
  restore(
    saved: readonly SavedOutcomes[],
    blocked: readonly { readonly origin?: Origin | null }[],
    applied: LogIndex,
  ): void {
    this.#histories.clear();
    const own = saved.find((one) => this.#isOwn(one));
    this.#listener.skipped(own === undefined || own.droppedUpTo <= applied);
    for (const one of saved) {
      const history = new History(one.incarnation);
      history.droppedUpTo = one.droppedUpTo;
      this.#histories.set(one.node, history);
      for (const [index, sequence, bytes] of one.outcomes) {
        const reply = bytes === null ? undefined : new EncodedReply(bytes);
        history.add(index, sequence, 2, reply);
        if (one === own) this.#listener.ended(sequence, reply);
      }
    }
    for (const { origin = null } of blocked) if (origin !== null) this.parked(origin);
  }
}

function savedHistory(
  node: NodeId,
  { incarnation, droppedUpTo, outcomes }: History,
): SavedOutcomes {
  return { node, incarnation, droppedUpTo, outcomes: outcomes.toArray().map(savedOutcome) };
}

const writer = new ReplyWriter();

function savedOutcome({ index, sequence, protocol, reply }: Outcome): SavedOutcome {
  if (reply === undefined) return [index, sequence, null];
  writer.write(reply, protocol);
  const bytes = Buffer.from(writer.view());
  writer.reset();
  return [index, sequence, bytes];
}
