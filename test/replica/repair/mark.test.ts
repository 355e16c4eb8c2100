import t from 'tap';
import {
  decodeMark,
  encodeIdentity,
  encodeState,
  isBehind,
} from '../../../src/replica/repair/mark.ts';

const MARK = {
  clusterId: 'c'.repeat(32),
  nodeId: 7,
  secret: '0a'.repeat(32),
  contentVersion: 3,
  hardState: { term: 6, vote: 2 },
  index: 2 ** 40,
  term: 3,
  writtenInTerm: 5,
  bootId: 9,
  isClosed: false,
  hasPeers: true,
  waitsForDisk: true,
  needsLogin: true,
  floor: { index: 8, term: 4 },
};

t.test('a mark is read as it was written, or not at all', async (t) => {
  const bytes = encodeState(encodeIdentity(MARK), MARK);
  t.same(decodeMark(bytes), MARK);
  const spoiled = [...bytes.keys()].flatMap((at) => [
    bytes.subarray(0, at),
    ...[1, 128, 255].map((mask) => Buffer.from(bytes).fill(bytes[at] ^ mask, at, at + 1)),
  ]);
  t.same(new Set(spoiled.map(decodeMark)), new Set([null]));
});

t.test('lost entries are told from those that a leader has replaced', async (t) => {
  const behind = (term, lastTerm, more, has = false, mark = MARK, bootId = 9) => {
    const end = { hardState: { term, vote: 0 }, lastTerm, lastIndex: MARK.index + more };
    return isBehind({ ...end, has: () => has }, mark, bootId);
  };
  t.notOk(behind(5, 3, 0), 'the same end');
  t.ok(behind(5, 3, -1), 'one entry less');
  t.ok(behind(5, 2, 9), 'more entries of an older term');
  t.notOk(behind(6, 2, -1), 'a later leader has sent older entries');
  t.ok(behind(4, 4, 9), 'entries that had been replaced are back');
  t.notOk(behind(5, 4, 9, true), 'the mark lags');
  const unsynced = { ...MARK, waitsForDisk: false };
  t.ok(behind(5, 3, -1, false, unsynced), 'without fsync, a kill loses nothing');
  t.notOk(behind(5, 3, -1, false, unsynced, 10), 'but a power failure may');
});
