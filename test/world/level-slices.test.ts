import t from 'tap';
import { endOfSlice } from '../../src/world/level-slices.ts';

const keyOf = (i: number): Buffer => Buffer.from(`record ${String(i).padStart(4, '0')}`);
const RANGE = { from: Buffer.from('a'), to: Buffer.from('z') };

/** The sizes of the slices of a store whose records have these sizes. */
async function slices(sizes: readonly number[], most: number): Promise<number[]> {
  const approximateSize = async (from: Buffer, to: Buffer): Promise<number> =>
    sizes
      .filter((_, i) => keyOf(i).compare(from) >= 0 && keyOf(i).compare(to) < 0)
      .reduce((sum, size) => sum + size, 0);
  const found: number[] = [];
  for (let from: Buffer = RANGE.from; from !== RANGE.to; ) {
    const to = await endOfSlice({ approximateSize }, { from, to: RANGE.to }, most);
    found.push(await approximateSize(from, to));
    from = to;
  }
  return found;
}

t.test('slices cover the range, and each is between half and all of the limit', async (t) => {
  const found = await slices(new Array<number>(50).fill(10), 100);
  t.equal(
    found.reduce((sum, size) => sum + size),
    500,
  );
  t.ok(found.every((size, i) => size <= 100 && (size >= 50 || i === found.length - 1)));
});

t.test('a record that is larger than a slice is not divided', async (t) => {
  t.same(await slices([10, 500, 10], 100), [510, 10]);
  t.same(await slices([], 100), [0]);
});
