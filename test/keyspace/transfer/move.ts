import { assert } from '../../../src/base/assert.ts';
import { feedValue, Mixer } from '../../../src/keyspace/digest.ts';
import { HashValue } from '../../../src/keyspace/hash/value.ts';
import { DEFAULT_LIMITS } from '../../../src/keyspace/limits.ts';
import { dumpValue } from '../../../src/keyspace/rdb/dump.ts';
import { SetValue } from '../../../src/keyspace/set/value.ts';
import {
  applyPatch,
  copyInParts,
  type ValueCopy,
} from '../../../src/keyspace/transfer/large-value.ts';
import { encodingOf, typeName, type Value } from '../../../src/keyspace/value.ts';
import { Store } from '../store.ts';

export function apply(store: Store, key: string, patch: Buffer): boolean {
  const { keyspace } = store;
  return applyPatch(keyspace.database(0), key, patch, {
    level: keyspace.level,
    now: keyspace.clock,
    limits: DEFAULT_LIMITS,
  });
}

export function valueIn(store: Store, key: string): Value | undefined {
  return store.keyspace.database(0).peek(key);
}

/** All that a client can learn of a value, but for the order of members. */
export function contentOf(value: Value | undefined): string {
  if (value === undefined) return 'none';
  const mixer = new Mixer();
  mixer.reset();
  feedValue(mixer, value);
  // Where a list turns into a quicklist depends on its history.
  const encoding = typeName(value) === 'list' ? '' : encodingOf(value);
  return `${typeName(value)} ${encoding} ${mixer.lane(0)} ${mixer.lane(1)} ${elementsOf(value)}`;
}

function elementsOf(value: Value): string | undefined {
  if (value instanceof SetValue) return value.members().sort().join();
  if (!(value instanceof HashValue)) return dumpValue(value, 'newest')?.latin1Slice();
  const fields: string[] = [];
  value.forEach((...field) => {
    fields.push(field.join());
  });
  return fields.sort().join();
}

/** Copies keys from one keyspace to two others, as the mover of a slot does. */
export class Move {
  readonly source: Store = new Store();
  readonly target: Store = new Store();
  /** Another node of the target's group. */
  readonly follower: Store = new Store();
  /** Bytes of all patches so far, and the number of those that replaced a value. */
  bytes = 0;
  passes = 0;
  readonly #copies: Map<string, ValueCopy> = new Map();

  advance(): void {
    for (const store of [this.source, this.target, this.follower]) store.advance();
  }

  backlog(key: string): number {
    return this.#copies.get(key)?.backlog ?? 0;
  }

  /** Sends one patch. Returns its length; 0 if there was none. */
  step(key: string, maxBytes: number): number {
    const patch = this.#copyOf(key)?.next(maxBytes) ?? null;
    if (patch === null) return 0;
    assert(apply(this.target, key, patch) && apply(this.follower, key, patch), 'a patch fits');
    this.bytes += patch.length;
    this.passes += patch[1] ?? 0;
    return patch.length;
  }

  /** Sends patches until there is none. Returns their bytes. */
  finish(key: string, maxBytes = 65_536): number {
    const before = this.bytes;
    while (this.step(key, maxBytes) > 0);
    return this.bytes - before;
  }

  isEqual(key: string): boolean {
    return contentOf(valueIn(this.source, key)) === contentOf(valueIn(this.target, key));
  }

  #copyOf(key: string): ValueCopy | undefined {
    // Unlike a mover, this copies small values in parts too. They have an identity only for a write.
    const db = this.source.keyspace.database(0);
    for (const [name, copy] of this.#copies) {
      if (copy.value === db.lookupWrite(name)) continue;
      copy.close();
      this.#copies.delete(name);
    }
    const value = db.lookupWrite(key);
    if (value === undefined) {
      for (const store of [this.target, this.follower]) store.keyspace.database(0).delete(key);
    } else if (!this.#copies.has(key)) {
      this.#copies.set(key, copyInParts(value));
    }
    return this.#copies.get(key);
  }
}
