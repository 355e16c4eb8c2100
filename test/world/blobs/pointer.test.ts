import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { packPointer, unpackPointer } from '../../../src/world/blobs/pointer.ts';

t.test('a pointer is read back, unless it is changed, cut or at another key', async (t) => {
  const random = new Prng(Number(process.env['SEED'] ?? 1));
  const number = (): number => random.below(2 ** 16) * 2 ** 16 + random.below(2 ** 16);
  const wrong: string[] = [];
  for (let round = 0; round < 5000; round++) {
    const key = Buffer.from(`key ${number()}`);
    const pointer = { file: number() * 999, offset: number(), length: number(), sum: number() };
    const bytes = packPointer(key, pointer);
    const at = random.below(bytes.length);
    const changed = Buffer.from(bytes);
    changed[at] = (bytes[at] ?? 0) ^ (1 + random.below(255));
    const found = [bytes, changed, bytes.subarray(0, at)].map((each) => unpackPointer(key, each));
    found.push(unpackPointer(key.subarray(1), bytes));
    if (JSON.stringify(found) !== JSON.stringify([pointer, null, null, null])) {
      wrong.push(bytes.toString('hex'));
    }
  }
  t.same(wrong, []);
});
