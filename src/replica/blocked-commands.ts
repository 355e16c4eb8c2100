import { fail } from '../base/assert.ts';
import { FIRST_LEVEL } from '../base/feature-level.ts';
import type { LogIndex, Term } from '../base/ids.ts';
import { awaitChange } from '../commands/cross-group/await-change.ts';
import { interestName } from '../keyspace/interests.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Raft } from '../raft/raft.ts';
import type { Appender } from './appender.ts';
import type { UnblockHow } from './entry.ts';
import type { LogStore } from './log-store.ts';
import type { Proposals } from './proposals.ts';
import { slotsOfWaiter } from './wait-runner.ts';
import { type Waiter, Waiters } from './waiters.ts';

/**
 * Ends blocked commands early, by log entries. The order of the log makes this correct even for a
 * command whose own entry is not applied yet.
 */
export class BlockedCommands {
  /** The reads that wait on this leader without an entry. The server adds, wakes and ends them. */
  readonly reads: Waiters;
  readonly #setup: BlockedSetup;
  /** Commands of disconnected clients, with the term in which an entry was appended to end them. */
  #ended: Map<LogIndex, Term> = new Map();

  constructor(setup: BlockedSetup) {
    this.#setup = setup;
    this.reads = new Waiters(setup.keyspace.interests.ofReads ?? fail('reads have interests'));
  }

  /**
   * Ends the command whose entry is at `id`. False if it is not waiting, or if that is not possible
   * now.
   */
  end(id: LogIndex, how: UnblockHow): boolean {
    const { raft, store, waiters, proposals, appender, appended, keyspace } = this.#setup;
    proposals.noteIfGone(id);
    if (raft.role !== 'leader' || !raft.acceptsProposals) return false;
    if (store.log.full !== null) return false;
    if (waiters.get(id) === undefined && !proposals.isOnItsWay(id)) return false;
    appender.unblock(id, how === 'interrupted' && keyspace.level === FIRST_LEVEL ? 'timeout' : how);
    appended();
    return true;
  }

  /**
   * Ends the commands with keys of several slots, which level 2 keeps when a group becomes sharded.
   * A BLMOVE would otherwise push to a slot that has left.
   */
  endAcrossSlots(): void {
    const { keyspace, waiters } = this.#setup;
    for (const waiter of waiters.all())
      if (new Set(slotsOfWaiter(keyspace, waiter)).size > 1) this.end(waiter.id, 'interrupted');
  }

  /** What INFO reports about this node's waiting clients. `elsewhere`: those without a waiter here. */
  facts(ofWholeGroup = false, elsewhere: readonly Wait[] = []): BlockedFacts {
    const { proposals, waiters } = this.#setup;
    const all = ofWholeGroup ? [...waiters.all()].map(({ id }) => id) : proposals.waiting();
    // Those are waits of nodes, which count their clients themselves.
    const ids = all.filter((id) => waiters.get(id)?.command.name !== awaitChange.name);
    const keys = new Set<string>();
    const noticing = new Set<string>();
    let withTimeout = 0;
    for (const waiter of [...ids.map((id) => waiters.get(id)), ...this.reads.all(), ...elsewhere]) {
      if (waiter === undefined) continue;
      if (waiter.deadline !== Number.POSITIVE_INFINITY) withTimeout++;
      for (const key of waiter.keys) {
        const name = interestName(waiter.db, key);
        keys.add(name);
        if (waiter.command.blocking?.noticesDeletion === true) noticing.add(name);
      }
    }
    const clients = ids.length + this.reads.count;
    return { clients, withTimeout, keys: keys.size, noticing: noticing.size };
  }

  /**
   * Ends commands of disconnected clients. Called now and then, for those that could not be ended
   * at once.
   */
  endGone(): void {
    const { proposals, raft } = this.#setup;
    const ended = this.#ended;
    this.#ended = new Map();
    for (const id of [...proposals.gone(), ...this.#orphans()]) {
      if (ended.get(id) === raft.term || this.end(id, 'interrupted'))
        this.#ended.set(id, raft.term);
    }
  }

  /** Commands whose proposals this leader has given up, as it does while its disk hangs. */
  #orphans(): LogIndex[] {
    const { raft, waiters, proposals } = this.#setup;
    if (raft.role !== 'leader' || waiters.count === proposals.parkedCount) return [];
    return [...waiters.all()]
      .map(({ id }) => id)
      .filter((id) => id > raft.leadershipStart && proposals.parked(id) === undefined);
  }
}

export type Wait = Pick<Waiter, 'db' | 'command' | 'keys' | 'deadline'>;

export interface BlockedFacts {
  readonly clients: number;
  /** Those of them that have a timeout. */
  readonly withTimeout: number;
  /** Keys they wait for. */
  readonly keys: number;
  /** Those of the keys whose deletion would end a wait. */
  readonly noticing: number;
}

interface BlockedSetup {
  readonly raft: Raft;
  readonly store: LogStore;
  readonly keyspace: Keyspace;
  readonly appender: Appender;
  readonly proposals: Proposals;
  readonly waiters: Waiters;
  readonly appended: () => void;
}
