import { stringMemory } from '../string-memory.ts';
import { Entries, MEMBER_WORDS } from './entries.ts';
import type { KeyHash } from './key-hash.ts';
import { KeyTable } from './key-table.ts';

/** The members of a large set or sorted set, with a running total of their memory. */
export class MemberTable<V> extends KeyTable<V> {
  #stringBytes = 0;

  /** `empty` fills the places without a value. */
  constructor(hash: KeyHash, empty: V) {
    super(hash, new Entries(MEMBER_WORDS, empty));
  }

  get stringBytes(): number {
    return this.#stringBytes;
  }

  override add(member: string, value: V): number {
    this.#stringBytes += stringMemory(member);
    return super.add(member, value);
  }

  override remove(id: number): number {
    this.#stringBytes -= stringMemory(this.entries.key(id));
    return super.remove(id);
  }
}
