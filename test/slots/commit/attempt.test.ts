import t from 'tap';
import { Attempt } from '../../../src/slots/commit/attempt.ts';
import { played } from './played.ts';

const PART = { isShared: false };

/** An attempt with home `a`, which has asked these groups. Those in upper case are only read. */
function prepared(groups: string, answers = {}, setup = {}) {
  const usual = {
    id: 't',
    home: 'a',
    since: 0,
    isOrdered: false,
    isRead: false,
    offsetOf: () => 0,
  };
  const attempt = new Attempt({ ...usual, ...setup });
  const parts = [...groups].map((name) => [name.toLowerCase(), { isShared: /[A-Z]/.test(name) }]);
  return { attempt, ...played(attempt.prepare(new Map(parts)), answers) };
}

/** Answers in which each of these groups tells its time. */
function timed(times: Record<string, number>) {
  return Object.fromEntries(
    Object.entries(times).map(([group, time]) => [
      `prepare ${group}`,
      { span: { time, until: 900 } },
    ]),
  );
}

t.test('groups are locked at once without waiting, or one by one in their order', async (t) => {
  const together = prepared('cb');
  t.same([together.said, together.result], [['prepare b, prepare c'], null]);
  t.same(
    together.calls.map(({ mayWait }) => mayWait),
    [false, false],
  );
  const ordered = prepared('cb', {}, { isOrdered: true });
  t.same(ordered.said, ['prepare b', 'prepare c']);
  t.same(
    ordered.calls.map(({ mayWait }) => mayWait),
    [true, true],
  );
});

t.test('a call waits only above all groups in which the attempt has locks', async (t) => {
  const { attempt } = prepared('c');
  const mayWait = (group) => played(attempt.prepare(new Map([[group, PART]]))).calls[0].mayWait;
  t.same([...'cbd'].map(mayWait), [false, false, true]);
});

t.test(
  'after a failure nothing is decided, and all that may have locked are released',
  async (t) => {
    const answers = { 'prepare c': { status: 'busy' }, 'prepare d': { status: 'unknown' } };
    const { attempt, result } = prepared('bcd', answers);
    t.same([result.status, [...attempt.prepared.keys()]], ['busy', ['b']]);
    t.throws(() => played(attempt.decide(PART)), /only with all its locks/);
    t.same(played(attempt.abort()).said, ['abort b, abort d']);
  },
);

t.test('a commit goes to the other writers, and releases the readers', async (t) => {
  const { attempt } = prepared('abC', timed({ a: 1, b: 1, c: 1 }));
  const { said, calls, result } = played(attempt.decide(PART));
  t.same([said, calls[0].writers, attempt.isInDoubt], [['decide a'], ['b'], false]);
  t.same(played(attempt.commit(result)).said, ['abort c', 'commit b', 'forget a']);
});

t.test('without other writers there is nothing to tell or to forget', async (t) => {
  const { attempt } = prepared('B');
  t.same(played(attempt.commit(played(attempt.decide(PART)).result)).said, ['abort b']);
});

t.test('a write whose decision is unanswered keeps its locks, and a read does not', async (t) => {
  for (const isRead of [false, true]) {
    const { attempt } = prepared('b', timed({ b: 1 }), { isRead });
    t.same(played(attempt.decide(PART), { 'decide a': { status: 'unknown' } }).said, ['decide a']);
    t.same([attempt.isInDoubt, played(attempt.abort()).said], [!isRead, isRead ? ['abort b'] : []]);
  }
});

t.test('a decision that was refused may be tried again', async (t) => {
  const { attempt } = prepared('b');
  played(attempt.decide(PART), { 'decide a': { status: 'busy' } });
  t.equal(played(attempt.decide(PART)).result.status, 'ok');
});

t.test('a read counts only if the locks that can time out have lasted', async (t) => {
  const decided = (times, answers) =>
    played(prepared('ABC', timed(times), { isRead: true }).attempt.decide(PART), answers);
  t.same(decided({}).said, ['decide a']);
  const { said, result } = decided({ a: 1, b: 1 }, { 'decide a': { reply: 7 } });
  t.same([said, result.reply], [['decide a', 'verify b'], 7]);
  t.equal(decided({ b: 1 }, { 'verify b': { status: 'fenced' } }).result.status, 'fenced');
});

t.test('the home is told the time of all parts by its own clock, if all tell theirs', async (t) => {
  const timingOf = (groups, times, offsetOf = () => 0) =>
    played(prepared(groups, timed(times), { offsetOf }).attempt.decide(PART)).calls[0].timing;
  t.strictSame(timingOf('bc', { b: 5, c: 7 }), { time: 7, until: 900 });
  const offsetOf = (group) => (group === 'c' ? 500 : 0);
  t.same(timingOf('bc', { b: 5, c: 507 }, offsetOf), { time: 7, until: 400, offsets: { c: 500 } });
  const without = [
    timingOf('', {}),
    timingOf('bc', { b: 5 }),
    timingOf('b', { b: 5 }, () => undefined),
  ];
  t.same(without, [undefined, undefined, undefined]);
});

t.test(
  'a fixed time is sent to the other groups, if there are any and they tell times',
  async (t) => {
    const { attempt } = prepared('ab', timed({ a: 7, b: 5 }));
    const { said, calls } = played(attempt.fixTime());
    t.same([said, calls[0].timing], [['prepare b'], { time: 7, isFixed: true }]);
    t.same(played(prepared('a', timed({ a: 7 })).attempt.fixTime()).said, []);
    t.same(played(prepared('ab').attempt.fixTime()).said, []);
  },
);

t.test('the home decides at the fixed time, unless more locks were taken since', async (t) => {
  const timingAfter = (more) => {
    const { attempt } = prepared('ab', timed({ a: 7, b: 5 }));
    played(attempt.fixTime(), timed({ b: 8 }));
    if (more) played(attempt.prepare(new Map([['c', PART]])), timed({ c: 9 }));
    return played(attempt.decide(PART)).calls[0].timing;
  };
  t.same(timingAfter(false), { time: 7, until: undefined, isFixed: true });
  t.same(timingAfter(true), { time: 9, until: 900 });
});

t.test('an aborted attempt cannot be decided', async (t) => {
  const { attempt } = prepared('b');
  played(attempt.abort());
  t.throws(() => played(attempt.decide(PART)), /only with all its locks/);
});
