import t from 'tap';
import { EVERYTHING, LockTable } from '../../../src/slots/commit/lock-table.ts';

const CLAIMS = [[1], [2], [1, 2], [2, 2, 3], 'all'].flatMap((slots) =>
  [false, true].map((isShared) => ({ slots, isShared })),
);
const slotsOf = ({ slots }) => (slots === 'all' ? [1, 2, 3] : slots);
const excludes = (a, b) =>
  !(a.isShared && b.isShared) && slotsOf(a).some((slot) => slotsOf(b).includes(slot));

t.test('claims conflict if they share a slot and one writes', async (t) => {
  const table = new LockTable();
  const wrong = [];
  for (const first of CLAIMS) {
    table.add(first);
    for (const second of CLAIMS.filter((one) => one !== first)) {
      table.add(second);
      for (const claim of CLAIMS) {
        const expected = [first, second].filter((held) => excludes(held, claim));
        const found = table.conflict(claim);
        if (found === undefined ? expected.length > 0 : !expected.includes(found))
          wrong.push({ first, second, claim });
        if (table.conflict(claim, first) !== expected.find((held) => held !== first))
          wrong.push({ own: first, second, claim });
      }
      table.delete(second);
    }
    table.delete(first);
  }
  t.same(wrong, []);
  t.equal(table.size, 0);
});

t.test('a claim without slots meets no lock', async (t) => {
  const table = new LockTable();
  table.add(EVERYTHING);
  t.equal(table.conflict({ slots: [], isShared: false }), undefined);
});

t.test('claims are listed in the order of their arrival', async (t) => {
  const table = new LockTable();
  for (const claim of CLAIMS.toReversed()) table.add(claim);
  table.delete(CLAIMS[0]);
  t.same(table.all(), CLAIMS.slice(1).reverse());
});

t.test('a shared lock excludes readers once a key under it is due to expire', async (t) => {
  const table = new LockTable();
  const lock = { slots: [1], isShared: true, until: 5 };
  table.add(lock);
  const conflictAt = (time, counts) =>
    table.conflict({ slots: [1], isShared: true }, undefined, counts, time);
  t.same([conflictAt(4), conflictAt(5), conflictAt(5, () => false)], [undefined, lock, undefined]);
});
