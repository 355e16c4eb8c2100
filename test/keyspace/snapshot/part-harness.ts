import { ByteReader } from '../../../src/keyspace/snapshot/byte-reader.ts';
import type { ByteWriter } from '../../../src/keyspace/snapshot/byte-writer.ts';
import { Changes, type SnapshotTotals } from '../../../src/keyspace/snapshot/changes.ts';
import { Parts } from '../../../src/keyspace/snapshot/parts.ts';
import type {
  LoadContext,
  ValueForm,
  ValueLoader,
} from '../../../src/keyspace/snapshot/value-form.ts';
import { type RecordPlace, SnapshotWriting } from '../../../src/keyspace/snapshot/writing.ts';
import { KeyHash } from '../../../src/keyspace/tables/key-hash.ts';
import type { Value } from '../../../src/keyspace/value.ts';

export const snapshotHash: KeyHash = new KeyHash({ high: 5, low: 6 });

/** Values by numbered keys, for operations to change. */
export interface Dataset<V> {
  get(key: number): V | undefined;
  /** Sets a value, or deletes the key. */
  put(key: number, value: V | undefined): void;
  /** Deletes all keys at once. */
  clear(): void;
}

/** Stands in for the keys of a database; each key is a part. */
class KeyParts<V extends Value> extends Parts {
  readonly values: Map<number, V> = new Map();
  readonly #form: ValueForm<V>;
  readonly #changes: Changes;

  constructor(changes: Changes, form: ValueForm<V>, id?: number) {
    super(changes, id);
    this.#changes = changes;
    this.#form = form;
  }

  encode(key: number, into: ByteWriter): boolean {
    const value = this.values.get(key);
    if (value === undefined) return false;
    const parts = this.#form.parts(value, this.#changes);
    if (parts === undefined) {
      into.byte(0);
      this.#form.encode(value, into);
    } else {
      this.#changes.met(parts, this);
      into.byte(1);
      into.varint(parts.id);
      parts.header(into);
    }
    return true;
  }
}

interface StoredRecord {
  readonly id: number;
  readonly part: number;
  readonly snapshot: number;
  readonly sum: number;
  readonly payload: Buffer;
}

interface Loading<V extends Value> {
  readonly keys: KeyParts<V>;
  readonly key: number;
  readonly loaders: Map<number, { readonly key: number; readonly loader: ValueLoader }>;
}

/** A small dataset of values of one form, and a store for its snapshots. */
export class SnapshotHarness<V extends Value> implements Dataset<V> {
  readonly form: ValueForm<V>;
  #changes: Changes = new Changes();
  #keys: KeyParts<V>;
  /** The records of the last snapshot, by place. */
  #stored: Map<string, StoredRecord> = new Map();
  #snapshot = 0;
  #nextId = 1;
  /** The ids of the key parts in the last snapshot and in the one being written. */
  #keysId = 0;
  #frozenKeysId = 0;
  /** The records of the one being written. */
  #fresh: Map<string, StoredRecord> = new Map();
  #writing: SnapshotWriting | null = null;
  /** Records and bytes of the snapshot written last or being written. */
  records = 0;
  bytes = 0;

  constructor(form: ValueForm<V>) {
    this.form = form;
    this.#keys = new KeyParts(this.#changes, form);
  }

  /** Looks a value up for a write, which may then change it. */
  get(key: number): V | undefined {
    const value = this.#keys.values.get(key);
    if (value === undefined) return undefined;
    this.#keys.before(key);
    if (typeof value === 'object') this.#changes.found(value);
    this.form.attached(value)?.found();
    return value;
  }

  /** Looks a value up for a read. */
  peek(key: number): V {
    const value = this.#keys.values.get(key);
    if (value === undefined) throw new Error(`no key ${key}`);
    return value;
  }

  keys(): number[] {
    return [...this.#keys.values.keys()].sort((a, b) => a - b);
  }

  put(key: number, value: V | undefined): void {
    const old = this.get(key);
    this.#keys.before(key);
    const lost = old === undefined || old === value ? undefined : this.form.attached(old);
    if (lost !== undefined) this.#changes.died(lost);
    if (value === undefined) this.#keys.values.delete(key);
    else this.#keys.values.set(key, value);
  }

  clear(): void {
    this.#changes.emptied(this.#keys);
    this.#keys = new KeyParts(this.#changes, this.form);
  }

  readonly #tombstones: Set<string> = new Set();

  /** Freezes the dataset to write it. */
  begin(): void {
    this.#fresh = new Map();
    this.#frozenKeysId = this.#keys.id;
    const put = ({ id, part, snapshot }: RecordPlace, payload: Buffer): number => {
      const sum = checksum(payload);
      const place = `${id}/${part}`;
      if (this.#fresh.has(place)) throw new Error(`${place} is written twice`);
      this.#fresh.set(place, { id, part, snapshot, sum, payload: Buffer.from(payload) });
      return sum;
    };
    const tombstone = ({ id, part, snapshot }: RecordPlace): void => {
      this.#tombstones.add(`${id}/${part}/${snapshot}`);
    };
    this.#writing = new SnapshotWriting(this.#changes, { put, tombstone });
  }

  /** Records that have been written since {@link begin}. */
  get written(): number {
    return this.#fresh.size;
  }

  /** Writes at most `records` records; returns whether that was all. */
  step(records: number = Number.POSITIVE_INFINITY): boolean {
    let left = records;
    return this.#current().step(() => left-- <= 0);
  }

  commit(): void {
    const writing = this.#current();
    if (!this.step()) throw new Error('a step without a bound ends');
    this.#note(writing);
    for (const { id, part, snapshot } of writing.commit()) {
      const place = `${id}/${part}`;
      if (this.#tombstones.delete(`${place}/${snapshot}`)) continue;
      if (this.#stored.get(place)?.snapshot !== snapshot)
        throw new Error(`${place} is not of ${snapshot}`);
      this.#stored.delete(place);
    }
    for (const [place, record] of this.#fresh) {
      if (this.#stored.has(place)) throw new Error(`${place} was not given up`);
      this.#stored.set(place, record);
    }
    this.#snapshot = writing.snapshot;
    this.#nextId = this.#changes.nextId;
    this.#keysId = this.#frozenKeysId;
    this.#checkTotals();
  }

  abort(): void {
    const writing = this.#current();
    this.#note(writing);
    const left = new Set(writing.abort().map(({ id, part }) => `${id}/${part}`));
    for (const place of this.#fresh.keys()) {
      if (!left.has(place)) throw new Error(`${place} was left behind`);
    }
    this.#checkTotals();
  }

  /** Writes a whole snapshot. */
  save(): void {
    this.begin();
    this.commit();
  }

  /** What the last snapshot holds, by key. */
  load(): Map<number, V> {
    return this.#load().keys.values;
  }

  /** The same when there is only key 0. */
  loadOne(): V {
    const value = this.load().get(0);
    if (value === undefined) throw new Error('the value is not in the snapshot');
    return value;
  }

  /** Replaces the dataset by the last snapshot. */
  restart(): void {
    if (this.#writing !== null) this.abort();
    const { keys, changes } = this.#load();
    this.#keys = keys;
    this.#changes = changes;
    this.#checkTotals();
  }

  #load(): { readonly keys: KeyParts<V>; readonly changes: Changes } {
    const changes = new Changes();
    changes.resume(this.#snapshot, this.#nextId);
    const keys = new KeyParts(changes, this.form, this.#keysId);
    const loaders = new Map<number, { readonly key: number; readonly loader: ValueLoader }>();
    changes.totals = this.#totals();
    const all = this.#all();
    // The keys may have a higher id than their values, but determine what these are.
    all.sort((a, b) => Number(b.id === this.#keysId) - Number(a.id === this.#keysId));
    for (const { id, part, snapshot, sum, payload } of all) {
      const record = { snapshot, sum, bytes: payload.length };
      const from = new ByteReader(Buffer.from(payload));
      if (id === this.#keysId) {
        this.#loadKey({ keys, key: part, loaders }, from, changes);
        keys.wrote(part, record);
      } else {
        const loader = loaders.get(id)?.loader;
        if (loader?.part(part, from) !== true) throw new Error(`${id}/${part} belongs to nothing`);
        loader.parts.wrote(part, record);
      }
    }
    for (const { key, loader } of loaders.values()) {
      keys.values.set(key, loader.finish() as V);
      changes.met(loader.parts, keys);
    }
    if (changes.dirtyParts > 0) throw new Error('loading changes nothing');
    return { keys, changes };
  }

  #loadKey({ keys, key, loaders }: Loading<V>, from: ByteReader, changes: Changes): void {
    const context: LoadContext = { changes, hash: snapshotHash };
    if (from.byte() === 0) {
      keys.values.set(key, this.form.decode(from, context));
    } else {
      const id = from.varint();
      loaders.set(id, { key, loader: this.form.load(id, from, context) });
    }
    from.end();
  }

  #all(): StoredRecord[] {
    return [...this.#stored.values()].sort((a, b) => a.id - b.id || a.part - b.part);
  }

  #current(): SnapshotWriting {
    if (this.#writing === null) throw new Error('no snapshot is being written');
    return this.#writing;
  }

  #note(writing: SnapshotWriting): void {
    this.records = writing.written;
    this.bytes = writing.writtenBytes;
    this.#writing = null;
  }

  #totals(): SnapshotTotals {
    let records = 0;
    let sum = 0;
    let bytes = 0;
    for (const record of this.#stored.values()) {
      records++;
      sum += record.sum;
      bytes += record.payload.length;
    }
    return { records, sum, bytes };
  }

  #checkTotals(): void {
    const noted = JSON.stringify(this.#changes.totals);
    const found = JSON.stringify(this.#totals());
    if (noted !== found) throw new Error(`${noted} is noted, ${found} is there`);
  }
}

function checksum(bytes: Buffer): number {
  let sum = bytes.length;
  for (const byte of bytes) sum = (Math.imul(sum, 31) + byte) >>> 0;
  return sum;
}
