import { pack, unpack } from 'msgpackr';
import t from 'tap';
import {
  MAX_PACKED_BYTES,
  putNumbers,
  readNumbers,
} from '../../../src/replica/links/packed-numbers.ts';

const BORDERS = [0, 127, 128, 255, 256, 65535, 65536, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1];

t.test('numbers are msgpack, in both directions', async (t) => {
  const bytes = Buffer.alloc(MAX_PACKED_BYTES);
  t.same(unpack(bytes.subarray(0, putNumbers(bytes, 0, BORDERS))), BORDERS);
  t.same(readNumbers(pack([...BORDERS, true, false])), [...BORDERS, 1, 0]);
});

t.test('anything else is refused', async (t) => {
  for (const value of [1, 'a', [-1], [0.5], [2 ** 53], [Number.NaN], ['a'], [null], [[1]]]) {
    t.equal(readNumbers(pack(value)), null);
  }
  const whole = pack(BORDERS);
  for (let end = 0; end < whole.length; end++) t.equal(readNumbers(whole.subarray(0, end)), null);
  t.equal(readNumbers(Buffer.concat([whole, Buffer.of(0)])), null);
});
