/**
 * How a key came to be another one, or none. `deadline`: it got one; `persisted`: it lost it.
 * `fields-expired`: a hash has fewer fields; `fields-gone`: it had no others, and is deleted.
 */
export type KeyChange =
  | 'added'
  | 'changed'
  | 'deadline'
  | 'persisted'
  | 'deleted'
  | 'expired'
  | 'evicted'
  | 'fields-expired'
  | 'fields-gone';

/**
 * Hears of every change on this node, while entries are applied. It is no part of the replicated
 * state, and must not change any.
 */
export interface KeyObserver {
  changed(db: number, key: string, how: KeyChange): void;
  /** All keys of a database are gone, or are those of another one now. */
  replaced(db: number): void;
}

/** Hears what changes alone do not say: which command makes them, and what only the command knows. */
export interface CommandObserver {
  /** The changes that follow are this command's. */
  begins(command: ObservedCommand): void;
  /** `event`: Redis's name for what has happened to the key. */
  told(db: number, key: string, event: string): void;
  /** The key is about to get another value, whatever it had. */
  overwrites(db: number, key: string, changesType: boolean): void;
  /** The command's events on a hash are about this field too. */
  changesField(field: string): void;
  /** The next change is the expiry of these fields. */
  expiresFields(fields: readonly string[]): void;
}

/** The fields of a command that name its notifications. */
export interface ObservedCommand {
  readonly name: string;
  readonly group: string;
  readonly event?: string | null;
}
