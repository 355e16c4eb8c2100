import { setImmediate as poll } from 'node:timers/promises';
import t from 'tap';
import { asMonotonicMs } from '../../../src/base/ids.ts';
import {
  MAX_ACCEPT_MS,
  MAX_ACCEPT_POLLS,
  MIN_ACCEPT_MS,
  TurnEnds,
} from '../../../src/world/network/turn-ends.ts';

/** Accepts one connection in each poll, as Node.js does. Returns how many each turn got. */
async function perTurn(waiting: number, acceptMs: number, turnMs: number): Promise<number[]> {
  let now = 0;
  const ends = new TurnEnds({ monotonic: () => asMonotonicMs(now) });
  const counts: number[] = [];
  for (let left = waiting; left > 0; now += turnMs) {
    const before = left;
    const turn = counts.length;
    ends.add(() => counts.push(before - left));
    for (; counts.length === turn; await poll()) {
      if (left === 0) continue;
      left--;
      now += acceptMs;
      ends.accepted();
    }
  }
  return counts;
}

t.test('a turn accepts all waiting connections, up to a count', async (t) => {
  t.same(await perTurn(30, 0, 0), [30]);
  t.same(await perTurn(MAX_ACCEPT_POLLS + 6, 0, 0), [MAX_ACCEPT_POLLS + 1, 5]);
});

t.test('accepting gets as much time as other work, within bounds', async (t) => {
  const firstTwo = async (turnMs: number): Promise<number[]> =>
    (await perTurn(100, 1, turnMs)).slice(0, 2);
  t.same(await firstTwo(0), [MIN_ACCEPT_MS + 1, MIN_ACCEPT_MS + 1]);
  t.same(await firstTwo(19), [MIN_ACCEPT_MS + 1, 21]);
  t.same(await firstTwo(1000), [MIN_ACCEPT_MS + 1, MAX_ACCEPT_MS + 1]);
});

t.test('without connections, callbacks run in order after one poll', async (t) => {
  const ends = new TurnEnds({ monotonic: () => asMonotonicMs(0) });
  const calls: string[] = [];
  ends.add(() => ends.add(() => calls.push('next turn')));
  ends.add(() => calls.push('first'));
  ends.add(() => calls.push('second'));
  await poll();
  t.same(calls, ['first', 'second']);
  await poll();
  t.same(calls, ['first', 'second', 'next turn']);
});
