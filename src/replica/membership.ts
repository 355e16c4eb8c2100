import { type LogIndex, NO_INDEX, NO_NODE, type NodeId } from '../base/ids.ts';
import type { HostPort } from '../commands/local.ts';
import {
  type Configuration,
  findMember,
  type Member,
  withAddress,
  withLearner,
  withoutMember,
  withPromotion,
  withReplacement,
} from '../raft/configuration.ts';
import type { Progress } from '../raft/progress.ts';
import type { Raft } from '../raft/raft.ts';
import type { Appender } from './appender.ts';
import type { CommitCallbacks } from './commit-callbacks.ts';
import type { FeatureLevels } from './feature-levels.ts';
import type { Roster } from './roster.ts';

type Refusal = ReturnType<Raft['refuseConfiguration']>;
type Done = (committed: boolean) => void;

/** Changes to the cluster's membership, proposed by this node as leader. */
export class Membership {
  readonly #raft: Raft;
  readonly #appender: Appender;
  readonly #levels: FeatureLevels;
  readonly #roster: Roster;
  readonly #waits: CommitCallbacks;
  /** Something was appended: requests a turn. */
  readonly #appended: () => void;

  constructor(setup: {
    readonly raft: Raft;
    readonly appender: Appender;
    readonly levels: FeatureLevels;
    readonly roster: Roster;
    readonly waits: CommitCallbacks;
    readonly appended: () => void;
  }) {
    this.#raft = setup.raft;
    this.#appender = setup.appender;
    this.#levels = setup.levels;
    this.#roster = setup.roster;
    this.#waits = setup.waits;
    this.#appended = setup.appended;
  }

  /** INIT: this node becomes the cluster. Calls `done` when its first two entries are applied. */
  bootstrap(
    address: HostPort,
    databases: number,
    done: () => void,
    start: { readonly importer?: NodeId } = {},
  ): void {
    const id = this.#raft.self;
    this.#raft.bootstrap();
    if (!this.#levels.bootstrap()) this.#appender.noop();
    const index = this.#append({
      change: { kind: 'bootstrap', id, ...start },
      members: [{ id, host: address.host, port: address.port, voting: true }],
      databases,
    });
    this.#waits.add(index, this.#raft.term, (committed) => {
      if (committed) done();
    });
    this.#appended();
  }

  /**
   * Adds a node as a learner. Returns why that is not possible now, or null. Calls `done` when the
   * entry is applied.
   */
  addLearner(member: Member, done: Done): Refusal {
    return this.#change(withLearner(this.#raft.configuration, member), done);
  }

  /** Adds a node in place of one that is gone for good. */
  replace(gone: NodeId, member: Member, done: Done): Refusal {
    return this.#change(withReplacement(this.#raft.configuration, gone, member), done);
  }

  /** A member has a new address. */
  relocate(id: NodeId, address: HostPort, done: Done): Refusal {
    return this.#change(withAddress(this.#raft.configuration, id, address), done);
  }

  /** The newest configuration is applied. */
  get isSettled(): boolean {
    return this.#roster.appliedAt.index >= this.#raft.configurationIndex;
  }

  /** Calls `done` when the configuration that is newest now is applied, or never will be. */
  whenSettled(done: Done): void {
    const index = this.#raft.configurationIndex;
    if (this.isSettled) {
      done(true);
      return;
    }
    this.#waits.add(index, this.#raft.termAt(index) ?? this.#raft.term, done);
  }

  /** Ids that no new node may have: those of all members there ever were, according to the log. */
  usedIds(): Set<NodeId> {
    const { usedIds, appliedAt } = this.#roster;
    return new Set([...usedIds, ...this.#raft.idsAfter(appliedAt.index)]);
  }

  /** Leader: whether `id` has answered within the last election timeout. */
  answers(id: NodeId): boolean {
    if (id === this.#raft.self) return true;
    const found = this.#progressOf(id);
    if (found === undefined || !found.connected) return false;
    return this.#raft.now - found.lastContact < this.#raft.electionTimeout;
  }

  /** Leader: the same, but only once `id` has accepted an entry. A new leader presumes that all answer. */
  acceptsEntries(id: NodeId): boolean {
    return this.answers(id) && this.#progressOf(id)?.match !== NO_INDEX;
  }

  /** Leader: whether `id` has answered since `time`. */
  hasAnsweredSince(id: NodeId, time: number): boolean {
    return id === this.#raft.self || (this.#progressOf(id)?.lastContact ?? 0) > time;
  }

  /** Leader: whether `id` is a learner that has never accepted an entry from this node. */
  isUnheard(id: NodeId): boolean {
    const isVoting = findMember(this.#raft.configuration, id)?.voting === true;
    return !isVoting && this.#progressOf(id)?.match === NO_INDEX;
  }

  #progressOf(id: NodeId): Progress | undefined {
    for (const progress of this.#raft.progress()) if (progress.id === id) return progress;
    return undefined;
  }

  /**
   * Removes a node. Returns why that is not possible now, or null. Calls `done` when the entry is
   * applied.
   */
  remove(id: NodeId, done: Done): Refusal {
    return this.#change(withoutMember(this.#raft.configuration, id), done);
  }

  /** Adds members' new addresses to the configuration, one at a time. */
  followMoves(): void {
    const { configuration } = this.#raft;
    for (const [id, address] of this.#roster.moved) {
      const next = withAddress(configuration, id, address);
      if (this.#raft.refuseConfiguration(next) === null) this.#append(next);
      return;
    }
  }

  /** Promotes a learner that has caught up to voter, if there is one. */
  promoteReady(): void {
    const ready = this.#raft.promotable;
    if (ready !== NO_NODE) this.#append(withPromotion(this.#raft.configuration, ready));
  }

  #change(next: Configuration, done: Done): Refusal {
    const refusal = this.#raft.refuseConfiguration(next);
    if (refusal !== null) return refusal;
    this.#waits.add(this.#append(next), this.#raft.term, done);
    this.#appended();
    return null;
  }

  #append(configuration: Configuration): LogIndex {
    const index = this.#appender.configuration(configuration);
    this.#roster.follow();
    return index;
  }
}
