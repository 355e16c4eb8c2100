/** Checks the state on which each read runs, whether or not its reply would have shown the difference. */
import type { Session } from '../../../../src/server/session/session.ts';
import type { Node } from '../fleet.ts';
import type { Run } from '../run.ts';
import type { Consensus } from './consensus.ts';
import type { Transactions } from './transactions.ts';

/** A reader's bound in ms without `raft.max-staleness` (docs/regions.md). */
const READER_BOUND = 5000;

/** What is true when a read reaches the node that is to run it. */
export interface Arrival {
  /** It must see all that was committed before this time. */
  readonly since: number;
  /** Null: it may be stale, within its bound. */
  readonly proof: Proof | null;
}

/** How the node has to make sure that it has all those entries (src/raft/SPEC.md, R4 and R14). */
interface Proof {
  readonly at: number;
  /** The term in which the node leads; 0: it is a follower. */
  readonly ledTerm: number;
  readonly hasLease: boolean;
  /** The members that were in the leader's term when the read had begun. */
  readonly confirming: readonly number[];
}

export interface Read extends Arrival {
  readonly node: Node;
  readonly command: string;
  /** Negative: it has none, or several. */
  readonly slot: number;
  /** False on a leader, and for a read that has since gone to the leader. */
  readonly usesReadIndex: boolean;
  /** The last entry that was applied when it ran, which may be before its reply is released. */
  readonly applied: number;
  /** It is a write that has changed nothing. No lease is proof enough for that. */
  readonly isWrite: boolean;
}

export function arrivalOf(run: Run, consensus: Consensus, node: Node, session: Session): Arrival {
  const { replica, settings, isReader, machine, group } = node;
  const { raft, self, isLeader } = replica;
  if (session.readOnly && !isLeader) {
    const bound = Number(settings['raft.max-staleness'] ?? 0) || (isReader ? READER_BOUND : 0);
    return { since: bound === 0 ? 0 : run.now - bound, proof: null };
  }
  const origin = session.remote?.source.origin;
  // A follower's read is confirmed by its leader, which may have a lease by then.
  const hasLease = isLeader
    ? raft.holdsLease(machine.localTime)
    : group.members.some((member) => member.settings.raftQuorumReads === 'lease');
  return {
    // A proxied read began before it arrived: at the latest, just before its node left this leader's term.
    since: Math.min(run.now, consensus.leftTermAt(origin, raft.term)),
    proof: { at: run.now, ledTerm: isLeader ? raft.term : 0, hasLease, confirming: [self, origin] },
  };
}

export function checkRead(
  run: Run,
  consensus: Consensus,
  transactions: Transactions,
  read: Read,
): void {
  if (lackOf(consensus, transactions, read) === null) return;
  // A witness that has just started has no probes until the next poll.
  run.fleet.poll();
  const lack = lackOf(consensus, transactions, read);
  if (lack !== null)
    run.fail('invariant', `${read.node.name} reads without ${lack}, for ${read.command}`);
}

/** A read without its proof is right only by luck, so that fails too. */
function lackOf(consensus: Consensus, transactions: Transactions, read: Read): string | null {
  const {
    node: { replica },
    slot,
    since,
    proof,
    applied,
    isWrite,
  } = read;
  const { raft, keyspace, self } = replica;
  const index = consensus.committedBefore(since);
  if (applied < index) return `the committed entry ${index}`;
  const id = slot < 0 ? undefined : transactions.unapplied(keyspace, slot, since);
  if (id !== undefined) return `the committed transaction ${id}`;
  if (proof === null) return null;
  const { at, ledTerm, hasLease, confirming } = proof;
  if (raft.termAt(applied) < ledTerm) return 'an entry of its own term';
  if ((isWrite || !hasLease) && !consensus.hasQuorumSince(at, replica, confirming))
    return 'a quorum';
  if (!read.usesReadIndex) return null;
  const askedTerm = consensus.termAskedSince(at, self);
  if (askedTerm === Number.POSITIVE_INFINITY) return 'a read index that it has asked for since';
  return raft.termAt(applied) < askedTerm ? "an entry of its leader's term" : null;
}
