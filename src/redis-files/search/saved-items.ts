import { Allowance, demand } from '../../keyspace/rdb/malformed.ts';
import { ITEM_DOUBLE, ITEM_END, ITEM_FLOAT, ITEM_STRING } from '../../keyspace/rdb/module.ts';
import { Reader } from '../../keyspace/rdb/reader.ts';

/** Null: a float, which no known layout has. */
export type SavedItem = bigint | string | number | null;

/** The items of a module's record. Each tells its type, so reading can go on after a part that is unknown. */
export class SavedItems {
  readonly all: SavedItem[] = [];
  /** The place of the next one. */
  at = 0;

  constructor(bytes: Buffer) {
    const reader = new Reader(bytes, 0, bytes.length, new Allowance());
    for (let opcode = reader.length(); opcode !== ITEM_END; opcode = reader.length()) {
      if (opcode === ITEM_STRING) this.all.push(reader.text());
      else if (opcode === ITEM_DOUBLE) this.all.push(reader.double());
      else if (opcode !== ITEM_FLOAT) this.all.push(BigInt(reader.unsigned()));
      else {
        reader.raw(4);
        this.all.push(null);
      }
    }
  }

  /** One beyond 2^53 is rounded. */
  unsigned(): number {
    return Number(this.#next('bigint'));
  }

  skipIntegers(count: number): void {
    for (let left = count; left > 0; left--) this.#next('bigint');
  }

  double(): number {
    return Number(this.#next('number'));
  }

  text(): string {
    return String(this.#next('string'));
  }

  #next(type: 'bigint' | 'number' | 'string'): SavedItem | undefined {
    const item = this.all[this.at++];
    demand(typeof item === type, 'an unknown layout');
    return item;
  }
}
