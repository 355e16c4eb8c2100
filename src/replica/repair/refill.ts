import type { EntryRun, Records, Salvage } from '../../../raftlog/index.ts';
import { assert } from '../../base/assert.ts';
import { SECOND_LEVEL } from '../../base/feature-level.ts';
import { asLogIndex, type NodeId } from '../../base/ids.ts';
import { reaches } from '../../raft/floor.ts';
import type { Raft } from '../../raft/raft.ts';
import type { Position } from '../../raft/setup.ts';
import {
  FRAME_FETCH,
  FRAME_FETCHED,
  FRAME_HOLDINGS,
  type Frame,
  numbersFrame,
  readNumbers,
} from '../links/frame.ts';
import type { Peers } from '../links/peers.ts';
import type { LogStore } from '../log-store.ts';
import { receiveEntries } from '../received.ts';
import { type Holdings, holdingsFrame, readHoldings } from './holdings.ts';
import { furthest, holds, type OwnLog, planRefill, runsOf, type Span } from './plan.ts';

/** Milliseconds between two reports of a damaged node, and for which a report counts. */
const REPORT_INTERVAL = 250;
const REPORT_LIFETIME = 3000;
/** Milliseconds until entries that did not come are requested from another copy. */
const FETCH_TIMEOUT = 1000;
const FETCH_BYTES: number = 1024 * 1024;

export interface RefillSetup {
  readonly raft: Raft;
  readonly store: LogStore;
  readonly peers: Peers;
  readonly snapshots: { readonly acceptsEntries: boolean };
  /** Requests a turn. */
  readonly touch: () => void;
}

/** Puts a log together from damaged copies while there is no leader to send it (SPEC, D5). */
export class Refill {
  readonly #setup: RefillSetup;
  readonly #heard: Map<NodeId, Holdings & { readonly at: number }> = new Map();
  #reportAt = 0;
  #fetchAt = 0;
  /** Requests since entries last arrived. */
  #attempts = 0;
  /** What is left of this node's damaged logs. */
  salvage: Salvage | null;
  /** The first entry of the last request. */
  #wanted = 0;

  constructor(setup: RefillSetup, salvage: Salvage | null) {
    this.#setup = setup;
    this.salvage = salvage;
  }

  /** Periodic work. */
  turn(now: number): void {
    const { raft, peers } = this.#setup;
    if (raft.floor === null && this.#heard.size === 0) return;
    for (const [id, { at }] of this.#heard) if (now > at + REPORT_LIFETIME) this.#heard.delete(id);
    if (raft.floor !== null && now >= this.#reportAt) {
      this.#reportAt = now + REPORT_INTERVAL;
      for (const { id } of peers.all()) this.#report(id);
    }
    if (now < this.#fetchAt || raft.trustsLeader || raft.durable < raft.last) return;
    if (this.#isSettled) this.#fetch(now);
  }

  /** False: the frame is malformed. */
  receive(from: NodeId, { type, header, body }: Frame): boolean {
    if (type === FRAME_HOLDINGS) return this.#reported(from, readHoldings(header));
    const [first = 0, last = 0, term = 0, chain = 0] = readNumbers(header);
    if (first < 1 || last < first) return false;
    if (type === FRAME_FETCHED) this.#take(first, { buffer: body, last });
    else {
      const found = this.#read({ first, last, term }, chain);
      if (found === null) return true;
      const { buffer } = found;
      this.#send(from, [numbersFrame(FRAME_FETCHED, [first, found.last], buffer.length), buffer]);
    }
    return true;
  }

  /** Whether the store has the same entries as the core. */
  get #isSettled(): boolean {
    const { raft, snapshots } = this.#setup;
    return !raft.hasSteps && snapshots.acceptsEntries;
  }

  get #own(): OwnLog {
    const { raft } = this.#setup;
    const termAt = (index: number): number | undefined => raft.termAt(asLogIndex(index));
    return { base: raft.firstIndex - 1, last: raft.last, termAt };
  }

  #send(to: NodeId, pieces: Uint8Array[]): void {
    const link = this.#setup.peers.link(to);
    // An older build closes the link on a frame that it does not know.
    if (link === undefined || link.level <= SECOND_LEVEL || link.buffered > FETCH_BYTES) return;
    link.send(pieces);
    link.flush();
  }

  #report(to: NodeId): void {
    const { role, floor, last: index, term } = this.#setup.raft;
    const runs = [...(this.salvage?.runs ?? []), ...runsOf(this.#own)];
    const leads = role === 'leader' ? { index, term } : null;
    this.#send(to, [holdingsFrame({ floor, leads, runs })]);
  }

  #reported(from: NodeId, holdings: Holdings | null): boolean {
    const { raft, touch } = this.#setup;
    if (holdings === null) return false;
    this.#heard.set(from, { ...holdings, at: raft.now });
    if (holdings.leads !== null) raft.limitFloor(holdings.leads);
    if (holdings.floor !== null && raft.floor === null) this.#report(from);
    touch();
    return true;
  }

  #fetch(now: number): void {
    const { raft, store } = this.#setup;
    const copies = [[raft.self, { runs: this.salvage?.runs ?? [] }] as const, ...this.#heard];
    const span = this.#next(copies.flatMap(([, { runs }]) => runs));
    this.#fetchAt = now + (span === null ? REPORT_INTERVAL : FETCH_TIMEOUT);
    if (span === null) return;
    const { first, last, term } = span;
    const holders = copies.filter(([, { runs }]) => runs.some((run) => holds(run, first, term)));
    const from = holders[this.#attempts++ % holders.length]?.[0];
    assert(from !== undefined, 'only entries of a known copy are fetched');
    const chain = store.chainAt(first - 1);
    this.#wanted = first;
    if (from === raft.self) this.#take(first, this.#read(span, chain));
    else this.#send(from, [numbersFrame(FRAME_FETCH, [first, last, term, chain])]);
  }

  #next(runs: readonly EntryRun[]): Span | null {
    const own = this.#own;
    for (const target of this.#targets(runs)) {
      const plan = planRefill(own, runs, target);
      if (plan.kind === 'fetch') return plan.span;
    }
    return null;
  }

  /**
   * A sound node goes for the floors of others, which keep them from voting for it. A damaged one goes
   * for its own, or else as far as any copy allows, which is what `balsa-admin recover` then finds.
   */
  #targets(runs: readonly EntryRun[]): Position[] {
    const { raft } = this.#setup;
    const end = { index: raft.last, term: raft.termAt(raft.last) ?? raft.term };
    const wanted =
      raft.floor === null
        ? [...this.#heard.values()].map(({ floor }) => floor)
        : [raft.floor, furthest(this.#own, upTo(raft.floor, runs))];
    return wanted.flatMap((target) => (target === null || reaches(end, target) ? [] : target));
  }

  #read(span: Span, chain: number): Records | null {
    const run = runsOf(this.#own).find((one) => holds(one, span.first, span.term));
    if (run !== undefined && this.#isSettled) {
      const { store } = this.#setup;
      const reach = store.reach(asLogIndex(span.first), FETCH_BYTES);
      const last = Math.min(span.last, run.last, reach.last);
      const pieces = store.pieces(span.first, last);
      if (pieces !== null) return { buffer: Buffer.concat(pieces), last };
    }
    try {
      return this.salvage?.read(span, chain, FETCH_BYTES) ?? null;
    } catch {
      // These files are known to be damaged. The next attempt goes to another copy.
      return null;
    }
  }

  #take(first: number, records: Records | null): void {
    const { raft, store, touch } = this.#setup;
    const fits = first === this.#wanted && first >= raft.firstIndex && first <= raft.last + 1;
    if (records === null || !fits || !this.#isSettled) return;
    const batch = receiveEntries(records.buffer, first, records.last, store.chainAt(first - 1));
    if (batch === null || !raft.refill(batch)) return;
    this.#fetchAt = 0;
    this.#attempts = 0;
    touch();
  }
}

/** The runs of the floor's term and before, the most up to date last. */
function upTo(floor: Position, runs: readonly EntryRun[]): EntryRun[] {
  return runs
    .filter(({ term }) => term <= floor.term)
    .sort((a, b) => a.term - b.term || a.last - b.last);
}
