import t from 'tap';
import { hasEnded, overlap, shifted, timeOfPart, timesIn } from '../../../src/slots/commit/time.ts';

t.test('a span ends at its deadline, if it has one', async (t) => {
  t.same(
    [hasEnded({ until: 5 }, 4), hasEnded({ until: 5 }, 5), hasEnded({}, 5)],
    [false, true, false],
  );
});

t.test('spans have the latest start and the first deadline in common', async (t) => {
  t.same(overlap([{ time: 1, until: 9 }, { time: 3 }, { time: 2, until: 7 }]), {
    time: 3,
    until: 7,
  });
});

t.test('a shift moves the deadline, too', async (t) => {
  t.same(shifted({ time: 1, until: 2 }, 10), { time: 11, until: 12 });
  t.equal(shifted({ time: 1 }, 10).until, undefined);
});

t.test('a part runs at the later time, unless a deadline lies between the two', async (t) => {
  t.equal(timeOfPart({ time: 5 }, { time: 7, until: 8 }), 7);
  t.equal(timeOfPart({ time: 5, until: 6 }, { time: 7 }), 'expired');
});

t.test(
  "a fixed time waits only for a deadline that the group's own clock has not reached",
  async (t) => {
    const spans = [
      { time: 3, until: 4 },
      { time: 3, until: 6 },
      { time: 5, until: 4 },
      { time: 9 },
    ];
    t.same(
      spans.map((own) => timeOfPart({ time: 5, isFixed: true }, own)),
      ['busy', 5, 5, 5],
    );
  },
);

t.test("each writer is told the home's time by its own clock", async (t) => {
  t.same(timesIn(['a', 'b', 'c'], 10, { offsets: { b: 5, c: -20 } }), { a: 10, b: 15, c: 0 });
});
