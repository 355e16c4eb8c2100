import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import {
  OFFSETS_AT,
  plainSegment,
  QUERY_AT,
  STREAMS,
  vectorSegment,
} from '../../../src/search/tables/kernels.ts';
import { SEED } from '../../support/seed.ts';

t.test('the kernels in WebAssembly and in JavaScript give the same bits', async (t) => {
  const random = new Prng(3, SEED);
  const numbers = Array.from(
    { length: 20_000 },
    () => (random.float() - 0.5) * 10 ** random.below(6),
  );
  for (const bits of [32, 64] as const) {
    for (const sums of ['squares', 'products'] as const) {
      const [fast, plain] = [vectorSegment, plainSegment].map((make) => {
        const segment = make({ bits, sums });
        segment.grow(2);
        segment.numbers.set(numbers);
        const { buffer } = segment.numbers;
        new Int32Array(buffer, OFFSETS_AT).set(
          Array.from({ length: STREAMS }, (_, row) => 4096 + row * 3072),
        );
        segment.sum(3072);
        return Buffer.from(buffer, 0, OFFSETS_AT).toString('hex');
      });
      t.same(fast, plain);
    }
  }
});

t.test('a segment keeps its numbers when it outgrows its memory', async (t) => {
  const segment = vectorSegment({ bits: 32, sums: 'products' });
  segment.numbers.fill(3, QUERY_AT / 4);
  for (const pages of [20, 1, 300]) segment.grow(pages);
  new Int32Array(segment.numbers.buffer, OFFSETS_AT, STREAMS).fill(1024);
  segment.sum(16);
  t.same([segment.numbers[0], segment.numbers.byteLength], [9, 322 * 65_536]);
});
