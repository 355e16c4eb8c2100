import { HashValue } from '../../keyspace/hash/value.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Schema } from '../schema.ts';
import { definedAt, isUnscanned } from '../unscanned.ts';
import { DocumentFilter, type Verdict } from './document-filter.ts';
import type { Document } from './extract.ts';

/** Which of the keys with its prefixes an index takes, by SKIPINITIALSCAN and FILTER. */
export class Membership {
  readonly #keyspace: Keyspace;
  readonly #name: string;
  readonly #filter: DocumentFilter | null;
  /** The version of the definition, if it has SKIPINITIALSCAN. */
  readonly #since: number | null;

  constructor(keyspace: Keyspace, name: string, schema: Schema) {
    const { filter, skipsAt } = schema;
    this.#keyspace = keyspace;
    this.#name = name;
    this.#filter = filter === null ? null : new DocumentFilter(schema, filter);
    this.#since = skipsAt.length === 0 ? null : definedAt(keyspace, name);
  }

  /** The index has been dropped, and created again with the same words. */
  get isOutdated(): boolean {
    return this.#since !== null && this.#since !== definedAt(this.#keyspace, this.#name);
  }

  /** `fails for now`: it may pass without a write, when one of its fields expires. */
  judge(key: string, document: Document): Verdict | 'fails for now' {
    if (this.#since !== null && isUnscanned(this.#keyspace, this.#name, key)) return 'fails';
    const verdict = this.#filter?.judge(key, document) ?? 'passes';
    const mayChange = document instanceof HashValue && Number.isFinite(document.nextDeadline());
    return verdict === 'fails' && mayChange ? 'fails for now' : verdict;
  }
}
