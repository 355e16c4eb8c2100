import type { Undoable, UndoLog } from './undoable.ts';

/** Measured bytes of a record besides its data: a closure, its context, and its place in the list. */
const RECORD_BYTES = 128;

/** What a journal needs of the keyspace. */
export interface Journaled {
  readonly programs: { journal: Journal | undefined };
  readonly outbox: { readonly length: number; truncate(length: number): void };
  readonly recorder: { mark(): () => void } | null;
  databases(): readonly { journal: Journal | undefined }[];
  swap(a: number, b: number): void;
}

/**
 * Records all changes to a keyspace from its creation to {@link commit} or {@link rollBack}, within
 * one log entry. A rollback consists of ordinary changes, so snapshots need not know of it. It may
 * leave keys and the members of large collections in another order, the same on every node.
 */
export class Journal implements UndoLog {
  readonly keyspace: Journaled;
  readonly keepsOrder: boolean;
  /** Approximate memory that it keeps alive; the same on every node. */
  bytes = 0;
  /** The value that has last lost its key, and what was retained for it. RENAME gives it another. */
  lastDropped: unknown = undefined;
  lastDroppedBytes = 0;
  readonly #undos: (() => void)[] = [];
  readonly #deferred: (() => void)[] = [];
  readonly #tracked: Pick<Undoable<unknown>, 'untrack'>[] = [];
  readonly #messages: number;
  readonly #forgetEffects: (() => void) | undefined;

  constructor(keyspace: Journaled, keepsOrder = false) {
    this.keepsOrder = keepsOrder;
    this.keyspace = keyspace;
    this.#messages = keyspace.outbox.length;
    this.#forgetEffects = keyspace.recorder?.mark();
    this.#attach(this);
  }

  record(bytes: number, undo: () => void): void {
    this.bytes += RECORD_BYTES + bytes;
    this.#undos.push(undo);
  }

  retain(bytes: number): void {
    this.bytes += bytes;
  }

  /** Tracks a value until the journal ends: see {@link Undoable.track}. */
  track<V>(value: Undoable<V>): () => V {
    this.#tracked.push(value);
    return value.track(this);
  }

  /** For what cannot be undone: `action` is called on commit. */
  defer(action: () => void): void {
    this.#deferred.push(action);
  }

  commit(): void {
    this.#end();
    for (const action of this.#deferred) action();
  }

  /** Takes back all changes, with the messages, notifications and effects that were to be sent. */
  rollBack(): void {
    this.#end();
    for (let undo = this.#undos.pop(); undo !== undefined; undo = this.#undos.pop()) {
      undo();
      this.keyspace.outbox.truncate(this.#messages);
    }
    this.keyspace.outbox.truncate(this.#messages);
    this.#forgetEffects?.();
  }

  #end(): void {
    this.#attach(undefined);
    for (const value of this.#tracked) value.untrack();
  }

  #attach(journal: Journal | undefined): void {
    this.keyspace.programs.journal = journal;
    for (const database of this.keyspace.databases()) database.journal = journal;
  }
}
