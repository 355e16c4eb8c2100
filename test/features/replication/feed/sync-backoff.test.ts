import t from 'tap';
import { SyncBackoff } from '../../../../src/features/replication/feed/sync-backoff.ts';

t.test('a replica that keeps failing waits ever longer, until it has loaded a file', async (t) => {
  const backoff = new SyncBackoff();
  const replica = { host: 'h', port: 1 };
  const pauses = Array.from({ length: 7 }, () => {
    backoff.failed(replica, 0);
    return Number(backoff.refusal(replica, 0)?.match(/in (\d+) s/)[1] ?? 0);
  });
  t.same(pauses, [0, 5, 10, 20, 40, 60, 60]);
  t.equal(backoff.refusal(replica, 60_000), null);
  t.equal(backoff.refusal({ host: 'h', port: 2 }, 0), null);
  backoff.succeeded(replica);
  t.equal(backoff.refusal(replica, 0), null);
});
