import t from 'tap';
import { AppendWindow } from '../../src/raft/append-window.ts';

const MB = 1_000_000;

/** Sends full appends for a minute. Returns the most in flight, and the used share of the link. */
function saturate(roundTrip, bytesPerMs, maxInflightAppends = 512) {
  const window = new AppendWindow();
  window.sent(1, 100, -roundTrip);
  window.acknowledged(1, 0);
  const answers = [];
  let [now, busyUntil, last, most] = [0, 0, 1, 0];
  while (now < 60_000) {
    while (!window.isFull({ maxInflightAppends, maxAppendBytes: MB }) && !window.isOverdue(now)) {
      window.sent(++last, MB, now);
      busyUntil = Math.max(busyUntil, now) + MB / bytesPerMs;
      answers.push({ last, at: busyUntil + roundTrip });
    }
    most = Math.max(most, window.count);
    now = answers[0].at;
    window.acknowledged(answers.shift().last, now);
  }
  return { most, used: ((last - 1 - window.count) * MB) / (now * bytesPerMs) };
}

t.test('the window fills a long, fast link with about two round trips of data', async (t) => {
  const { most, used } = saturate(100, 125_000);
  t.ok(used > 0.98 && most <= 26, `${used} with ${most} appends`);
  t.equal(saturate(100, 125_000, 4).most, 4);
});

t.test('it stays at two appends on a short link, and on a thin one', async (t) => {
  t.equal(saturate(0.2, 125_000).most, 2);
  t.equal(saturate(100, 375).most, 2);
});

t.test('it follows a round trip that has become longer', async (t) => {
  const window = new AppendWindow();
  const overdue = [1, 70, 70].map((roundTrip, i) => {
    window.sent(2 * i + 1, 100, 1000 * i);
    window.sent(2 * i + 2, 100, 1000 * i);
    const isOverdue = window.isOverdue(1000 * i + roundTrip);
    window.acknowledged(2 * i + 2, 1000 * i + roundTrip);
    return isOverdue;
  });
  t.same(overdue, [false, true, false]);
});

t.test('one append does not fill the window, however large it is', async (t) => {
  const window = new AppendWindow();
  const options = { maxInflightAppends: 100, maxAppendBytes: 10 };
  window.sent(1, 1000, 0);
  t.notOk(window.isFull(options));
  window.sent(2, 1, 0);
  t.ok(window.isFull(options));
});

t.test('an answer within the same millisecond sizes the window like any other', async (t) => {
  const window = new AppendWindow();
  const options = { maxInflightAppends: 100, maxAppendBytes: 10 };
  window.sent(1, 100, 5);
  window.acknowledged(1, 5);
  window.sent(2, 100, 5);
  window.sent(3, 99, 5);
  t.notOk(window.isFull(options));
  window.sent(4, 1, 5);
  t.ok(window.isFull(options));
});

t.test('a longer round trip is believed when its sampling period is over', async (t) => {
  const window = new AppendWindow();
  /** Whether two appends are overdue after each of these times. */
  const overdueAfter = (bytes, sentAt, answeredAt, times) => {
    window.sent(1, bytes, sentAt);
    window.acknowledged(1, answeredAt);
    for (const last of [2, 3]) window.sent(last, 1, answeredAt);
    const verdicts = times.map((time) => window.isOverdue(answeredAt + time));
    window.clear();
    return verdicts;
  };
  t.same(overdueAfter(1, 0, 10, [20, 21]), [false, true]);
  t.same(overdueAfter(1, 100, 150, [20, 21]), [false, true]);
  t.same(overdueAfter(64 * 1024, 160, 210, [100, 101]), [false, true]);
});
