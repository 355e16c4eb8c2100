import t from 'tap';
import { crc32c } from '../../raftlog/index.ts';
import { reseededCrc32c } from '../../src/base/crc-reseed.ts';
import { Prng } from '../../src/base/prng.ts';
import { SEED } from '../support/seed.ts';

t.test('a checksum with another seed equals that of reading the bytes again', async (t) => {
  const random = new Prng(SEED, 1);
  const bytes = Uint8Array.from({ length: 2 ** 18 }, () => random.below(256));
  for (const length of [0, 1, 3, 8192, 10_002, 65_538, bytes.length - 1, bytes.length]) {
    const seeds = [0, 0xffffffff, random.below(2 ** 32), random.below(2 ** 32)];
    const sums = seeds.map((seed) => crc32c(bytes, 0, length, seed));
    for (const [i, seed] of seeds.entries()) {
      const derived = seeds.map((other) => reseededCrc32c(sums[i] as number, length, seed, other));
      t.same(derived, sums, `${length} bytes`);
    }
  }
});
