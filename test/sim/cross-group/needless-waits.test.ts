/** What one transaction is stuck on must not hold up the others. */
import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import { threeGroups } from './three-groups.ts';

const LAG = 100;

t.test('decisions that a dead coordinator has left make room in a full ledger', async (t) => {
  t.intercept(LIMITS, 'decisions', { value: 1 });
  const { s, connect, follower, ledger, until } = threeGroups(1);
  const coordinator = follower();
  connect(coordinator).send('MSET', 'a', 1, 'b', 1);
  until(() => ledger(0).decisions.size > 0);
  coordinator.crash('kill');
  const start = s.simulation.now;
  t.equal(connect(s.leader(0)).call('MSET', '{b}x', 1, 'c', 1), 'OK');
  t.ok(s.simulation.now - start < 2000, `it took ${s.simulation.now - start} ms`);
});

t.test('a transaction that is repeated takes its locks behind those that wait', async (t) => {
  const { s, connect, ledger, until } = threeGroups(1);
  const { network } = s.simulation;
  // A lock in the last group stays, because its home is down.
  const stuck = connect(s.leader(0));
  stuck.send('MSET', 'a', 1, 'b', 1);
  until(() => ledger(2).locks.size > 0);
  for (const node of s.groups[0].nodes) node.machine.pause(60_000);
  s.pass(1500);
  const [coordinator, other] = [s.leader(2), s.leader(1)];
  network.setLatency(other.machine.name, coordinator.machine.name, {
    ...network.options.latency,
    minimum: LAG,
  });
  // A read waits until an abort is applied, and by then the next attempt has arrived.
  other.machine.disk.slowSyncs(LAG / 2);
  const reader = s.client(other);
  const read = () => reader.send(['GET', 'c'], read);
  read();
  connect(coordinator).send('MSET', 'a', 2, 'c', 2);
  s.pass(5 * LAG);
  const start = s.simulation.now;
  t.equal(connect(coordinator).call('MSET', 'c', 3, 'd', 3), 'OK');
  t.ok(s.simulation.now - start < 6 * LAG, `it took ${s.simulation.now - start} ms`);
});

/** Both followers proxy a command for a locked slot, and their leader dies. Returns the two replies. */
function repliesAfterElection(words: string[]): string[] {
  const { s, connect, ledger, until } = threeGroups(1, [3, 1, 1], ['--raft.follower-proxy', 'yes']);
  const old = s.leader(0);
  const followers = s.groups[0].nodes.filter((node) => node !== old);
  // Such a client is proxied to its group's leader, and not by the slot map.
  const clients = followers.map((node) => connect(node, node.address.port));
  for (const client of clients) client.call('READONLY');
  connect(s.leader(1)).send('MSET', 'b', 1, 'c', 1);
  until(() => ledger(0).locks.size > 0);
  s.leader(1).machine.pause(2500);
  for (const client of clients) client.send(...words);
  s.pass(10);
  old.crash('kill');
  return clients.map((client) => String(client.next()));
}

t.test('a proxied write waits for a lock when its own node becomes the leader', async (t) => {
  t.match(repliesAfterElection(['INCR', 'b']), [/^\d$/, /^\d$/]);
});

t.test('so does a script that declares no keys, and a flush', async (t) => {
  const script = "return redis.call('INCR', ARGV[1])";
  t.match(repliesAfterElection(['EVAL', script, '0', 'b']), [/^\d$/, /^\d$/]);
  t.same(repliesAfterElection(['FLUSHALL']), ['OK', 'OK']);
});
