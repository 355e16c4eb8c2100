import { assert } from '../../base/assert.ts';
import { ByteWriter } from './byte-writer.ts';
import type { Changes, SnapshotTotals } from './changes.ts';
import { NO_RECORD, type Parts, type WrittenRecord } from './parts.ts';
import { type Owner, type ReplacedRecord, ReplacedRecords } from './replaced-records.ts';
import { ValueParts } from './value-parts.ts';

/** Where the records of a snapshot go. */
export interface RecordSink {
  /** Stores a record and returns its checksum (u32). `payload` is valid during the call only. */
  put(at: RecordPlace, payload: Buffer): number;
  /**
   * Stores that the part is gone. Without it, an old record of the part, which is only deleted
   * later, would count again if the snapshot were loaded before that.
   */
  tombstone(at: RecordPlace): void;
}

/**
 * The record of part `part` of `id` in snapshot `snapshot`. It is a class because V8 changes the layout of
 * such objects when it meets a large id. Compiled literals keep the old one, and each use must convert them.
 */
export class RecordPlace {
  readonly id: number;
  readonly part: number;
  readonly snapshot: number;

  constructor(id: number, part: number, snapshot: number) {
    this.id = id;
    this.part = part;
    this.snapshot = snapshot;
  }
}

/** Parts of dead values handled per step. */
const GRAVES = 256;

/**
 * A snapshot being written step by step, while the dataset keeps changing. It ends with
 * {@link commit}, once everything given to the sink is durable, or with {@link abort}.
 */
export class SnapshotWriting {
  readonly snapshot: number;
  readonly #changes: Changes;
  readonly #sink: RecordSink;
  readonly #bytes = new ByteWriter();
  /** Keys first, because they show which values are alive and which are new. */
  readonly #keys: Parts[] = [];
  readonly #values: Parts[] = [];
  #dead: Set<Parts>;
  /** Those that have lost a part. */
  readonly #shrunk: Set<Parts> = new Set();
  #dropping: { readonly parts: Parts; part: number }[] | null = null;
  /** The previous records of the parts that this snapshot has changed. */
  readonly #replaced = new ReplacedRecords();
  readonly #totals: SnapshotTotals;
  written = 0;
  writtenBytes = 0;
  /** Of the records that it makes superfluous. */
  replacedBytes = 0;
  #isWriting = false;

  constructor(changes: Changes, sink: RecordSink) {
    this.#changes = changes;
    this.#sink = sink;
    this.#totals = changes.totals;
    const { changed, dead } = changes.freeze(this);
    this.snapshot = changes.frozen;
    this.#dead = dead;
    for (const parts of changed) {
      // An emptied key table stays empty; a value may have got another key.
      if (dead.has(parts) && !(parts instanceof ValueParts)) parts.forgetPending();
      else this.enlist(parts);
    }
  }

  /** Adds parts to write before the snapshot is complete. */
  enlist(parts: Parts): void {
    if (parts instanceof ValueParts) this.#values.push(parts);
    else this.#keys.push(parts);
  }

  /** No key of the snapshot refers to `parts`. Called before the last key is written. */
  isDead(parts: Parts): void {
    this.#dead.add(parts);
  }

  isAlive(parts: Parts): void {
    this.#dead.delete(parts);
  }

  /** Writes records until `isOver` returns true. Returns whether the snapshot is complete. */
  step(isOver: () => boolean): boolean {
    while (!isOver()) {
      let parts = nextOf(this.#keys);
      if (parts === undefined) {
        if (!this.#dropDead()) continue;
        parts = nextOf(this.#values);
      }
      if (parts === undefined) return true;
      const part = parts.takePending();
      if (part !== -1) this.write(parts, part);
    }
    return false;
  }

  /** Drops the records of what no key refers to, some at a time. Returns whether it is done. */
  #dropDead(): boolean {
    if (this.#dropping === null) {
      for (const parts of this.#dead) parts.forgetPending();
      this.#dropping = Array.from(this.#dead, (parts) => ({ parts, part: 0 }));
    }
    const grave = this.#dropping.at(-1);
    if (grave === undefined) return true;
    const { parts } = grave;
    const end = Math.min(grave.part + GRAVES, parts.capacity);
    for (; grave.part < end; grave.part++) {
      if (parts.writtenIn(grave.part) !== 0) this.#replace(parts, grave.part, NO_RECORD);
    }
    if (end === parts.capacity) this.#dropping.pop();
    return false;
  }

  write(parts: Parts, part: number): void {
    assert(!this.#isWriting, 'encoding a part changes nothing');
    this.#isWriting = true;
    const bytes = this.#bytes;
    bytes.clear();
    const isThere = parts.encode(part, bytes);
    this.#isWriting = false;
    const { snapshot } = this;
    if (!isThere) {
      const hasRecord = parts.writtenIn(part) !== 0;
      if (hasRecord) this.#sink.tombstone(new RecordPlace(parts.id, part, snapshot));
      this.#replace(parts, part, NO_RECORD, hasRecord);
      parts.wasGone(part);
      this.#shrunk.add(parts);
      return;
    }
    const payload = bytes.view();
    this.written++;
    this.writtenBytes += payload.length;
    const sum = this.#sink.put(new RecordPlace(parts.id, part, snapshot), payload);
    this.#replace(parts, part, { snapshot, sum, bytes: payload.length });
  }

  #replace(parts: Parts, part: number, by: WrittenRecord, tombstone = false): void {
    const before = {
      snapshot: parts.writtenIn(part),
      sum: parts.sumOf(part),
      bytes: parts.bytesOf(part),
    };
    this.#replaced.add({ parts, part, before, tombstone });
    this.replacedBytes += before.bytes;
    const { totals } = this.#changes;
    this.#changes.totals = {
      records: totals.records + Math.sign(by.snapshot) - Math.sign(before.snapshot),
      sum: totals.sum + by.sum - before.sum,
      bytes: totals.bytes + by.bytes - before.bytes,
    };
    parts.wrote(part, by);
  }

  /** The snapshot is valid from now on. Returns the records no longer needed, which may be many. */
  commit(): Iterable<RecordPlace> {
    for (const parts of this.#dead) this.#changes.forget(parts);
    this.#changes.thaw();
    for (const parts of this.#shrunk) parts.trim();
    return superseded(this.#replaced.detached().forwards(), this.snapshot);
  }

  /** Gives up the snapshot: its changes belong to the next one. Returns records it may have left. */
  abort(): readonly RecordPlace[] {
    const { snapshot } = this;
    this.#changes.thaw();
    this.#changes.totals = this.#totals;
    const places: RecordPlace[] = [];
    for (const { parts, part, before, tombstone } of this.#replaced.backwards()) {
      if (tombstone || parts.writtenIn(part) === snapshot)
        places.push(new RecordPlace(parts.id, part, snapshot));
      parts.wrote(part, before);
    }
    for (const { parts, part } of this.#replaced.forwards()) parts.before(part);
    for (const parts of [...this.#keys, ...this.#values]) parts.thaw();
    for (const parts of this.#dead) this.#changes.died(parts);
    return places;
  }
}

/** Not a method: deleting the records takes a while, and must not keep the deleted values in memory. */
function* superseded(
  replaced: Iterable<ReplacedRecord<Owner>>,
  snapshot: number,
): Iterable<RecordPlace> {
  for (const { parts, part, before, tombstone } of replaced) {
    const { id } = parts;
    if (before.snapshot !== 0) yield new RecordPlace(id, part, before.snapshot);
    // After the record it stands for, so that it is not deleted before that.
    if (tombstone) yield new RecordPlace(id, part, snapshot);
  }
}

/** The last in a queue with something to write; removes the finished ones behind it. */
function nextOf(queue: Parts[]): Parts | undefined {
  for (;;) {
    const parts = queue.at(-1);
    if (parts === undefined || parts.hasPending) return parts;
    parts.forgetPending();
    queue.pop();
  }
}
