import { indexesThatSaw, skippingIndexes } from '../../../commands/search/moved-documents.ts';
import type { Database, Keyspace } from '../../../keyspace/keyspace.ts';
import type { KeyObserver } from '../../../keyspace/observer.ts';
import type { SlotKeys } from '../../../keyspace/tables/slot-keys.ts';
import { copyInParts, isLarge, type ValueCopy } from '../../../keyspace/transfer/large-value.ts';
import type { MovedKeys } from '../../../keyspace/transfer/moved-keys.ts';
import type { SearchIndex } from '../../../search/contents/search-index.ts';
import { slotOfKey } from '../../../slots/key-slot.ts';
import { rangeAt, type SlotRange, slotsOf } from '../../../slots/ranges.ts';

/** With more changed keys than this, they are sent before the walk goes on. */
const MANY_CHANGES = 100_000;
/** A key costs about as much time as so many bytes, however short it is. */
const KEY_COST = 32;

interface Walk {
  readonly db: Database;
  readonly keys: SlotKeys;
  readonly slots: Iterator<number, void>;
}

interface Key {
  readonly db: Database;
  readonly key: string;
}

/** What the target of a move still lacks: keys not walked yet, changed keys, parts of large ones. */
export class OutgoingKeys implements KeyObserver {
  readonly #keyspace: Keyspace;
  readonly #slots: readonly SlotRange[];
  readonly #walks: Walk[] = [];
  #isInSlot = false;
  /** By database and name. */
  readonly #changed: Map<string, Key> = new Map();
  readonly #large: Map<string, Key & { readonly copy: ValueCopy }> = new Map();
  #room = 0;
  /** Those with SKIPINITIALSCAN, as of the last {@link fill}. */
  #indexes: readonly SearchIndex[] = [];
  /** A database was flushed: the copy must start over. */
  isVoid = false;
  /** Keys walked so far. */
  count = 0;

  constructor(keyspace: Keyspace, slots: readonly SlotRange[]) {
    this.#keyspace = keyspace;
    this.#slots = slots;
    for (const db of keyspace.databases()) {
      if (db.size > 0) this.#walks.push({ db, keys: db.slotKeys, slots: slotsOf(slots) });
    }
  }

  changed(db: number, key: string): void {
    if (rangeAt(this.#slots, this.#keyspace.slots?.slotOf(db, key) ?? slotOfKey(key)) === undefined)
      return;
    this.#changed.set(`${db}:${key}`, { db: this.#keyspace.database(db), key });
  }

  replaced(): void {
    this.isVoid = true;
  }

  /** Adds about `bytes` to a piece. True: with it, the target has everything but {@link addDeadlines}. */
  fill(piece: MovedKeys, bytes: number): boolean {
    this.#room = bytes;
    this.#indexes = skippingIndexes(this.#keyspace);
    if (this.#changed.size > MANY_CHANGES && !this.#addChanged(piece)) return false;
    return this.#addWalked(piece) && this.#addChanged(piece) && this.#addPatches(piece);
  }

  /** For the last piece. Before that, a large value must not expire at the target while it is built. */
  addDeadlines(piece: MovedKeys): void {
    for (const { db, key } of this.#large.values()) {
      const deadline = db.deadline(key);
      if (deadline !== undefined) piece.deadline(db.index, key, deadline);
      else if (!db.has(key)) piece.deletion(db.index, key);
      this.#addIndexes(piece, db, key);
    }
  }

  close(): void {
    for (const { copy } of this.#large.values()) copy.close();
    this.#large.clear();
  }

  #addWalked(piece: MovedKeys): boolean {
    for (let walk = this.#walks[0]; walk !== undefined; walk = this.#walks[0]) {
      if (piece.size >= this.#room) return false;
      const key = this.#isInSlot ? walk.keys.take() : undefined;
      if (key !== undefined) {
        this.count++;
        this.#add(piece, walk.db, key);
        continue;
      }
      const slot = walk.slots.next();
      this.#isInSlot = slot.done !== true;
      if (slot.done === true) this.#walks.shift();
      else walk.keys.seek(slot.value);
    }
    return true;
  }

  #addChanged(piece: MovedKeys): boolean {
    for (const [name, { db, key }] of this.#changed) {
      if (piece.size >= this.#room) return false;
      this.#changed.delete(name);
      this.#add(piece, db, key);
    }
    return true;
  }

  #addPatches(piece: MovedKeys): boolean {
    for (const { db, key, copy } of this.#large.values()) {
      // A rollback may have put another object in its place.
      if (db.peek(key) !== copy.value) {
        this.#add(piece, db, key);
        continue;
      }
      for (;;) {
        if (piece.size >= this.#room) return false;
        const patch = copy.next(this.#room - piece.size + KEY_COST, piece.shift);
        if (patch === null) break;
        piece.patch(db.index, key, patch);
      }
    }
    return true;
  }

  #add(piece: MovedKeys, db: Database, key: string): void {
    this.#room -= KEY_COST;
    const value = db.peek(key);
    if (this.#large.size > 0) {
      const name = `${db.index}:${key}`;
      if (value !== undefined && this.#large.get(name)?.copy.value === value) return;
      this.#closeLarge(name);
    }
    if (value !== undefined && !isLarge(value)) {
      piece.value(db.index, key, value);
      const deadline = db.deadline(key);
      if (deadline !== undefined) piece.deadline(db.index, key, deadline);
      this.#addIndexes(piece, db, key);
      return;
    }
    piece.deletion(db.index, key);
    if (value === undefined) return;
    // It may have been renamed. Its old name is among the changed ones.
    for (const [name, { copy }] of this.#large) {
      if (typeof value === 'object' && copy.value === value) this.#closeLarge(name);
    }
    this.#large.set(`${db.index}:${key}`, { db, key, copy: copyInParts(value) });
  }

  #addIndexes(piece: MovedKeys, db: Database, key: string): void {
    if (this.#indexes.length === 0 || db.index !== 0) return;
    for (const name of indexesThatSaw(this.#keyspace, this.#indexes, key)) piece.seenBy(key, name);
  }

  #closeLarge(name: string): void {
    this.#large.get(name)?.copy.close();
    this.#large.delete(name);
  }
}
