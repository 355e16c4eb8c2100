import t from 'tap';
import { Overtaken } from '../../../../src/features/sharding/cross-group/overtaken.ts';

const BATCH = [{ first: 10, last: 19 }];
const NOW = 100_000;

/** A leader has just refused a transaction that had waited for so many milliseconds. */
function refusedAfter(waited: number, slots: number[] | 'all' = 'all') {
  const clock = { now: NOW };
  const overtaken = new Overtaken({
    settings: { raftElectionTimeout: 1000 },
    now: () => clock.now,
  });
  overtaken.refused({ slots, isShared: false }, NOW - waited);
  const holdsBack = (later: number, moveAge = 0) => {
    clock.now = NOW + later;
    return overtaken.holdsBack(BATCH, clock.now - moveAge);
  };
  return { overtaken, holdsBack };
}

t.test('a move waits only for an overdue transaction on its slots', async (t) => {
  t.notOk(refusedAfter(499).holdsBack(0));
  t.ok(refusedAfter(500).holdsBack(0));
  t.ok(refusedAfter(500, [9, 19]).holdsBack(0));
  t.notOk(refusedAfter(500, [9, 20]).holdsBack(0));
});

t.test('it waits as long as the transaction has, up to two election timeouts', async (t) => {
  t.ok(refusedAfter(700).holdsBack(699));
  t.notOk(refusedAfter(700).holdsBack(700));
  t.ok(refusedAfter(60_000).holdsBack(1999));
  t.notOk(refusedAfter(60_000).holdsBack(2000));
});

t.test('a move that has itself taken two election timeouts goes first', async (t) => {
  t.ok(refusedAfter(700).holdsBack(0, 1999));
  t.notOk(refusedAfter(700).holdsBack(0, 2000));
});

t.test('the wait ends when that transaction is back, and not another', async (t) => {
  const { overtaken, holdsBack } = refusedAfter(700);
  overtaken.forget(NOW - 900);
  overtaken.forget(NOW - 500);
  t.ok(holdsBack(1));
  overtaken.forget(NOW - 690);
  t.notOk(holdsBack(2));
});
