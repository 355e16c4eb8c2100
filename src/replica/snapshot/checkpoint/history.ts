/** Results of a node's checkpoints, for INFO and LASTSAVE. */
export class CheckpointHistory {
  /** Snapshots made since the process started. */
  created = 0;
  /** Duration of the newest one in whole seconds; -1: there was none. */
  lastSeconds = -1;
  /** Why the last one failed; null: it did not. */
  lastFailure: string | null = null;
  /** It failed for lack of disk space. */
  lacksSpace = false;
  /** Number of changes to the dataset up to the newest snapshot. */
  #saved = 0;
  /** When a save was last requested although everything was saved already, in ms of the epoch. */
  #confirmedAt: number | null = null;

  /** A snapshot is durable. `dirty`: number of changes up to it. */
  made(seconds: number, dirty: number): void {
    this.lastSeconds = Math.floor(seconds);
    this.lastFailure = null;
    this.lacksSpace = false;
    this.created++;
    this.#saved = dirty;
  }

  failed(why: string, lacksSpace: boolean): void {
    this.lastFailure = why;
    this.lacksSpace = lacksSpace;
  }

  /** The dataset was loaded from the snapshot on disk. */
  loaded(dirty: number): void {
    this.#saved = dirty;
  }

  confirmed(wall: number): void {
    this.#confirmedAt = wall;
  }

  /** Changes among `dirty` that are in no snapshot. */
  since(dirty: number): number {
    return dirty - this.#saved;
  }

  /** When everything was last known to be saved; `made`: when the newest snapshot was written. */
  savedAt(made: number | null): number | null {
    const at = this.#confirmedAt;
    return made === null ? at : Math.max(made, at ?? made);
  }
}
