import type { RdbCodec, Slices } from '../rdb/codec.ts';
import { demand, Malformed } from '../rdb/malformed.ts';
import { type ModuleReader, type ModuleWriter, moduleCodec } from '../rdb/module.ts';
import type { RdbModule } from '../rdb/rdb-value.ts';
import { BloomFilter, FILTER_BYTES } from './filter.ts';
import { MAX_HALVINGS, problemOf, type SubFilter, total } from './layout.ts';

/** The encoding versions that have added the options, and the expansion. */
const WITH_OPTIONS = 2;
const WITH_EXPANSION = 4;
const EARLIER_EXPANSION = 2;

export const bloomRdb: RdbCodec<BloomFilter, RdbModule> = moduleCodec({
  name: 'MBbloom--',
  version: WITH_EXPANSION,
  save,
  load,
  spendLoad(costs, bytes) {
    costs.spendBytes(FILTER_BYTES);
    costs.spendSteps(bytes);
    costs.raw(bytes);
  },
});

function* save({ layout, bits }: BloomFilter, into: ModuleWriter): Slices {
  into.unsigned(total(layout, 'items'));
  into.unsigned(layout.subFilters.length);
  into.unsigned(layout.options);
  into.unsigned(layout.expansion);
  let start = 0;
  for (const sub of layout.subFilters) {
    into.unsigned(sub.capacity);
    into.double(sub.errorRate);
    into.unsigned(sub.hashes);
    into.double(sub.bitsPerItem);
    into.unsigned(8 * sub.bytes);
    into.unsigned(sub.power);
    yield* into.string(sub.bytes, [bits.view().subarray(start, start + sub.bytes)]);
    into.unsigned(sub.items);
    start += sub.bytes;
  }
}

function load(from: ModuleReader, version: number): BloomFilter {
  demand(
    version >= WITH_OPTIONS && version <= WITH_EXPANSION,
    `a Bloom filter of the encoding version ${version}`,
  );
  const [items, count, options] = [from.unsigned(), from.unsigned(), from.unsigned()];
  const expansion = version < WITH_EXPANSION ? EARLIER_EXPANSION : from.unsigned();
  demand(count <= MAX_HALVINGS, 'a damaged Bloom filter');
  const loaded = Array.from({ length: count }, () => loadSubFilter(from));
  const layout = { options, expansion, subFilters: loaded.map(([sub]) => sub) };
  const problem = problemOf(layout, items);
  if (problem !== null) throw new Malformed(problem);
  const filter = new BloomFilter(layout);
  let start = 0;
  for (const [, bytes] of loaded) {
    filter.write(start, bytes);
    start += bytes.length;
  }
  return filter;
}

function loadSubFilter(from: ModuleReader): [SubFilter, Buffer] {
  const [capacity, errorRate] = [from.unsigned(), from.double()];
  const [hashes, bitsPerItem] = [from.unsigned(), from.double()];
  const [bytes, power] = [from.unsigned() / 8, from.unsigned()];
  const bits = from.bytes();
  demand(bits.length === bytes, 'a damaged Bloom filter');
  return [{ capacity, errorRate, hashes, bitsPerItem, bytes, power, items: from.unsigned() }, bits];
}
