import { ByteReader, Malformed } from '../../../keyspace/snapshot/byte-reader.ts';
import type { TextReference } from '../../../keyspace/snapshot/text-reference.ts';
import type {
  SnapshotRecords,
  Translating,
} from '../../../replica/snapshot/store/snapshot-records.ts';

interface SavedText {
  readonly key: string;
  readonly deadline: number | undefined;
  readonly value: string;
}

const UNWANTED = -1;
const NEVER: number = Number.POSITIVE_INFINITY;

/**
 * The keys of one database whose texts have records of their own. Those records have the names too, so an
 * export remembers only the deadlines.
 */
export class TextsApart {
  #id = 0;
  #count = 0;
  /** By part. */
  #deadlines: Float64Array = new Float64Array(0);

  want({ id, part }: TextReference, deadline: number | undefined): void {
    if (part >= this.#deadlines.length) {
      const longer = new Float64Array(2 * (part + 1)).fill(UNWANTED);
      longer.set(this.#deadlines);
      this.#deadlines = longer;
    }
    this.#deadlines[part] = deadline ?? NEVER;
    this.#id = id;
    this.#count++;
  }

  /** Visits the wanted keys. Throws `Malformed`. */
  *walk(
    recordsOf: (id: number) => SnapshotRecords,
    visit: (saved: SavedText) => Translating<void> | null,
  ): Translating<void> {
    const records = recordsOf(this.#id);
    for (let left = this.#count; left > 0; yield null) {
      const record = yield* records.next();
      if (record === null) throw new Malformed(`${left} texts have no record`);
      const deadline = this.#deadlines[record.part] ?? UNWANTED;
      if (deadline === UNWANTED) continue;
      left--;
      const from = new ByteReader(record.payload);
      const [key, value] = [from.text(), from.text()];
      const rest = visit({ key, value, deadline: deadline === NEVER ? undefined : deadline });
      if (rest !== null) yield* rest;
    }
  }
}
