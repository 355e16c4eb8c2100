import t from 'tap';
import { Lease } from '../../../src/replica/reads/lease.ts';
import { Solo } from '../../raft/support/solo.ts';

t.test('a lease ends when the wall clock leaps, as after a suspension', async (t) => {
  const node = new Solo({ raft: { leases: true } }).lead();
  let ahead = 0;
  const lease = new Lease(node.raft, { monotonic: () => node.now, wall: () => node.now + ahead });
  t.notOk(lease.isHeld);
  node.wait(20).answered(2, 2, 0, 0, node.now + 45);
  t.ok(lease.isHeld);
  ahead = 5000;
  t.notOk(lease.isHeld);
});

t.test('the clock is distrusted from the moment that a leap is seen', async (t) => {
  const node = new Solo({ raft: { leases: true } }).lead();
  const clock = { now: node.now, ahead: 0 };
  const lease = new Lease(node.raft, {
    monotonic: () => clock.now,
    wall: () => clock.now + clock.ahead,
  });
  lease.look(clock.now);
  Object.assign(clock, { now: node.now + 1000, ahead: 5000 });
  lease.look(clock.now);
  node.answered(2, 2, 0, 0, clock.now + 20);
  t.notOk(lease.isHeld);
});
