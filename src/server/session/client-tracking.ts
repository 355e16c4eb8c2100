import type { TrackingOptions } from '../../commands/local.ts';

/** How one client wants to hear of changes to what it has read. */
export class ClientTracking {
  readonly options: TrackingOptions;
  /** What CLIENT CACHING said about the next command; null: nothing. */
  next: boolean | null = null;
  /** The same about the present one. */
  now: boolean | null = null;
  #command = 0;
  /** The client that was to hear of changes in its place is gone. */
  isRedirectBroken = false;

  constructor(options: TrackingOptions) {
    this.options = options;
  }

  /**
   * The client's command with this number is dispatched, perhaps again after it had to wait. What was said
   * before MULTI holds up to EXEC.
   */
  begins(command: number, isInTransaction: boolean): void {
    if (command === this.#command) return;
    this.#command = command;
    if (!isInTransaction || this.next !== null) this.now = this.next;
    this.next = null;
  }

  /** Whether the keys of the present command count. */
  remembers(): boolean {
    const { isBroadcast, isOptIn, isOptOut } = this.options;
    if (isBroadcast) return false;
    if (isOptIn) return this.now === true;
    return !isOptOut || this.now !== false;
  }
}
