import t from 'tap';
import { asMonotonicMs, asNodeId, asUnixMs } from '../../src/base/ids.ts';
import { LogClock, packClockReport, unpackClockReport } from '../../src/replica/log-clock.ts';
import type { Clock } from '../../src/world/world.ts';

const START = 1_700_000_000_000;
const DAY = 86_400_000;

class HandClock implements Clock {
  now = 5000;
  wallOffset = START - 5000;
  monotonic(): ReturnType<Clock['monotonic']> {
    return asMonotonicMs(this.now);
  }
  wall(): ReturnType<Clock['wall']> {
    return asUnixMs(this.now + this.wallOffset);
  }
  microseconds(): number {
    return this.now * 1000;
  }
  /** Lets time pass as a busy leader sees it. */
  pass(clock: LogClock, milliseconds: number): void {
    for (let left = milliseconds; left > 0; left -= 10) {
      this.now += Math.min(10, left);
      clock.read();
    }
  }
}

function leader(): { hands: HandClock; clock: LogClock } {
  const hands = new HandClock();
  const clock = new LogClock(hands, asUnixMs(START - 60_000));
  clock.leads = true;
  return { hands, clock };
}

t.test('a node that leads and has heard nothing begins at the wall clock', async (t) => {
  t.equal(leader().clock.read(), START);
});

t.test('and not behind what is stored, if its clock is behind', async (t) => {
  const hands = new HandClock();
  const clock = new LogClock(hands, asUnixMs(START + DAY));
  clock.leads = true;
  t.equal(clock.read(), START + DAY);
  hands.now += 1000;
  t.ok(clock.read() >= START + DAY + 990, 'time does not stand still');
});

for (const step of [DAY, -DAY, 15_000, -15_000]) {
  t.test(`a wall clock that leaps by ${step} ms moves the time by 1 % at most`, async (t) => {
    const { hands, clock } = leader();
    hands.wallOffset += step;
    const before = clock.read();
    hands.pass(clock, 10_000);
    const passed = clock.read() - before;
    t.ok(passed >= 9899 && passed <= 10_101, `${passed} ms of 10,000`);
  });
}

t.test('a small difference to the wall clock goes away', async (t) => {
  const { hands, clock } = leader();
  hands.wallOffset += 50;
  hands.pass(clock, 10_000);
  t.ok(Math.abs(clock.read() - hands.wall()) <= 1);
});

t.test('one wrong clock among three counts for nothing, its own included', async (t) => {
  const { hands, clock } = leader();
  const right = { wall: hands.wall(), time: START, rate: 1, isKnown: true };
  clock.heard(asNodeId(2), false, right);
  clock.heard(asNodeId(3), false, right);
  hands.wallOffset += DAY;
  const before = clock.read();
  hands.pass(clock, 10_000);
  t.ok(Math.abs(clock.read() - before - 10_000) <= 1);
  t.equal(clock.skew, DAY);
  t.ok(Math.abs(clock.lead) <= 1);
});

t.test('a node that was restarted takes the time from one that was not', async (t) => {
  const hands = new HandClock();
  hands.wallOffset += DAY;
  const clock = new LogClock(hands, asUnixMs(START - DAY));
  clock.heard(asNodeId(2), false, { wall: START, time: START - 5, rate: 1, isKnown: true });
  hands.now += 100;
  clock.leads = true;
  t.equal(clock.read(), START + 95);
});

t.test('a report that is none is refused', async (t) => {
  const report = { wall: START, time: START + 0.5, rate: 0.99, isKnown: true };
  t.same(unpackClockReport(packClockReport(report)), report);
  for (const wrong of [Number.NaN, -1, Number.POSITIVE_INFINITY]) {
    t.equal(unpackClockReport(packClockReport({ ...report, time: wrong })), null);
    t.equal(unpackClockReport(packClockReport({ ...report, wall: wrong })), null);
  }
  t.equal(unpackClockReport(Buffer.alloc(3)), null);
});

t.test(
  'a follower runs as fast as its leader, so that a change of leader is no leap',
  async (t) => {
    const { hands, clock: leading } = leader();
    hands.wallOffset -= 1000;
    hands.pass(leading, 200);
    const clock = new LogClock(hands, asUnixMs(START));
    clock.heard(asNodeId(1), true, leading.report());
    hands.pass(leading, 5000);
    t.ok(Math.abs(clock.read() - leading.read()) <= 1);
  },
);

t.test(
  'a leader whose removal is appended still tells the time; its wall clock has no say',
  async (t) => {
    const hands = new HandClock();
    const clock = new LogClock(hands, asUnixMs(START));
    const [leaving, other] = [asNodeId(2), asNodeId(3)];
    const report = { wall: START + DAY, time: START - 300, rate: 1, isKnown: true };
    clock.heard(leaving, false, { ...report, wall: START, time: START });
    for (const id of [leaving, other]) clock.heardNonMember(id, false, report);
    t.equal(clock.read(), START);
    clock.follow(leaving);
    t.equal(clock.read(), START - 300);
    t.equal(clock.skew, 0);
  },
);
