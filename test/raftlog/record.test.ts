import t from 'tap';
import { recordCrc32c } from '../../raftlog/bytes.ts';
import {
  checkRecord,
  checkRecordHeader,
  checkRecords,
  payloadStart,
  RECORD_HEADER_BYTES,
  recordBytes,
  recordChain,
  recordIndex,
  recordKind,
  recordTerm,
  sealRecord,
} from '../../raftlog/record.ts';
import { encode } from './log-fixture.ts';

function record(text: string, chain = 0): Buffer {
  const payload = Buffer.from(text);
  const bytes = Buffer.alloc(5 + RECORD_HEADER_BYTES + payload.length, 0xee);
  payload.copy(bytes, payloadStart(5));
  sealRecord(bytes, 5, 2 ** 40 + 3, 2 ** 33, 200, payload.length, chain);
  return bytes;
}

t.test('sealRecord writes what the readers read', async (t) => {
  const bytes = record('hello');
  t.equal(recordBytes(bytes, 5), RECORD_HEADER_BYTES + 5);
  t.equal(recordIndex(bytes, 5), 2 ** 40 + 3);
  t.equal(recordTerm(bytes, 5), 2 ** 33);
  t.equal(recordKind(bytes, 5), 200);
  t.equal(checkRecord(bytes, 5, bytes.length, 0), recordChain(bytes, 5));
});

t.test('checkRecord accepts an empty payload', async (t) => {
  const bytes = record('');
  t.not(checkRecord(bytes, 5, bytes.length, 0), -1);
});

t.test('checkRecord refuses every change of one bit', async (t) => {
  const bytes = record('some payload');
  for (let at = 5; at < bytes.length; at++) {
    for (let bit = 0; bit < 8; bit++) {
      bytes[at] = (bytes[at] as number) ^ (1 << bit);
      if (checkRecord(bytes, 5, bytes.length, 0) !== -1) t.fail(`byte ${at}, bit ${bit}`);
      bytes[at] = (bytes[at] as number) ^ (1 << bit);
    }
  }
  t.not(checkRecord(bytes, 5, bytes.length, 0), -1);
});

t.test('checkRecord refuses a record that is cut short anywhere', async (t) => {
  const bytes = record('some payload');
  for (let end = 5; end < bytes.length; end++) t.equal(checkRecord(bytes, 5, end, 0), -1);
});

t.test('checkRecord refuses a record behind another predecessor', async (t) => {
  const bytes = record('x', 1234);
  t.equal(checkRecord(bytes, 5, bytes.length, 1235), -1);
  t.not(checkRecord(bytes, 5, bytes.length, 1234), -1);
});

for (const count of [1, 7, 8, 20]) {
  t.test(`a run of ${count} records is refused after any damage`, async (t) => {
    const first = 0xfedcba98;
    const records: Buffer[] = [];
    for (let i = 0, chain = first; i < count; i++) {
      const next = record('x'.repeat(i), chain).subarray(5);
      records.push(next);
      chain = recordChain(next, 0);
    }
    const run = Buffer.concat(records);
    const starts = records.map((_, i) => Buffer.concat(records.slice(0, i)).length);
    t.same(checkRecords(run, count, first), starts);
    t.equal(checkRecords(run, count, first + 1), null, 'after another entry');
    for (const wrong of [count - 1, count + 1]) t.equal(checkRecords(run, wrong, first), null);
    const damaged = [...run.keys()].flatMap((at) => [
      run.subarray(0, at),
      ...[1, 128].map((bit) => run.map((byte, i) => (i === at ? byte ^ bit : byte))),
    ]);
    t.same(
      damaged.filter((bytes) => checkRecords(bytes, count, first) !== null),
      [],
    );
  });
}

t.test('a run may be empty, end without a payload, or be too large to check at once', async (t) => {
  for (const texts of [[], Array(8).fill(''), Array(8).fill('x'.repeat(70_000))])
    t.equal(checkRecords(encode(1, 1, texts, 0), texts.length, 0)?.length, texts.length);
});

t.test('a count that the bytes cannot hold is refused before anything is allocated', async (t) => {
  t.equal(checkRecords(record('x'), 2 ** 32, 0), null);
});

t.test(
  'a header with unknown flags or an unsafe number is refused despite its checksum',
  async (t) => {
    const isAcceptedWith = (at) => {
      const bytes = encode(1, 1, [''], 0);
      bytes[at] = 0x40;
      bytes.writeUInt32LE(recordCrc32c(bytes, 0, 8, 32, 0) >>> 0, 4);
      return checkRecordHeader(bytes, 0);
    };
    t.ok(isAcceptedWith(12), 'any kind');
    t.same([13, 14, 15, 23, 31].filter(isAcceptedWith), []);
  },
);
