import {
  asLogIndex,
  asMonotonicMs,
  asNodeId,
  asTerm,
  NO_INDEX,
  NO_NODE,
} from '../../../src/base/ids.ts';
import { Prng } from '../../../src/base/prng.ts';
import type { Configuration, Member } from '../../../src/raft/configuration.ts';
import type { Effects } from '../../../src/raft/effects.ts';
import type { EntryBatch, Message, TermRun } from '../../../src/raft/message.ts';
import type { Progress } from '../../../src/raft/progress.ts';
import { Raft } from '../../../src/raft/raft.ts';
import type { ConfigurationAt, RaftOptions } from '../../../src/raft/setup.ts';
import type { SnapshotPoint } from '../../../src/raft/snapshot.ts';
import { TermIndex } from '../../../src/raft/term-index.ts';

export interface SoloSetup {
  /** The core under test. Default: node 1. */
  readonly self?: number;
  /** Default: voters 1, 2, 3. */
  readonly voters?: readonly number[];
  readonly learners?: readonly number[];
  /** Some of the voters. */
  readonly witnesses?: readonly number[];
  /** Some of the learners. */
  readonly readers?: readonly number[];
  /** Terms of the entries on its disk, from `base` + 1 on; the configuration is entry `base` + 1. */
  readonly log?: readonly number[];
  readonly base?: number;
  readonly term?: number;
  readonly vote?: number;
  readonly floor?: { readonly index: number; readonly term: number };
  readonly raft?: Partial<RaftOptions>;
  /** It has only just started. */
  readonly isFresh?: boolean;
}

export const TIMEOUT = 100;

export function configurationOf(
  voters: readonly number[],
  learners: readonly number[] = [],
  { witnesses = [], readers = [] }: Pick<SoloSetup, 'witnesses' | 'readers'> = {},
): Configuration {
  const member = (id: number, voting: boolean): Member => ({
    id: asNodeId(id),
    host: 'host',
    port: id,
    voting,
    ...(witnesses.includes(id) && { isWitness: true }),
    ...(readers.includes(id) && { isReader: true }),
  });
  return {
    change: null,
    members: [...voters.map((id) => member(id, true)), ...learners.map((id) => member(id, false))],
  };
}

/** A snapshot of the state after an entry, with a configuration from before it. */
export function snapshotOf(
  index: number,
  term: number,
  voters: readonly number[] = [1, 2, 3],
): SnapshotPoint {
  const configuration = { index: asLogIndex(index - 1), configuration: configurationOf(voters) };
  return { index: asLogIndex(index), term: asTerm(term), configuration };
}

/** Entries from `first` on with these terms, as a leader would send them. */
export function batch(
  first: number,
  terms: readonly number[],
  configurations: readonly ConfigurationAt[] = [],
): EntryBatch {
  const runs: TermRun[] = terms.map((term, i) => ({
    first: asLogIndex(first + i),
    term: asTerm(term),
  }));
  const last = asLogIndex(first + terms.length - 1);
  return { first: asLogIndex(first), last, runs, configurations, body: null };
}

/** One core, whose messages, disk and clock are driven by the test. */
export class Solo {
  readonly raft: Raft;
  now = 0;
  /** Newest step of the disk queue. */
  sequence = 0;
  /** The size of each entry. Null: an entry takes a byte of an append, and an append a byte of the window. */
  entryBytes: number | null = null;

  constructor(setup: SoloSetup = {}) {
    const base = setup.base ?? 0;
    const log = new TermIndex(asLogIndex(base), asTerm(base > 0 ? 1 : 0));
    const terms = setup.log ?? [1];
    terms.forEach((term, i) => {
      log.append(asLogIndex(base + i + 1), asTerm(term));
    });
    this.raft = new Raft({
      self: asNodeId(setup.self ?? 1),
      options: {
        electionTimeout: TIMEOUT,
        heartbeatInterval: 25,
        maxInflightAppends: 4,
        maxAppendBytes: 10,
        leases: false,
        gathers: false,
        mayForget: false,
        ...setup.raft,
      },
      random: new Prng(1, 2),
      sizes: { reach: (first, maxBytes) => this.#reach(first, maxBytes) },
      now: asMonotonicMs(0),
      restored: {
        hardState: {
          term: asTerm(setup.term ?? terms.at(-1) ?? 0),
          vote: asNodeId(setup.vote ?? 0),
        },
        log,
        configurations: [
          {
            index: asLogIndex(base + 1),
            configuration: configurationOf(setup.voters ?? [1, 2, 3], setup.learners, setup),
          },
        ],
        commit: asLogIndex(base),
        floor: setup.floor,
      },
    });
    // It may have promised something before it started; that is over.
    if (setup.isFresh !== true) this.now = TIMEOUT / 2;
    this.raft.advanceTo(asMonotonicMs(this.now));
  }

  #reach(first: number, maxBytes: number) {
    const fitting = Math.floor(maxBytes / (this.entryBytes ?? 1));
    const last = asLogIndex(Math.max(first, Math.min(first + fitting - 1, this.raft.last)));
    return { last, bytes: this.entryBytes === null ? 1 : (last - first + 1) * this.entryBytes };
  }

  /** All effects since the last call. */
  take(): Effects {
    const effects = this.raft.takeEffects();
    this.sequence = effects.persists.at(-1)?.sequence ?? this.sequence;
    return effects;
  }

  messages(): readonly Message[] {
    return this.take().messages;
  }

  /** The messages of one kind in {@link messages}. */
  sent<Kind extends Message['kind']>(kind: Kind): Extract<Message, { kind: Kind }>[] {
    const found: Extract<Message, { kind: Kind }>[] = [];
    for (const message of this.messages()) {
      if (message.kind === kind) found.push(message as Extract<Message, { kind: Kind }>);
    }
    return found;
  }

  /** Makes everything queued for the disk durable. */
  persist(): this {
    this.take();
    this.raft.persisted(this.sequence);
    return this;
  }

  wait(time: number): this {
    this.now += time;
    this.raft.advanceTo(asMonotonicMs(this.now));
    if (this.now >= this.raft.deadline) this.raft.tick();
    return this;
  }

  step(message: Message): this {
    this.raft.step(message);
    return this;
  }

  #envelope(from: number, term: number): { from: never; to: never; term: never } {
    return { from: asNodeId(from), to: this.raft.self, term: asTerm(term) } as never;
  }

  askedForVote(
    from: number,
    term: number,
    options: {
      preVote?: boolean;
      transfer?: boolean;
      unasked?: boolean;
      lastIndex?: number;
      lastTerm?: number;
    } = {},
  ): this {
    return this.step({
      kind: 'vote-request',
      ...this.#envelope(from, term),
      preVote: options.preVote ?? false,
      transfer: options.transfer ?? false,
      unasked: options.unasked ?? false,
      lastIndex: asLogIndex(options.lastIndex ?? 100),
      lastTerm: asTerm(options.lastTerm ?? term),
    });
  }

  voted(from: number, term: number, granted: boolean, preVote = false): this {
    return this.step({ kind: 'vote-response', ...this.#envelope(from, term), granted, preVote });
  }

  appended(
    from: number,
    term: number,
    previous: readonly [index: number, term: number],
    terms: readonly number[],
    options: { commit?: number; configurations?: readonly ConfigurationAt[] } = {},
  ): this {
    const entries = batch(previous[0] + 1, terms, options.configurations);
    return this.step({
      kind: 'append',
      ...this.#envelope(from, term),
      previousIndex: asLogIndex(previous[0]),
      previousTerm: asTerm(previous[1]),
      commit: asLogIndex(options.commit ?? 0),
      first: entries.first,
      last: entries.last,
      entries,
    });
  }

  /** `lease`: how long to promise, and what to answer then. */
  beaten(
    from: number,
    term: number,
    commit = 0,
    readSequence = 0,
    lease: readonly [ms: number, end: number] = [0, 0],
  ): this {
    return this.step({
      kind: 'heartbeat',
      ...this.#envelope(from, term),
      commit: asLogIndex(commit),
      readSequence,
      lease: lease[0],
      leaseEnd: lease[1],
    });
  }

  answered(from: number, term: number, readSequence: number, lastIndex = 0, leaseEnd = 0): this {
    const head = this.#envelope(from, term);
    return this.step({
      kind: 'heartbeat-response',
      ...head,
      readSequence,
      leaseEnd,
      lastIndex: asLogIndex(lastIndex),
      mayForget: false,
    });
  }

  acknowledged(from: number, term: number, match: number): this {
    return this.step({
      kind: 'append-response',
      ...this.#envelope(from, term),
      success: true,
      match: asLogIndex(match),
      refused: NO_INDEX,
      hintIndex: NO_INDEX,
      hintTerm: asTerm(0),
      mayForget: false,
    });
  }

  refused(
    from: number,
    term: number,
    refused: number,
    hint: readonly [index: number, term: number],
    mayForget = false,
  ): this {
    return this.step({
      kind: 'append-response',
      ...this.#envelope(from, term),
      success: false,
      match: NO_INDEX,
      refused: asLogIndex(refused),
      hintIndex: asLogIndex(hint[0]),
      hintTerm: asTerm(hint[1]),
      mayForget,
    });
  }

  /** The node becomes leader of the next term, with all votes, and proposes its no-op. */
  lead(): this {
    this.raft.campaign();
    this.persist();
    for (const { id, voting } of this.raft.configuration.members) {
      if (voting && id !== this.raft.self && this.raft.role === 'candidate') {
        this.voted(id, this.raft.term, true);
      }
    }
    if (this.raft.needsNoop) this.raft.propose();
    this.take();
    return this;
  }

  /** On a leader: appends an entry, or a configuration. */
  propose(configuration?: Configuration): this {
    if (configuration === undefined) this.raft.propose();
    else this.raft.proposeConfiguration(configuration);
    return this;
  }

  /** The nodes to which {@link messages} has one of this kind. */
  recipients(kind: Message['kind']): number[] {
    return this.sent(kind).map(({ to }) => to);
  }

  /** Time passes until a follower asks for pre-votes. */
  timeOut(): this {
    return this.wait(this.raft.deadline - this.now);
  }

  /** On a leader: makes everything so far durable here and on `others`. */
  settle(...others: number[]): this {
    this.persist();
    for (const id of others) this.acknowledged(id, this.raft.term, this.raft.last);
    this.take();
    return this;
  }

  /** On a leader: what it knows about another node. */
  progressOf(id: number): Progress | undefined {
    return this.raft.progressOf(asNodeId(id));
  }

  get role(): string {
    return this.raft.role;
  }

  get leader(): number {
    return this.raft.leader === NO_NODE ? 0 : this.raft.leader;
  }
}
