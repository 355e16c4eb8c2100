import type { FieldDeadlineForm } from '../commands/load/local-replication.ts';
import { NOTE_NAME } from '../commands/search/replication/notes.ts';
import { type Crc64, crc64, NO_BYTES } from '../keyspace/rdb/crc64.ts';
import {
  RDB_AUX,
  RDB_END,
  RDB_FUNCTION,
  RDB_VERSION_7_0,
  RDB_VERSION_7_4,
  RDB_VERSION_VALKEY_9,
} from '../keyspace/rdb/rdb-type.ts';
import { Writer } from '../keyspace/rdb/writer.ts';
import { MAX_HELD_BYTES } from './window.ts';

export interface RdbHead {
  readonly version: number;
  /** When the data was current, in ms since the epoch. */
  readonly time: number;
  /** The code of function libraries. */
  readonly libraries: readonly string[];
  /** A note for each search index and alias. Undefined: the file does not tell which there are. */
  readonly indexes?: readonly string[] | undefined;
}

/** Version 10 is what every server since Redis 7.0 loads. */
export function versionFor(form: FieldDeadlineForm, hasFieldDeadlines: boolean): number {
  if (!hasFieldDeadlines || form === 'drop') return RDB_VERSION_7_0;
  return form === 'valkey' ? RDB_VERSION_VALKEY_9 : RDB_VERSION_7_4;
}

/** What surrounds the keys of an RDB file. All bytes must pass through here, in order. */
export class RdbEnvelope {
  #sum: Crc64 = NO_BYTES;

  head({ version, time, libraries, indexes }: RdbHead): Buffer {
    const writer = new Writer(MAX_HELD_BYTES);
    const isValkey = version === RDB_VERSION_VALKEY_9;
    writer.raw(isValkey ? 'VALKEY080' : `REDIS${String(version).padStart(4, '0')}`);
    writer.byte(RDB_AUX);
    writer.text('ctime');
    writer.text(String(Math.floor(time / 1000)));
    for (const note of indexes === undefined ? [] : ['', ...indexes]) {
      writer.byte(RDB_AUX);
      writer.text(NOTE_NAME);
      writer.text(note);
    }
    for (const code of libraries) {
      writer.byte(RDB_FUNCTION);
      writer.text(code);
    }
    return this.body(writer.written());
  }

  body(bytes: Buffer): Buffer {
    this.#sum = crc64(bytes, 0, bytes.length, this.#sum);
    return bytes;
  }

  end(): Buffer {
    const end = Buffer.alloc(9, RDB_END);
    this.body(end.subarray(0, 1));
    end.writeInt32LE(this.#sum.low, 1);
    end.writeInt32LE(this.#sum.high, 5);
    return end;
  }
}
