import t from 'tap';
import { cutRecord, valueSumOf } from '../../../../src/replica/snapshot/store/record.ts';
import { sumOf } from '../../../../src/world/blobs/pointer.ts';

t.test('the checksum of a blob follows from that of its piece', async (t) => {
  const place = { id: 7, part: 3, snapshot: 2 };
  const payload = Buffer.alloc(300_001, 'not all the same');
  const sums: { derived: number; read: number }[] = [];
  cutRecord({ generation: 1, place, payload }, (key, value) => {
    sums.push({ derived: valueSumOf(key, value), read: sumOf(value) });
  });
  t.equal(sums.length, 3);
  for (const { derived, read } of sums) t.equal(derived, read);
});
