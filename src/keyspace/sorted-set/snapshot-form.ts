import { HIGHEST_LIMITS } from '../limits.ts';
import { type ByteReader, Malformed } from '../snapshot/byte-reader.ts';
import type { ByteWriter } from '../snapshot/byte-writer.ts';
import type { Changes } from '../snapshot/changes.ts';
import {
  type PageSetting,
  pageBits,
  readLayout,
  type TableFilling,
  type TableLayout,
  TableLoader,
  TableParts,
} from '../snapshot/table-parts.ts';
import type { LoadContext, ValueForm, ValueLoader } from '../snapshot/value-form.ts';
import { KIND_SORTED_SET } from '../snapshot/value-parts.ts';
import type { KeyTable } from '../tables/key-table.ts';
import { type Large, LargeBuilding } from './large.ts';
import { newScores } from './ranked-nodes.ts';
import { SortedSet } from './sorted-set.ts';
import { UnsortedSet } from './unsorted-set.ts';

/*
 * An element is its member, a text, and its score, a double. A whole set is a byte, SMALL or LARGE;
 * the number of elements, a varint; then the elements: of a small set in set order, of a large one,
 * whole or in pages, in number order.
 */
const SMALL = 0;
const LARGE = 1;
const SCORE_BYTES = 8;

type Table = KeyTable<number>;

function write(into: ByteWriter, member: string, score: number): void {
  into.text(member);
  into.double(score);
}

function readScore(from: ByteReader): number {
  const score = from.double();
  if (Number.isNaN(score)) throw new Malformed('a score that is no number');
  return score;
}

function fillTable(table: Table, from: ByteReader, count: number): void {
  for (let i = 0; i < count; i++) {
    const member = from.text();
    if (table.find(member) !== -1) throw new Malformed('a member that is there twice');
    table.add(member, readScore(from));
  }
}

class SortedSetParts extends TableParts {
  readonly kind = KIND_SORTED_SET;
  readonly #table: Table;

  constructor(changes: Changes, table: Table, setting: PageSetting) {
    super(changes, table.entries, setting);
    this.#table = table;
  }

  protected encodeEntries(from: number, to: number, into: ByteWriter): void {
    const { entries } = this.#table;
    for (let at = from; at < to; at++) write(into, entries.key(at), entries.value(at));
  }
}

function partsOf({ large }: SortedSet, changes: Changes): SortedSetParts | undefined {
  if (large === undefined) return undefined;
  if (large.parts instanceof SortedSetParts) return large.parts;
  const { entries } = large.table;
  const bits = pageBits(entries, (at) => entries.key(at).length + 1 + SCORE_BYTES);
  if (bits === undefined) return undefined;
  const parts = new SortedSetParts(changes, large.table, { bits }).enlist();
  large.parts = parts;
  return parts;
}

function encode(value: SortedSet, into: ByteWriter): void {
  const { large, size } = value;
  into.byte(large === undefined ? SMALL : LARGE);
  into.varint(size);
  if (large === undefined) {
    value.forEach((member, score) => {
      write(into, member, score);
    });
    return;
  }
  const { entries } = large.table;
  for (let at = 0; at < size; at++) write(into, entries.key(at), entries.value(at));
}

function decode(from: ByteReader, { hash }: LoadContext): SortedSet {
  const form = from.byte();
  const count = from.varint();
  if (form === LARGE) {
    const building = new LargeBuilding(hash);
    fillTable(building.table, from, count);
    return SortedSet.ofLarge(hash, building.finish());
  }
  const members: string[] = [];
  const scores = newScores();
  for (let i = 0; i < count; i++) {
    members.push(from.text());
    scores.push(readScore(from));
  }
  const value = SortedSet.ofSorted(hash, members, scores, HIGHEST_LIMITS);
  if (form !== SMALL || value.large !== undefined) {
    throw new Malformed('a sorted set of unknown encoding');
  }
  return value;
}

class SortedSetLoader extends TableLoader {
  readonly layout: TableLayout;

  constructor(filling: TableFilling) {
    super(filling);
    this.layout = filling.layout;
  }
}

/** In place of a loader whose value is only to be written elsewhere. */
export function withoutSorting(loader: ValueLoader): ValueLoader | UnsortedSet {
  return loader instanceof SortedSetLoader ? new UnsortedSet(loader.layout) : loader;
}

/** Sorted sets in snapshots: those with many elements are split into pages. */
export const sortedSetForm: ValueForm<SortedSet> = {
  kind: KIND_SORTED_SET,
  parts: partsOf,
  attached: (value) => value.large?.parts,
  encode,
  decode,
  load: (id, header, { changes, hash }) => {
    const layout = readLayout(header);
    const building = new LargeBuilding(hash);
    const { table } = building;
    const parts = new SortedSetParts(changes, table, { bits: layout.bits, id });
    return new SortedSetLoader({
      layout,
      parts,
      fill: (from, count) => fillTable(table, from, count),
      finish: () => {
        const large: Large = building.finish();
        large.parts = parts;
        return SortedSet.ofLarge(hash, large);
      },
    });
  },
};
