import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { Cells, cellBytes, OWNER_BYTES } from '../../../src/keyspace/tables/cells.ts';

/** Cells whose last four bytes repeat the number of their owner. */
class Marked {
  readonly #places: Map<number, readonly [number, number]> = new Map();
  readonly cells: Cells = new Cells({
    placed: (owner, slab, at) => this.#places.set(owner, [slab, at]),
  });

  add(owner: number, size: number): void {
    this.cells.allocate(owner, size);
    const [slab = 0, at = 0] = this.#places.get(owner) ?? [];
    this.cells.slab(slab).view.setInt32(at + size - 4, owner);
  }

  free(owner: number): void {
    const [slab = 0, at = 0] = this.#places.get(owner) ?? [];
    this.#places.delete(owner);
    this.cells.free(this.cells.slab(slab), at);
  }

  isIntact(): boolean {
    return [...this.#places].every(([owner, [number, at]]) => {
      const slab = this.cells.slab(number);
      return at < slab.end && slab.view.getInt32(at + slab.cellBytes - 4) === owner;
    });
  }
}

t.test('a cell is large enough, and wastes little', async (t) => {
  const sizes = Array.from({ length: 2000 }, (_, i) => OWNER_BYTES + i);
  t.ok(sizes.every((bytes) => cellBytes(bytes) >= bytes && cellBytes(bytes) % 8 === 0));
  t.ok(sizes.every((bytes) => cellBytes(bytes) - bytes < Math.max(8, bytes / 16)));
});

t.test('memory is given back, whichever cells are freed', async (t) => {
  const marked = new Marked();
  const random = new Prng(1, 2);
  const count = 250_000;
  for (let owner = 0; owner < count; owner++) marked.add(owner, owner % 2 === 0 ? 88 : 512);
  const full = marked.cells.bytes;
  t.ok(full >= count * 300 && full < count * 310);
  for (let owner = 0; owner < count; owner++) if (random.chance(0.9)) marked.free(owner);
  t.ok(marked.cells.bytes < full / 7);
  t.ok(marked.isIntact());
  for (let owner = count; owner < 2 * count; owner++) marked.add(owner, 96);
  t.ok(marked.isIntact(), 'also in slabs with the numbers of old ones');
});

t.test('a cell that comes and goes makes no slab after the first time', async (t) => {
  const marked = new Marked();
  marked.add(0, 16);
  const slab = marked.cells.slab(0);
  marked.free(0);
  marked.add(1, 16);
  t.equal(slab.end, 16);
});
