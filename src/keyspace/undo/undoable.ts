/** Where values record how to take their changes back. */
export interface UndoLog {
  /** A large set gets the numbers of its members back too, so that SPOP picks the same ones again. */
  readonly keepsOrder?: boolean;
  /** On rollback `undo` is called, latest first. `bytes`: the size of the data that it keeps alive. */
  record(bytes: number, undo: () => void): void;
  /** Accounts for memory that is kept alive for a rollback. */
  retain(bytes: number): void;
}

/**
 * A value that is edited in place and can be rolled back. What it records, and what it restores,
 * must depend on replicated state alone.
 */
export interface Undoable<V> {
  /**
   * Starts to record changes. Returns a function that gives the value as it is now; that may be
   * called after {@link untrack}, once everything recorded in `log` is undone.
   */
  track(log: UndoLog): () => V;
  untrack(): void;
}

/** Tracks a small value by copying it, which also preserves its order and encoding. */
export function trackByCopy<V>(log: UndoLog, copy: V, bytes: number): () => V {
  log.retain(bytes);
  return () => copy;
}
