import t from 'tap';
import { crc32c } from '../../raftlog/bytes.ts';
import { inspectLog } from '../../raftlog/index.ts';
import { segmentPath } from '../../raftlog/segments/names.ts';
import { systemError } from '../support/faulty-files.ts';
import { baseAt, craftedFile, diskWith, flipped } from './crafted-files.ts';
import { PATH, reopen, textsOf } from './log-fixture.ts';

const [S0, S1, S2] = [0, 1, 2].map((number) => segmentPath(PATH, number));
const head = (fields = {}) => craftedFile({ part: 'head', ...fields });

/** Segment N has the entries 2N + 1 and 2N + 2. */
function segment(number: number, fields = {}): Buffer {
  const part = number === 0 ? 'first' : 'next';
  const header = { part, generation: number, base: baseAt(2 * number), ...fields };
  return craftedFile(header, { first: 2 * number + 1, last: 2 * number + 2 });
}

/** A log of three segments, in which some files are replaced or missing. */
function logWith(changes = {}) {
  return diskWith({
    [PATH]: head(),
    [S0]: segment(0),
    [S1]: segment(1),
    [S2]: segment(2),
    ...changes,
  });
}

function refusal(changes) {
  return inspectLog(logWith(changes), PATH, ({ error }) => error);
}

function ofVersion9(bytes: Buffer): Buffer {
  bytes.writeUInt32LE(9, 8);
  bytes.writeUInt32LE(crc32c(bytes, 16, 128, crc32c(bytes, 0, 12, 0)), 12);
  return bytes;
}

t.test('the log that the other cases change opens without a note on its head', async (t) => {
  const log = reopen(logWith());
  t.equal(textsOf(log), '1 2 3 4 5 6');
  t.notMatch(log.recovered.notes.join(), /rebuilt/);
});

t.test('the head says where the log begins, whatever lies before that', async (t) => {
  t.equal(textsOf(reopen(logWith({ [PATH]: head({ base: baseAt(1) }) }))), '2 3 4 5 6');
  const later = head({ generation: 1, base: baseAt(3) });
  t.equal(textsOf(reopen(logWith({ [PATH]: later, [S0]: Buffer.alloc(9) }))), '4 5 6');
});

t.test('a head that is lost or belongs elsewhere is rebuilt from the segments', async (t) => {
  const late = { generation: 2, base: baseAt(4) };
  const others = [head({ ...late, nodeId: 8 }), head({ ...late, clusterId: 'other' }), segment(2)];
  for (const other of [null, ...others]) {
    const log = reopen(logWith({ [PATH]: other }));
    t.equal(textsOf(log), '1 2 3 4 5 6');
    t.match(log.recovered.notes[0], /rebuilt from the segments/);
  }
});

t.test('a replacement of the log counts, although a crash has kept the old head', async (t) => {
  const replacement = craftedFile({ part: 'first', generation: 2, base: baseAt(9) });
  for (const old of [head(), null]) {
    const log = reopen(logWith({ [PATH]: old, [S2]: replacement }));
    t.same([log.firstIndex, log.lastIndex], [10, 9]);
  }
});

t.test('a head without the segment that it names is corruption', async (t) => {
  const missing = { code: 'RAFTLOG_CORRUPT', message: /the segment is missing/ };
  t.match(refusal({ [S0]: null, [S1]: null, [S2]: null }), missing);
  t.match(refusal({ [PATH]: head({ generation: 3, base: baseAt(6) }) }), missing);
});

t.test('a base that the segments do not have is corruption', async (t) => {
  const heads = [
    head({ generation: 1, base: baseAt(1) }),
    head({ base: { index: 7, term: 1, chain: 0 } }),
    head({ base: { ...baseAt(1), chain: 5 } }),
  ];
  for (const bytes of heads)
    t.match(refusal({ [PATH]: bytes }), { message: /the base, entry \d, is missing/ });
});

t.test('damage before the base is reported as what it is', async (t) => {
  const changes = {
    [PATH]: head({ generation: 2, base: baseAt(6) }),
    [S2]: flipped(segment(2), 20),
  };
  t.match(refusal(changes), { message: /fails its checksum \(R5\): \d+ bytes/, file: S2 });
  const contradicting = craftedFile(
    { part: 'next', generation: 2, base: baseAt(4) },
    { first: 6, last: 6 },
  );
  t.match(refusal({ ...changes, [S2]: contradicting }), { message: /\(R17\)/ });
});

t.test('a segment must continue the entries, term and vote of the one before', async (t) => {
  const changes = [
    { base: { ...baseAt(4), index: 5 } },
    { base: { ...baseAt(4), chain: 5 } },
    { hardState: { term: 0, vote: 0 } },
    { hardState: { term: 1, vote: 7 } },
  ];
  for (const fields of changes)
    t.match(refusal({ [S2]: segment(2, fields) }), {
      message: /the next segment follows/,
      file: S1,
    });
});

t.test("another node's segment is refused, and none of its entries is shown", async (t) => {
  const files = logWith({ [PATH]: null, [S1]: segment(1, { nodeId: 8 }) });
  inspectLog(files, PATH, ({ error, log }) => {
    t.match(error, { code: 'RAFTLOG_CORRUPT', message: /header of another segment/, file: S1 });
    t.equal(log.scan.table.last, 2);
  });
});

t.test('nothing is cut off a segment that another one follows', async (t) => {
  const torn = Buffer.concat([segment(1), Buffer.from('torn')]);
  t.match(refusal({ [S1]: torn }), {
    message: RegExp(`a later segment says ${torn.length} bytes`),
  });
});

t.test('a head or a segment of an unknown format is refused as such', async (t) => {
  for (const changes of [{ [PATH]: ofVersion9(head()) }, { [S2]: ofVersion9(segment(2)) }])
    t.match(refusal(changes), { code: 'RAFTLOG_VERSION', message: /format version 9/ });
});

t.test('a log without any readable header is corrupt, and has no header', async (t) => {
  const files = diskWith({ [S0]: flipped(segment(0), 20) });
  t.throws(() => reopen(files), { code: 'RAFTLOG_CORRUPT', file: S0 });
});

t.test('a segment whose base was truncated cannot become the first', async (t) => {
  const header = { part: 'next', generation: 2, base: baseAt(4) };
  const files = logWith({ [S2]: craftedFile(header, { first: 4, last: 5, truncates: true }) });
  t.same(
    inspectLog(files, PATH, ({ segments }) => segments.all.map(({ canBeFirst }) => canBeFirst)),
    [true, true, false],
  );
});

t.test('a segment whose size cannot be read is named', async (t) => {
  const files = logWith();
  t.capture(Object.getPrototypeOf(files.open(S0, { create: false })), 'size', () => {
    throw systemError('EIO', 'size');
  });
  t.throws(() => reopen(files), { file: S0 });
});

t.test('segments before the head stay if that cannot be made durable', async (t) => {
  const files = logWith({ [PATH]: head({ generation: 1, base: baseAt(3) }) });
  const open = files.open.bind(files);
  files.open = (path, options) => {
    if (path === PATH && options.create) throw systemError('EIO', path);
    return open(path, options);
  };
  t.match(reopen(files).recovered.notes.join(), /writing the head/);
  t.ok(files.exists(S0));
});

t.test('a rebuilt head has the content version of the newest segment', async (t) => {
  const files = logWith({ [PATH]: null, [S2]: segment(2, { contentVersion: 3 }) });
  t.equal(
    inspectLog(files, PATH, ({ log }) => log.header.contentVersion),
    3,
  );
});

t.test('bytes and batches are counted over all segments', async (t) => {
  const counts = inspectLog(logWith(), PATH, ({ bytes, log }) => [bytes, log.scan.batches]);
  t.same(counts, [3 * segment(0).length, 3]);
});
