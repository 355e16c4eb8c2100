/** In election timeouts: the longest that a lock is held before its group asks the home. */
const MAX_ELECTIONS = 8;
/** Bytes of commands or loans for which a lock gets one more election timeout. */
const BYTES_PER_ELECTION: number = 8 * 1024 * 1024;

function electionsFor(bytes: number): number {
  return Math.floor(bytes / BYTES_PER_ELECTION);
}

/** How long the locks of one command are held, in election timeouts. It grows from attempt to attempt. */
export class LockTimeout {
  #elections = 1;

  get elections(): number {
    return this.#elections;
  }

  get canGrow(): boolean {
    return this.#elections < MAX_ELECTIONS;
  }

  /** For parts of so many bytes, up to the maximum. */
  within(bytes: number): number {
    return Math.min(this.beyond(bytes), MAX_ELECTIONS);
  }

  /** For parts of so many bytes, whose time may exceed the maximum. */
  beyond(bytes: number): number {
    return this.#elections + electionsFor(bytes);
  }

  raiseTo(elections: number): void {
    this.#elections = Math.min(Math.max(this.#elections, elections), MAX_ELECTIONS);
  }

  double(): void {
    this.raiseTo(2 * this.#elections);
  }
}
