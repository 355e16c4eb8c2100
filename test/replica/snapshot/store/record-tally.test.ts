import t from 'tap';
import { readPiece } from '../../../../src/replica/snapshot/store/record.ts';
import { RecordTally } from '../../../../src/replica/snapshot/store/record-tally.ts';
import type { SnapshotEntry } from '../../../../src/world/snapshot-store.ts';
import { type SampleSnapshot, sampleSnapshot } from '../../../support/snapshot-transfer.ts';

/** The first problem with these entries, including their end; null: none. */
function problemWith(snapshot: SampleSnapshot, entries: readonly SnapshotEntry[]): string | null {
  const tally = new RecordTally(snapshot.stored.meta.facts);
  for (const entry of entries) {
    const piece = readPiece(entry);
    const problem = typeof piece === 'string' ? piece : tally.add(piece);
    if (problem !== null) return problem;
  }
  return tally.finish();
}

const SNAPSHOT = sampleSnapshot({
  snapshot: 5,
  records: 20,
  bytes: (i) => (i === 4 ? 300_000 : 30),
});
const { entries: ENTRIES } = SNAPSHOT;
/** Index of the second piece of the record that has three. */
const MIDDLE = ENTRIES.findIndex(({ key }) => key.readUInt16BE(19) === 1);

t.test('records that are all there are in order', (t) => {
  t.equal(problemWith(SNAPSHOT, ENTRIES), null);
  t.equal(problemWith(sampleSnapshot({ records: 0 }), []), null);
  t.end();
});

t.test('any entry that is missing is noticed', (t) => {
  for (let i = 0; i < ENTRIES.length; i++) {
    t.not(problemWith(SNAPSHOT, ENTRIES.toSpliced(i, 1)), null, `without entry ${i}`);
  }
  t.end();
});

t.test('any entry that comes twice is noticed', (t) => {
  ENTRIES.forEach((entry, i) => {
    t.not(problemWith(SNAPSHOT, ENTRIES.toSpliced(i, 0, entry)), null, `entry ${i} twice`);
  });
  t.end();
});

t.test('entries in another order are noticed', (t) => {
  t.match(problemWith(SNAPSHOT, ENTRIES.toReversed()), /order|piece/);
  t.end();
});

t.test('a record that ends after its first piece is noticed', (t) => {
  t.match(problemWith(SNAPSHOT, ENTRIES.slice(0, MIDDLE)), /truncated/);
  t.match(problemWith(SNAPSHOT, ENTRIES.toSpliced(MIDDLE, 1)), /piece is missing/);
  t.end();
});

t.test('of several records of one part the newest counts', (t) => {
  const older = sampleSnapshot({ index: 50, snapshot: 2, records: 20, bytes: () => 10 });
  const both = [...older.entries, ...ENTRIES].sort((a, b) => a.key.compare(b.key));
  t.equal(problemWith(SNAPSHOT, both), null);
  const lost = both.filter((entry) => entry !== ENTRIES[3]);
  t.match(problemWith(SNAPSHOT, lost), /do not match/);
  t.end();
});

t.test('records that nothing needs any more are no mistake', (t) => {
  const more = sampleSnapshot({ snapshot: 5, records: 23, bytes: (i) => (i === 4 ? 300_000 : 30) });
  t.equal(problemWith(SNAPSHOT, more.entries), null);
  t.end();
});

t.test('a record of a later snapshot is a mistake', (t) => {
  const later = sampleSnapshot({ snapshot: 6, records: 1 });
  t.match(problemWith(SNAPSHOT, later.entries), /not expected/);
  t.end();
});

t.test('as many records as there must be, but other ones, are a mistake', (t) => {
  const other = sampleSnapshot({ index: 7, snapshot: 5, records: 20 });
  t.match(problemWith(SNAPSHOT, other.entries), /do not match/);
  t.end();
});
