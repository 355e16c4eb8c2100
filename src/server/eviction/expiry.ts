import { type LogIndex, NO_INDEX } from '../../base/ids.ts';
import { MAX_EXPIRED_PER_ENTRY } from '../../keyspace/active-expiry.ts';
import type { Replica } from '../../replica/replica.ts';
import type { BackgroundTask, Pace, Slice } from '../../world/background/budget.ts';
import type { Shared } from '../node/shared.ts';

/** About what deleting a key takes when the entry is applied. */
const KEY_MICROSECONDS = 2;

/** When more keys have expired than one entry deletes, the leader appends time entries for the rest. */
export class ExpiryBacklog implements BackgroundTask {
  readonly name = 'expiry';
  readonly #host: Pick<Shared, 'world' | 'node' | 'events'>;
  #lastEntry: LogIndex = NO_INDEX;

  constructor(host: Pick<Shared, 'world' | 'node' | 'events'>) {
    this.#host = host;
    host.events.turnEnded.add((replica) => {
      if (this.#isDue(replica)) host.world.background.runSoon(this);
    });
    host.events.leadershipChanged.add(() => {
      this.#lastEntry = NO_INDEX;
    });
    host.events.closing.add(() => host.world.background.cancel(this));
  }

  #isDue(replica: Replica): boolean {
    if (!replica.appender.isExpiring) return false;
    const { raft, store, keyspace, proposals, applied, servesReads } = replica;
    if (!servesReads || !raft.acceptsProposals || store.log.full !== null) return false;
    const writesSuffice = proposals.count * keyspace.expiryLimit >= MAX_EXPIRED_PER_ENTRY;
    return applied >= this.#lastEntry && !writesSuffice;
  }

  pace(): Pace {
    return 'prompt';
  }

  run(slice: Slice): boolean {
    const { replica } = this.#host.node;
    if (replica === null || !this.#isDue(replica)) return false;
    do {
      this.#lastEntry = replica.appender.time();
      slice.charge(replica.keyspace.expiryLimit * KEY_MICROSECONDS);
    } while (slice.hasTime);
    replica.turns.request();
    return false;
  }
}
