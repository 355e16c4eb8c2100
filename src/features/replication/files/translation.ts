import { LIBRARY } from '../../../commands/scripting/libraries.ts';
import { hasFieldDeadlines } from '../../../keyspace/hash/rdb.ts';
import { PAGE_BITS, PAGE_KEYS, readDeadline } from '../../../keyspace/key-pages.ts';
import { LOAD_STATE_KEY, SLOTS_KEY } from '../../../keyspace/keyspace.ts';
import { SLICE_BYTES } from '../../../keyspace/rdb/codec.ts';
import { encodeRecord, type KeyRecord } from '../../../keyspace/rdb/encode-record.ts';
import { RDB_DATABASE, RDB_VERSION_7_0, RDB_VERSION_8_8 } from '../../../keyspace/rdb/rdb-type.ts';
import { Writer } from '../../../keyspace/rdb/writer.ts';
import type { SavedDatabase } from '../../../keyspace/saved.ts';
import { ByteReader, Malformed } from '../../../keyspace/snapshot/byte-reader.ts';
import { Changes } from '../../../keyspace/snapshot/changes.ts';
import { TextReference } from '../../../keyspace/snapshot/text-reference.ts';
import type { LoadContext } from '../../../keyspace/snapshot/value-form.ts';
import { withoutSorting } from '../../../keyspace/sorted-set/snapshot-form.ts';
import { UnsortedSet } from '../../../keyspace/sorted-set/unsorted-set.ts';
import { Stream } from '../../../keyspace/stream/stream.ts';
import { textOf } from '../../../keyspace/string/value.ts';
import type { KeyHash } from '../../../keyspace/tables/key-hash.ts';
import { isString, type Value } from '../../../keyspace/value.ts';
import { decodeValue, Reference } from '../../../keyspace/value-codec.ts';
import { writeProducerFields } from '../../../redis-files/producer-fields.ts';
import { MAX_HELD_BYTES } from '../../../redis-files/window.ts';
import type { StoredMeta } from '../../../replica/snapshot/store/meta.ts';
import { recordRange } from '../../../replica/snapshot/store/record.ts';
import {
  SnapshotRecords,
  type Translating,
} from '../../../replica/snapshot/store/snapshot-records.ts';
import { SlotView } from '../../../slots/slot-view.ts';
import { BesideKeys } from './beside-keys.ts';
import { TextsApart } from './texts-apart.ts';

/** The snapshot cannot be exported, though nothing is wrong with it. */
export class NotExportable extends Error {
  override readonly name = 'NotExportable';
}

interface Saved<V> {
  readonly db: number;
  readonly key: string;
  readonly deadline: number | undefined;
  readonly value: V;
}

type Visit = (saved: Saved<KeyRecord['value']>) => Translating<void> | null;

/** A further scan costs about as much as passing over this many ids. */
const MAX_ID_GAP = 256;
/** Memory of the note of a large value that is still to come. */
const NOTE_BYTES = 300;

/**
 * Turns a snapshot into the records of an RDB file. Keys with small values come first; then each large
 * value is loaded as a private copy, one at a time.
 */
export class Translation {
  readonly #stored: StoredMeta;
  readonly #hash: KeyHash;
  /** For values that are stored among the keys. */
  readonly #small: LoadContext;
  /** Known after {@link libraries}. Keys of other slots are on their way to or from another group. */
  slots: SlotView | null = null;
  /** Bytes of what it is gathering now: the list of large values, or the records of one of them. */
  heldBytes = 0;
  /** Known after {@link libraries} too. */
  readonly beside: BesideKeys;

  constructor(stored: StoredMeta, hash: KeyHash) {
    this.#stored = stored;
    this.#hash = hash;
    this.beside = new BesideKeys(stored.meta.keyspace.level);
    this.#small = { changes: new Changes(), hash };
  }

  /** The code of the function libraries. */
  *libraries(): Translating<string[]> {
    const { programs } = this.#stored.meta.keyspace;
    const codes: string[] = [];
    const wanted = (key: string): boolean => {
      if (key === LOAD_STATE_KEY) throw new NotExportable('an import is under way');
      return key === SLOTS_KEY || key.startsWith(LIBRARY) || this.beside.meets(key);
    };
    yield* this.#walk(programs === undefined ? [] : [programs], wanted, ({ key, value }) => {
      const text = !(value instanceof UnsortedSet) && isString(value) ? textOf(value) : '';
      if (key === SLOTS_KEY) this.slots = new SlotView(JSON.parse(text));
      else if (key.startsWith(LIBRARY)) codes.push(text);
      else this.beside.take(key, text);
      return null;
    });
    return codes;
  }

  /**
   * Yields the keys as a file of this version has them. `drops`: it may lose field deadlines.
   * Returns their number.
   */
  *keys(version: number, drops: boolean, log?: (text: string) => void): Translating<number> {
    const writer = new Writer(2 * MAX_HELD_BYTES);
    let selected = -1;
    let count = 0;
    let forgetful = 0;
    function* rest(...parts: Iterable<void>[]): Translating<void> {
      for (const slices of parts) for (const _ of slices) yield writer.take();
      if (writer.size >= SLICE_BYTES) yield writer.take();
    }
    const visit: Visit = (saved) => {
      if (version === RDB_VERSION_7_0 && !drops && hasFieldDeadlines(saved.value)) {
        throw new NotExportable('a hash field had a deadline just when it began: try again');
      }
      if (saved.db !== selected) {
        writer.byte(RDB_DATABASE);
        writer.length(saved.db);
        selected = saved.db;
      }
      count++;
      const slices = encodeRecord(saved, version, writer);
      const producers = saved.value instanceof Stream ? saved.value.producers : undefined;
      if (producers !== undefined && version !== RDB_VERSION_8_8) {
        forgetful++;
        return rest(slices ?? [], writeProducerFields(saved.key, producers, writer));
      }
      return slices === null && writer.size < SLICE_BYTES ? null : rest(slices ?? []);
    };
    const isServed = (key: string, db: number): boolean =>
      this.slots?.serves(this.slots.slotOf(db, key)) ?? true;
    yield* this.#walk(this.#stored.meta.keyspace.databases, isServed, visit);
    if (writer.size > 0) yield writer.take();
    if (forgetful > 0)
      log?.(
        `in RDB version ${version}, only an archive keeps what ${forgetful} of the streams remember for XADD IDMP`,
      );
    return count;
  }

  *#walk(
    databases: readonly SavedDatabase[],
    wanted: (key: string, db: number) => boolean,
    visit: Visit,
  ): Translating<void> {
    const large = new Map<number, Saved<Reference>>();
    for (const [db, { id, keys }] of databases.entries()) {
      const records = this.#records(id, id);
      const texts = new TextsApart();
      for (let done = 0; done < keys; done += PAGE_KEYS) {
        const record = yield* records.next();
        if (record?.part !== done >>> PAGE_BITS) throw new Malformed(`database ${db} lacks keys`);
        for (const saved of this.#page(db, record.payload, Math.min(PAGE_KEYS, keys - done))) {
          const { key, value } = saved;
          if (!wanted(key, db)) continue;
          if (value instanceof Reference) large.set(value.id, { ...saved, value });
          else if (value instanceof TextReference) texts.want(value, saved.deadline);
          else yield* visit(saved as Saved<Value>) ?? NOTHING;
        }
        this.heldBytes = large.size * NOTE_BYTES;
        yield null;
      }
      this.heldBytes = 0;
      yield* texts.walk(
        (textsId) => this.#records(textsId, textsId),
        (saved) => visit({ db, ...saved }),
      );
    }
    yield* this.#largeValues(large, visit);
  }

  #page(db: number, payload: Buffer, count: number): Saved<Value | Reference | TextReference>[] {
    const from = new ByteReader(payload);
    const keys: Saved<Value | Reference | TextReference>[] = [];
    for (let i = 0; i < count; i++) {
      const key = from.text();
      const deadline = readDeadline(from);
      const value = TextReference.read(from) ?? decodeValue(from, this.#small);
      keys.push({ db, key, deadline, value });
    }
    from.end();
    return keys;
  }

  *#largeValues(large: ReadonlyMap<number, Saved<Reference>>, visit: Visit): Translating<void> {
    for (const ids of runsOf([...large.keys()].sort((a, b) => a - b))) {
      const records = this.#records(ids[0] as number, ids.at(-1) as number);
      let record = yield* records.next();
      for (const id of ids) {
        const saved = large.get(id) as Saved<Reference>;
        const loader = withoutSorting(
          saved.value.loader({ changes: new Changes(), hash: this.#hash }),
        );
        for (; record !== null && record.id <= id; record = yield* records.next()) {
          if (record.id === id) loader.part(record.part, new ByteReader(record.payload));
          this.heldBytes += record.payload.length;
          yield null;
        }
        this.heldBytes = 0;
        yield* visit({ ...saved, value: loader.finish() }) ?? NOTHING;
      }
    }
  }

  #records(firstId: number, lastId: number): SnapshotRecords {
    const { generation, meta } = this.#stored;
    return new SnapshotRecords(recordRange(generation, firstId, lastId + 1), meta.facts.snapshot);
  }
}

const NOTHING: Iterable<null, void, unknown> = [];

/** Sorted ids, in runs that one scan reads. */
function runsOf(ids: readonly number[]): number[][] {
  const runs: number[][] = [];
  let before = Number.NEGATIVE_INFINITY;
  for (const id of ids) {
    if (id - before > MAX_ID_GAP) runs.push([]);
    runs.at(-1)?.push(id);
    before = id;
  }
  return runs;
}
