import { listLibraries } from '../commands/scripting/libraries.ts';
import { SLICE_BYTES } from '../keyspace/rdb/codec.ts';
import { encodeRecord, type KeyRecord } from '../keyspace/rdb/encode-record.ts';
import { RDB_DATABASE, RDB_VERSION_8_8 } from '../keyspace/rdb/rdb-type.ts';
import { Writer } from '../keyspace/rdb/writer.ts';
import { RdbEnvelope } from './rdb-writer.ts';
import { NO_TIME, type Scratch } from './scratch.ts';
import { type ByteSource, MAX_HELD_BYTES } from './window.ts';

/** The result of a replay as an RDB file. With `drains`, each key is deleted once it is read. */
export class ScratchSource implements ByteSource {
  readonly name: string;
  readonly size: number = Number.POSITIVE_INFINITY;
  /** Keys that were read. */
  keys = 0;
  readonly #chunks: Generator<Buffer, void>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(name: string, scratch: Scratch, drains: boolean) {
    this.name = name;
    this.#chunks = this.#encode(scratch, drains);
  }

  read(into: Buffer, offset: number, length: number): number {
    while (this.#rest.length === 0) {
      const next = this.#chunks.next();
      if (next.done === true) return 0;
      this.#rest = next.value;
    }
    const count = this.#rest.copy(into, offset, 0, Math.min(length, this.#rest.length));
    this.#rest = this.#rest.subarray(count);
    return count;
  }

  *#encode(scratch: Scratch, drains: boolean): Generator<Buffer, void> {
    const version = RDB_VERSION_8_8;
    const envelope = new RdbEnvelope();
    scratch.begin(0, NO_TIME);
    const libraries = listLibraries(scratch.keyspace, scratch.budget).map(({ code }) => code);
    yield envelope.head({ version, time: 0, libraries });
    const writer = new Writer(2 * MAX_HELD_BYTES);
    const found: KeyRecord[] = [];
    for (const database of scratch.keyspace.databases()) {
      writer.byte(RDB_DATABASE);
      writer.length(database.index);
      // From the last, whose removal moves no other.
      for (let id = database.size - 1; id >= 0; id--) {
        database.forEach(
          (key, value, deadline) => {
            found.push({ key, value, deadline });
          },
          id,
          id + 1,
        );
        const record = found.pop();
        if (record === undefined) continue;
        for (const _ of encodeRecord(record, version, writer) ?? [])
          yield envelope.body(writer.take());
        if (writer.size >= SLICE_BYTES) yield envelope.body(writer.take());
        if (drains) database.delete(record.key);
        this.keys++;
      }
    }
    yield envelope.body(writer.take());
    yield envelope.end();
  }
}
