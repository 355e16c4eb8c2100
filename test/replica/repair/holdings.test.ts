import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { UNKNOWN_INDEX } from '../../../src/raft/floor.ts';
import { FRAME_HEAD_BYTES } from '../../../src/replica/links/frame.ts';
import { holdingsFrame, readHoldings } from '../../../src/replica/repair/holdings.ts';
import { planRefill } from '../../../src/replica/repair/plan.ts';

t.test('holdings arrive as sent, and garbled ones lead to no impossible plan', async (t) => {
  const runs = [
    { first: 1, last: 4, term: 1, previousTerm: 0 },
    { first: 5, last: 9, term: 2, previousTerm: null },
  ];
  const holdings = { floor: { index: UNKNOWN_INDEX, term: 2 }, leads: null, runs };
  const header = holdingsFrame(holdings).subarray(FRAME_HEAD_BYTES);
  t.same(readHoldings(header), holdings);
  const random = new Prng(1, 1);
  const own = { base: 2, last: 3, termAt: (index) => (index === 2 || index === 3 ? 1 : undefined) };
  const firsts = new Set();
  for (let i = 0; i < 20_000; i++) {
    const bytes = Buffer.from(header.subarray(0, i % 4 === 0 ? random.below(96) : 96));
    bytes[random.below(96)] = random.below(256);
    const plan = planRefill(own, readHoldings(bytes)?.runs ?? [], { index: 9, term: 2 });
    if (plan.kind === 'fetch') firsts.add(plan.span.first);
  }
  t.ok(firsts.has(4) && [...firsts].every((first) => first === 3 || first === 4));
});
