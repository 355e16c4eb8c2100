import t from 'tap';
import {
  decline,
  dropArrival,
  learn,
  receive,
  release,
  tidied,
} from '../../src/slots/hand-over.ts';
import { firstState } from '../../src/slots/state.ts';
import { held, slots, stateWith } from './fixture.ts';

t.test('only served slots are released, at their epoch, and one batch at a time', async (t) => {
  const state = firstState('a', [{ first: 0, last: 9 }]);
  const slots = (first, last, epoch = 1) => [{ first, last, epoch }];
  t.equal(release(state, 'b', slots(5, 10), 0), null);
  t.equal(release(state, 'b', slots(5, 9, 2), 0), null);
  t.equal(release(state, 'a', slots(5, 9), 0), null);
  t.equal(release(release(state, 'b', slots(5, 9), 0), 'c', slots(0, 1), 0), null);
});

const MOVING = [slots(0, 4)];
const PLAIN = [{ first: 0, last: 4 }];
const ARRIVAL = { source: 'a', attempt: [2, 2], slots: MOVING, next: 2 };
const ARRIVING = stateWith({ arrivals: [ARRIVAL] });

/** By default, the next piece of {@link ARRIVAL}. */
function received(state, fields = {}, hasKeys = false) {
  const piece = {
    source: 'a',
    attempt: [2, 2],
    number: 2,
    slots: MOVING,
    isLast: false,
    ...fields,
  };
  return receive(state, piece, () => hasKeys);
}

t.test('nothing is released without slots', async (t) => {
  t.equal(release(stateWith(), 'a', [], 0), null);
  t.match(release(stateWith(), 'a', [slots(12, 13)], 7), { departure: { target: 'a', clock: 7 } });
});

t.test(
  'the pieces of an attempt are stored once and in order, and the last takes the slots',
  async (t) => {
    t.same(received(ARRIVING, { number: 1 }), { state: ARRIVING, verdict: 'stored', isNew: false });
    t.same(received(ARRIVING, { number: 3 }), { state: ARRIVING, verdict: 'lost', isNew: false });
    const next = stateWith({ arrivals: [{ ...ARRIVAL, next: 3 }] });
    t.same(received(ARRIVING), { state: next, verdict: 'stored', isNew: true });
    const taken = stateWith({ ranges: [held('b', 0, 4, 2), held('a', 5, 9), held('b', 10, 19)] });
    t.same(received(ARRIVING, { isLast: true }), { state: taken, verdict: 'taken', isNew: true });
    t.same(received(taken, { isLast: true }), { state: taken, verdict: 'taken', isNew: false });
  },
);

t.test('only the first piece of a later attempt replaces a copy', async (t) => {
  const verdicts = [
    [1, 9],
    [2, 1],
    [2, 3],
    [3, 1],
  ].map((attempt) =>
    [0, 2].map((number) => received(ARRIVING, { attempt, number }).verdict).join(),
  );
  t.same(verdicts, ['lost,lost', 'lost,lost', 'stored,lost', 'stored,lost']);
  const { state } = received(ARRIVING, { attempt: [3, 1], number: 0, slots: [slots(7, 8)] });
  t.same([state.arrivals.map(({ attempt }) => attempt), state.stale], [[[3, 1]], PLAIN]);
});

t.test('a copy begins only where there are no keys, and no slots of this group', async (t) => {
  const waiting = stateWith({ stale: PLAIN });
  t.same(received(stateWith(), { number: 0 }, true), {
    state: waiting,
    verdict: 'busy',
    isNew: false,
  });
  t.same(
    received(waiting, { number: 0 }).state,
    stateWith({ arrivals: [{ ...ARRIVAL, next: 1 }] }),
  );
  t.equal(received(stateWith(), { number: 0, slots: [slots(10, 11)] }).verdict, 'busy');
});

t.test('copies of two sources exist side by side unless they share slots', async (t) => {
  const sourcesAfter = (state, range) =>
    received(state, { source: 'c', attempt: [1, 1], number: 0, slots: [range] }).state.arrivals.map(
      ({ source }) => source,
    );
  t.same(sourcesAfter(ARRIVING, slots(20, 29)), ['a', 'c']);
  t.same(sourcesAfter(ARRIVING, slots(4, 5)), ['c']);
  const later = stateWith({ arrivals: [{ ...ARRIVAL, slots: [slots(0, 4, 2)] }] });
  t.same(sourcesAfter(later, slots(4, 5)), ['a'], 'the later epoch stays');
});

t.test('declined slots are never taken from that epoch or an earlier one', async (t) => {
  const { state, verdict } = decline(ARRIVING, [slots(4, 4, 2)]);
  t.same([verdict, state.arrivals, state.stale], ['declined', [], PLAIN]);
  const verdictOn = (range) => received(state, { number: 0, slots: [range] }).verdict;
  t.same([slots(0, 4), slots(4, 4, 2), slots(4, 4, 3), slots(5, 6)].map(verdictOn), [
    'declined',
    'declined',
    'stored',
    'stored',
  ]);
});

t.test('promises add up, spare other copies, and are not made for what is taken', async (t) => {
  const { state } = [slots(5, 6), slots(7, 7), slots(8, 8, 2)].reduce(
    (receipt, range) => decline(receipt.state, [range]),
    { state: ARRIVING },
  );
  t.same([state.declined, state.arrivals], [[slots(5, 7), slots(8, 8, 2)], [ARRIVAL]]);
  const taken = stateWith({ ranges: [held('b', 0, 4, 2)] });
  t.same(decline(taken, MOVING), { state: taken, verdict: 'taken', isNew: false });
});

t.test('tidying keeps only the promises about present epochs', async (t) => {
  const promised = stateWith({ declined: MOVING });
  t.same(tidied(promised), promised);
  t.notOk('declined' in tidied({ ...promised, ranges: [held('a', 0, 9, 3)] }));
});

t.test('a copy is dropped only by its source and attempt', async (t) => {
  t.equal(dropArrival(ARRIVING, { source: 'c', attempt: [2, 2] }), ARRIVING);
  t.equal(dropArrival(ARRIVING, { source: 'a', attempt: [2, 1] }), ARRIVING);
  const other = { ...ARRIVAL, source: 'c', slots: [slots(20, 29)] };
  t.same(dropArrival(stateWith({ arrivals: [ARRIVAL, other] }), ARRIVAL).arrivals, [other]);
});

t.test('a later epoch ends a copy, and the part of a departure that it covers', async (t) => {
  t.same(learn(ARRIVING, [held('a', 0, 9)]), ARRIVING);
  t.same(learn(ARRIVING, [held('c', 4, 4, 2)]).arrivals, []);
  const leaving = release(stateWith(), 'a', [slots(10, 13)], 0);
  t.equal(learn(leaving, []).departure, leaving.departure);
  const half = learn(leaving, [held('a', 10, 11, 2)]);
  t.same([half.departure.slots, half.stale], [[slots(12, 13)], [{ first: 10, last: 11 }]]);
  t.equal(learn(half, [held('a', 12, 13, 2)]).departure, null);
});
