import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import { keySlot, slotOfKey } from '../../src/slots/key-slot.ts';
import {
  countSlots,
  formatRanges,
  isOrdered,
  normalized,
  rangeAt,
  segments,
  slotsOf,
  within,
  without,
} from '../../src/slots/ranges.ts';

const ALL = Array.from({ length: 24 }, (_, slot) => slot);
const rangesOf = (slots) => normalized(slots.map((slot) => ({ first: slot, last: slot })));

t.test('ranges behave like the sets of their slots', async (t) => {
  const random = new Prng(1, 2);
  for (let round = 0; round < 200; round++) {
    const [a, b] = [0, 1].map(() => ALL.filter(() => random.chance(0.6)));
    t.same(
      [
        [...slotsOf(within(rangesOf(a), rangesOf(b)))],
        [...slotsOf(without(rangesOf(a), rangesOf(b)))],
        ALL.filter((slot) => rangeAt(rangesOf(a), slot) !== undefined),
        countSlots(rangesOf([...b, ...a])),
      ],
      [
        a.filter((slot) => b.includes(slot)),
        a.filter((slot) => !b.includes(slot)),
        a,
        new Set([...a, ...b]).size,
      ],
    );
  }
});

t.test('ranges are written as in CLUSTER NODES', async (t) => {
  t.equal(formatRanges(rangesOf([7, 0, 1, 2])), '0-2 7');
});

t.test('a key has the same slot as a string and as bytes', async (t) => {
  for (const key of ['', 'foo', '{a}b', 'a{}b', '{{a}}', 'a{b', '}a{b}', '\xff{\x00}']) {
    t.equal(slotOfKey(key), keySlot(Buffer.from(key, 'latin1'), 0, key.length), key);
  }
});

const listOf = (...pairs) => pairs.map(([first, last]) => ({ first, last }));

t.test('a list is ordered if no range is empty or touches the one before', async (t) => {
  const lists = [listOf([0, 0], [1, 5]), listOf([1, 0]), listOf([0, 1], [1, 5])];
  t.same(lists.map(isOrdered), [true, false, false]);
});

t.test('a gap in both lists is no segment', async (t) => {
  t.same(
    segments(listOf([2, 3]), listOf([7, 8])).map(({ first }) => first),
    [2, 7],
  );
});
