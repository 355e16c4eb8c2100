import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { unsnap } from '../../../src/world/level-files/snappy.ts';
import { SEED } from '../../support/seed.ts';

t.test('Snappy is unpacked', async (t) => {
  const literal = Buffer.from([5, 4 << 2, ...Buffer.from('hello')]);
  t.equal(unsnap(literal)?.toString(), 'hello');
  // abc, then nine bytes from three back: a copy that overlaps itself.
  const copies = Buffer.from([12, 2 << 2, ...Buffer.from('abc'), ((9 - 4) << 2) | 1, 3]);
  t.equal(unsnap(copies)?.toString(), 'abcabcabcabc');
  const wide = Buffer.from([6, 2 << 2, ...Buffer.from('abc'), (2 << 2) | 2, 3, 0]);
  t.equal(unsnap(wide)?.toString(), 'abcabc');
  const long = Buffer.concat([Buffer.from([200, 1, 60 << 2, 199]), Buffer.alloc(200, 'x')]);
  t.equal(unsnap(long)?.length, 200);
});

t.test('what Snappy has not packed is not unpacked', async (t) => {
  for (const bytes of [
    [5, 4 << 2, 1],
    [1, 4 << 2, 1, 2, 3, 4, 5],
    [9, 2 << 2, 1, 2, 3, (2 << 2) | 1, 9],
    [9, (2 << 2) | 1, 0],
    [255, 255, 255, 255, 15, 0],
    [3, 63 << 2, 1],
    [5],
  ]) {
    t.equal(unsnap(Buffer.from(bytes)), null, `${bytes}`);
  }
});

t.test(
  'random bytes are refused, or give their stated length and touch nothing far beyond',
  async (t) => {
    const random = new Prng(SEED, 1);
    const memory = Buffer.alloc(64);
    const outcomes = new Set();
    for (let i = 0; i < 200_000; i++) {
      const length = random.below(20);
      const rest = Array.from({ length: random.below(8) }, () => random.below(i % 2 ? 16 : 256));
      memory.fill(0xaa);
      const plain = unsnap(Buffer.from([length, ...rest]), () => memory);
      const isTidy = memory.subarray(length + 3).every((byte) => byte === 0xaa);
      outcomes.add(`${plain === null ? 'refused' : plain.length === length} ${isTidy}`);
    }
    t.same([...outcomes].sort(), ['refused true', 'true true']);
  },
);
