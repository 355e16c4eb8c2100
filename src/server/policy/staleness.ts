import { type LogIndex, NO_INDEX } from '../../base/ids.ts';
import type { Instant } from '../../replica/reads/freshness.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';
import type { Exchange } from '../pubsub/exchange.ts';

/** A reader's bound in ms without `raft.max-staleness`. It outlasts an election between regions. */
const READER_BOUND = 5000;

interface Parts extends Pick<Shared, 'world' | 'settings' | 'events'> {
  readonly pubsub: Pick<Exchange, 'tracking'>;
}

/** Enforces `raft.max-staleness` on the reads that READONLY clients get from a follower. */
export class StalenessBound {
  readonly #host: Parts;
  /** It has been within its bound since it has last said that it is not. */
  #wasWithin = false;

  constructor(host: Parts) {
    this.#host = host;
    host.events.memberTick.add((replica) => {
      if (this.milliseconds > 0) this.#tick(replica);
    });
  }

  #tick(replica: Replica): void {
    replica.idleness.stayAwake();
    replica.readIndexes.probe(this.#now(), this.milliseconds);
    if (replica.isLeader || this.provenIndex(replica) !== null || !this.#wasWithin) return;
    this.#wasWithin = false;
    // What clients have cached is as old as this node's data, and no invalidation can reach them now.
    this.#host.pubsub.tracking.forgetAll();
  }

  /** 0: there is no bound. */
  get milliseconds(): number {
    const { raftMaxStaleness, raftReader } = this.#host.settings;
    return raftMaxStaleness || (raftReader ? READER_BOUND : 0);
  }

  get refusal(): ErrorReply {
    return new ErrorReply(
      `MASTERDOWN This node may be more than ${this.milliseconds} ms behind its leader. Read from ` +
        'another node, or raise raft.max-staleness',
    );
  }

  /** The applied entry that puts this node within the bound. Null: it is beyond the bound. */
  provenIndex({ readIndexes, applied }: Replica): LogIndex | null {
    if (this.milliseconds === 0) return NO_INDEX;
    const index = readIndexes.freshness.requiredIndex(this.#now(), this.milliseconds);
    if (index === null || index > applied) return null;
    this.#wasWithin = true;
    return index;
  }

  #now(): Instant {
    const { clock } = this.#host.world;
    return { monotonic: clock.monotonic(), wall: clock.wall() };
  }
}

/** A transaction that took its lock by entry `index` may have been acknowledged before the bound began. */
export function isLockedSince({ keyspace }: Replica, slot: number, index: LogIndex): boolean {
  const { ledger } = keyspace.crossGroup;
  if (!ledger.hasLocks) return false;
  const slots = slot < 0 ? 'all' : [slot];
  return (
    ledger.conflict({ slots, isShared: true }, '', (lock) => lock.index <= index) !== undefined
  );
}
