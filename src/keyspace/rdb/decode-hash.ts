import { ListpackReader } from './listpack.ts';
import { demand } from './malformed.ts';
import type { RdbHash } from './rdb-value.ts';
import type { Reader } from './reader.ts';

/** The latest deadline a field can have: 2^48 - 2. */
const MAX_FIELD_DEADLINE = 0xfffffffffffe;

/**
 * Reads a hash with field deadlines, each before its field. With `relative` the earliest comes
 * first, and the others count from one less than it, so that 0 still means none.
 */
export function decodeDeadlineHash(reader: Reader, relative: boolean): RdbHash {
  const base = relative ? readBase(reader) - 1 : 0;
  const pairs: string[] = [];
  const deadlines: number[] = [];
  for (let left = reader.count(3); left > 0; left--) {
    const given = reader.length();
    deadlines.push(checked(given === 0 ? 0 : given + base));
    pairs.push(reader.text(), reader.text());
  }
  return hash(pairs, deadlines);
}

/** Reads a listpack of fields, values and deadlines, which count from the epoch. */
export function decodeDeadlineListpack(reader: Reader, withBase: boolean): RdbHash {
  if (withBase) readBase(reader);
  const elements = new ListpackReader(reader.bytes(), reader.allowance);
  const pairs: string[] = [];
  const deadlines: number[] = [];
  while (elements.more) {
    pairs.push(elements.text(), elements.text());
    deadlines.push(checked(elements.number()));
  }
  return hash(pairs, deadlines);
}

/** Reads Valkey's form: each field and value is followed by its deadline, or -1. */
export function decodeValkeyHash(reader: Reader): RdbHash {
  const pairs: string[] = [];
  const deadlines: number[] = [];
  for (let left = reader.count(10); left > 0; left--) {
    pairs.push(reader.text(), reader.text());
    const given = Number(reader.int64());
    demand(given >= -1, 'a negative deadline');
    // Here 0 means none, and deadlines end in the year 10889; Valkey has all 63 bits.
    deadlines.push(given === -1 ? 0 : Math.min(Math.max(given, 1), MAX_FIELD_DEADLINE));
  }
  return hash(pairs, deadlines);
}

function readBase(reader: Reader): number {
  const base = reader.int64();
  demand(typeof base === 'number' && base >= 0 && base <= MAX_FIELD_DEADLINE + 1, 'no time');
  return base;
}

function checked(deadline: number | bigint): number {
  demand(
    typeof deadline === 'number' && deadline >= 0 && deadline <= MAX_FIELD_DEADLINE,
    'a deadline beyond all times',
  );
  return deadline;
}

function hash(pairs: readonly string[], deadlines: readonly number[]): RdbHash {
  demand(deadlines.length > 0, 'an empty hash');
  return { type: 'hash', pairs, deadlines: deadlines.some((d) => d !== 0) ? deadlines : undefined };
}
