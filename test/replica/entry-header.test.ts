import t from 'tap';
import { EntryHeader } from '../../src/replica/entry-header.ts';

const ORIGIN = {
  node: 2147483647,
  incarnation: 2 ** 32 - 1,
  sequence: 2 ** 47 + 5,
  acknowledged: 2 ** 33,
};

function encoded(fields) {
  const header = Object.assign(new EntryHeader(), fields);
  const payload = Buffer.alloc(header.bytes + 1);
  header.write(payload, 0);
  payload[header.bytes] = '*'.charCodeAt(0);
  return payload;
}

t.test('every combination of fields is read as it was written', async (t) => {
  const parts = [
    { db: 16383 },
    { ...ORIGIN, protocol: 3 },
    { waited: 1500 },
    { user: 'caf\xe9' },
    { isShort: true },
  ];
  const read = new EntryHeader();
  for (let bits = 2 ** parts.length - 1; bits >= 0; bits--) {
    const fields = { db: 3, node: 0, waited: 0, user: '', isShort: false };
    Object.assign(fields, ...parts.filter((_, i) => (bits >> i) & 1));
    const payload = encoded(fields);
    t.equal(read.read(payload, 0), payload.length - 1);
    t.same(Object.fromEntries(Object.keys(fields).map((name) => [name, read[name]])), fields);
  }
});

t.test('the bytes are fixed, and a plain entry is that of level 1', async (t) => {
  const hex = (fields) => encoded(fields).subarray(8).toString('hex');
  t.equal(hex({ db: 255 }), 'ff2a');
  t.equal(
    hex({ db: 258, node: 1, incarnation: 2, sequence: 3, acknowledged: 4, waited: 5, user: 'u' }),
    '02 01 01 07 01000000 02000000 030000000000 040000000000 050000000000 01000000 75 2a'.replaceAll(
      ' ',
      '',
    ),
  );
});

t.test('a later version or flag is refused', async (t) => {
  for (const [at, value] of [
    [9, 2],
    [11, 128],
  ]) {
    const payload = encoded({ isShort: true });
    payload[at] = value;
    t.throws(() => new EntryHeader().read(payload, 0), /unknown entry header.*Upgrade balsa/);
  }
});
