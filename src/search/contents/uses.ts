import { refuse } from '../errors.ts';

export const EXPIRING = 'TRYAGAIN the index has been unused for its lifetime, and may be dropped';

/** When an index was last used on this node, by the log's clock. A temporary index lives on by that. */
export class Uses {
  last = 0;
  /**
   * Only on a leader. `due`: its time has run out, and new commands on it wait. `ended`: the entry that drops
   * it is appended, so no use can renew it.
   */
  phase: 'living' | 'due' | 'ended' = 'living';

  /** The last entry by which this node has given or withdrawn its group's agreement to the expiry. */
  markEntry = 0;

  /** For a read that was admitted a whole lifetime before it runs. Later ones wait for the drop. */
  requireRenewable(): void {
    if (this.phase === 'ended') refuse(EXPIRING);
  }

  note(time: number): void {
    this.last = Math.max(this.last, time);
  }
}
