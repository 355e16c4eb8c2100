/**
 * What following has left at the source, after `REPLICAOF host port SKIP-UNSUPPORTED`. From level 5 on,
 * the list is a hash of the system keyspace, which changes in the same entry as the position.
 */
import { HashValue } from '../../keyspace/hash/value.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';

const SKIPPED_KEY = 'follow:skipped';

/** In place of a database: the name is that of a search index, or of other data of the search module. */
export const INDEXES = -1;

/** `type` is the key's type at the source. */
export interface Skipped {
  readonly db: number;
  readonly name: string;
  readonly type: string;
}

/** Stored in logs as JSON. */
export type SkipChange =
  | ({ readonly kind: 'add' } & Skipped)
  | { readonly kind: 'remove'; readonly db: number; readonly name: string }
  /** Without a database: all of them. */
  | { readonly kind: 'flush'; readonly db?: number }
  | { readonly kind: 'swap'; readonly dbs: readonly [number, number] };

/** What a step of following has skipped. */
export interface Skips {
  readonly writes: number;
  readonly changes: readonly SkipChange[];
}

export class SkippedList {
  /** Each field is a database, a space and a name. Its value is the type. */
  readonly #hash: HashValue;

  constructor(hash: HashValue) {
    this.#hash = hash;
  }

  static empty({ hash }: Keyspace): SkippedList {
    return new SkippedList(new HashValue(hash));
  }

  /** The list that the dataset has now. Only a {@link copy} of it may be changed. */
  static of(keyspace: Keyspace): SkippedList {
    const stored = keyspace.programs.peek(SKIPPED_KEY);
    return stored instanceof HashValue ? new SkippedList(stored) : SkippedList.empty(keyspace);
  }

  get size(): number {
    return this.#hash.size;
  }

  copy(): SkippedList {
    return new SkippedList(this.#hash.copy());
  }

  typeOf(db: number, name: string): string | undefined {
    return this.#hash.get(`${db} ${name}`);
  }

  all(): Skipped[] {
    const found: Skipped[] = [];
    this.#hash.forEach((field, type) => {
      const space = field.indexOf(' ');
      found.push({ db: Number(field.slice(0, space)), name: field.slice(space + 1), type });
    });
    return found;
  }

  apply(change: SkipChange): void {
    if (change.kind === 'add') this.#hash.set(`${change.db} ${change.name}`, change.type);
    else if (change.kind === 'remove') this.#hash.delete(`${change.db} ${change.name}`);
    else if (change.kind === 'flush') {
      // Redis keeps its indexes in database 0.
      this.#take((db) => change.db === undefined || Math.max(db, 0) === change.db);
    } else {
      const [a, b] = change.dbs;
      for (const one of this.#take((db) => db === a || db === b))
        this.apply({ ...one, kind: 'add', db: one.db === a ? b : a });
    }
  }

  #take(isChosen: (db: number) => boolean): Skipped[] {
    const taken = this.all().filter(({ db }) => isChosen(db));
    for (const one of taken) this.apply({ ...one, kind: 'remove' });
    return taken;
  }
}

export function storeSkipChanges(keyspace: Keyspace, changes: readonly SkipChange[]): void {
  if (changes.length === 0) return;
  const { programs } = keyspace;
  const stored = programs.lookupWrite(SKIPPED_KEY);
  const hash = stored instanceof HashValue ? stored : new HashValue(keyspace.hash);
  const list = new SkippedList(hash);
  for (const change of changes) list.apply(change);
  if (list.size === 0) programs.delete(SKIPPED_KEY, 0);
  else if (stored === undefined) programs.set(SKIPPED_KEY, hash, 0);
  else programs.touch(SKIPPED_KEY, 0);
}

export function forgetSkipped({ programs }: Keyspace): void {
  if (programs.peek(SKIPPED_KEY) !== undefined) programs.delete(SKIPPED_KEY, 0);
}
