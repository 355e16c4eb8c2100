import { refuse } from '../errors.ts';

/** When an index was last used on this node, by the log's clock. A temporary index lives on by that. */
export class Uses {
  last = 0;
  /** The last use that other groups have not had too. */
  lastAlone = 0;
  /**
   * Only on a leader. `due`: its time has run out, and new commands on it wait. `ended`: the entry that drops
   * it is appended, so no use can renew it.
   */
  phase: 'living' | 'due' | 'ended' = 'living';

  /** For a read that was admitted a whole lifetime before it runs. Later ones wait for the drop. */
  requireRenewable(): void {
    if (this.phase === 'ended')
      refuse('TRYAGAIN the index has been unused for its lifetime, and is being dropped');
  }

  /** A command on its contents, which reaches all groups. */
  noteShared(time: number): void {
    this.last = Math.max(this.last, time);
  }

  noteAlone(time: number): void {
    this.noteShared(time);
    this.lastAlone = Math.max(this.lastAlone, time);
  }
}
