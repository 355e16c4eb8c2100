import t from 'tap';
import { asNodeId } from '../../../src/base/ids.ts';
import { Prng } from '../../../src/base/prng.ts';
import { FRAME_HEAD_BYTES } from '../../../src/replica/links/frame.ts';
import { AMPLE, type SpaceReport, SpaceReports } from '../../../src/replica/space/reports.ts';

const PEER = asNodeId(2);
const LOW: SpaceReport = {
  state: 'low',
  disk: 'full',
  limit: 5,
  largestEntry: 7,
  leastGain: 9,
  capacity: 11,
  excused: [3],
};

function linked(level: number): { reports: SpaceReports; sent: Buffer[] } {
  const sent: Buffer[] = [];
  const send = ([frame]: Buffer[]) => sent.push(frame.subarray(FRAME_HEAD_BYTES));
  return { reports: new SpaceReports({ all: () => [{ level, send, flush() {} }] }), sent };
}

t.test('a report counts until it is withdrawn or old', async (t) => {
  const { reports, sent } = linked(3);
  for (const [now, own] of [null, LOW, LOW, null, null].entries()) reports.exchange(own, now);
  const heard = sent.map((header) => reports.heard(PEER, header, 0) && reports.of(PEER));
  t.same(heard, [LOW, AMPLE]);
  reports.heard(PEER, sent[0], 0);
  reports.exchange(null, 10_000);
  t.equal(reports.of(PEER), AMPLE);
});

t.test('an older build gets none', async (t) => {
  const { reports, sent } = linked(2);
  reports.exchange(LOW, 0);
  t.same(sent, []);
});

t.test('a damaged report is rejected, or has whole numbers', async (t) => {
  const { reports, sent } = linked(3);
  const random = new Prng(0, Number(process.env['SEED'] ?? 1));
  reports.exchange(LOW, 0);
  const numbers = Array.from({ length: 5000 }, () => {
    const header = Buffer.from(sent[0]).subarray(0, random.below(56));
    header[random.below(48)] = random.below(256);
    reports.heard(PEER, header, 0);
    if (reports.of(PEER) === AMPLE) return [];
    const { limit, largestEntry, leastGain, capacity, excused } = reports.of(PEER);
    return [limit, largestEntry, leastGain, capacity, ...excused];
  });
  t.ok(numbers.flat().every((number) => Number.isSafeInteger(number) && number >= 0));
});
