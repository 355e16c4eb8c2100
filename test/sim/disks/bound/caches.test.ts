import t from 'tap';
import { threeGroups } from '../../cross-group/three-groups.ts';
import { LEAST_LIMIT as LIMIT } from './log-size.ts';

t.test('a follower that takes no entries leaves no stale key in a BCAST cache', async (t) => {
  const options = ['--raft.log-max-file-size', String(LIMIT)];
  const { s, connect, follower } = threeGroups(1, [3, 1, 1], options);
  const node = follower();
  const [cache, writer, operator] = [connect(node), connect(s.leader(0)), connect(node, 6379)];
  cache.call('HELLO', '3');
  cache.call('CLIENT', 'TRACKING', 'ON', 'BCAST', 'PREFIX', '{b}cached');
  const heardOfWrite = () => {
    cache.pushes.length = 0;
    writer.call('SET', '{b}cached', 'new');
    s.pass(1200);
    return cache.pushes;
  };
  t.equal(operator.call('CONFIG', 'SET', 'raft.snapshot-fail', 'yes'), 'OK');
  const isLeftBehind = () => node.server.status.readiness.read().isLeftBehind;
  // After further writes it would get the leader's snapshot, which empties its log.
  for (let i = 0; i < 50 && !isLeftBehind(); i++) {
    writer.call('SET', '{b}large', 'x'.repeat(LIMIT / 10));
    s.pass(500);
  }
  s.pass(5000);
  t.equal(isLeftBehind(), true);
  for (const round of ['first', 'second']) t.same(heardOfWrite()[0], ['invalidate', null], round);
  operator.call('CONFIG', 'SET', 'raft.snapshot-fail', 'no');
  s.pass(40_000);
  t.same(heardOfWrite(), [['invalidate', ['{b}cached']]]);
});
