import { randomBytes } from 'node:crypto';
import t from 'tap';
import { accelerateCrc32c, crc32c } from '../../raftlog/index.ts';
import { useNativeCrc } from '../../src/world/native-crc.ts';

const BYTES = randomBytes(70_000).subarray(5);

/** Pieces this short stay in JavaScript. */
function inPieces(from: number, to: number, seed: number): number {
  let crc = seed;
  for (let at = from; at < to; at += 100) crc = crc32c(BYTES, at, Math.min(to, at + 100), crc);
  return crc;
}

const skip = useNativeCrc() ? false : '@node-rs/crc32 is not installed for this platform';

t.test('the native CRC is the built-in one', { skip }, async (t) => {
  const wrong = [];
  for (const length of [511, 512, 513, 767, 768, 769, 4097, 24_576, 65_537]) {
    for (const seed of [0, 1, 0x80000000, 0xffffffff, -2]) {
      for (let from = 0; from < 9; from++) {
        if (crc32c(BYTES, from, from + length, seed) !== inPieces(from, from + length, seed))
          wrong.push([from, length, seed]);
      }
    }
  }
  t.same(wrong, []);
});

t.test('a function that computes something else is not used', async (t) => {
  t.notOk(accelerateCrc32c((bytes) => crc32c(bytes, 0, bytes.length, 0)));
  t.equal(crc32c(BYTES, 0, 5000, 7), inPieces(0, 5000, 7));
});
