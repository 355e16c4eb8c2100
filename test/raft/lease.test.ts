import t from 'tap';
import { asMonotonicMs, asNodeId } from '../../src/base/ids.ts';
import { withoutMember } from '../../src/raft/configuration.ts';
import { RaftState } from '../../src/raft/state.ts';
import { Cluster } from './harness.ts';
import { Solo, TIMEOUT } from './support/solo.ts';

const ON = { leases: true };
/** What a leader asks for, in ms, and for how much of it it trusts the answers. */
const LEASE = TIMEOUT / 2;
const TRUSTED = 0.9 * LEASE;

/** When the lease ends; 0: there is none. */
function leaseOf({ raft, now }: Solo): number {
  let time = now;
  while (raft.holdsLease(asMonotonicMs(time))) time++;
  return time === now ? 0 : time;
}

/** A leader whose followers have promised nothing yet, and the end of the lease it now asks for. */
function leading(voters: readonly number[] = [1, 2, 3]): { node: Solo; end: number } {
  const node = new Solo({ voters, raft: ON }).lead().settle(...voters.slice(1));
  node.raft.readIndex();
  const [beat] = node.sent('heartbeat');
  return { node, end: beat?.leaseEnd ?? 0 };
}

t.test('a leader has a lease while a majority keeps its promise', (t) => {
  const { node, end } = leading();
  t.equal(end, node.now + TRUSTED, 'from when it asked, and less than it asked for');
  t.equal(leaseOf(node), 0);
  node.wait(10).answered(2, 2, 1, 0, end);
  t.equal(leaseOf(node), end);
  t.end();
});

t.test('five nodes need two promises, and the shorter of them counts', (t) => {
  const { node, end } = leading([1, 2, 3, 4, 5]);
  node.answered(2, 2, 1, 0, end);
  t.equal(leaseOf(node), 0);
  node.answered(3, 2, 1, 0, end - 7);
  t.equal(leaseOf(node), end - 7);
  node.answered(4, 2, 1, 0, end);
  t.equal(leaseOf(node), end);
  t.end();
});

t.test('without the setting nothing is asked for, and nothing counts', (t) => {
  const node = new Solo().lead().settle(2, 3);
  node.raft.readIndex();
  t.same(
    node.sent('heartbeat').map((beat) => [beat.lease, beat.leaseEnd]),
    [
      [0, 0],
      [0, 0],
    ],
  );
  node.answered(2, 2, 1, 0, 10_000);
  t.equal(leaseOf(node), 0);
  t.end();
});

t.test('a follower elects nobody until its promise is over', (t) => {
  const node = new Solo().beaten(2, 1, 0, 0, [LEASE, 777]).persist();
  node.raft.peerUnreachable(asNodeId(2));
  node.wait(LEASE - 1);
  t.equal(node.role, 'follower', 'not even itself');
  node.take();
  node.askedForVote(3, 2, { preVote: true });
  t.same(
    node.sent('vote-response').map(({ granted }) => granted),
    [false],
  );
  node.askedForVote(3, 2, { transfer: true, unasked: true });
  t.same(node.sent('vote-response'), [], 'an operator cannot release it');
  node.wait(1).askedForVote(3, 2, { preVote: true });
  t.same(
    node.sent('vote-response').map(({ granted }) => granted),
    [true],
  );
  t.end();
});

t.test('whom the leader has asked to campaign may be elected at once', (t) => {
  const node = new Solo().beaten(2, 1, 0, 0, [LEASE, 777]).persist();
  node.askedForVote(3, 2, { transfer: true }).persist();
  t.equal(node.raft.term, 2);
  t.end();
});

t.test('a follower answers with the end that the leader gave, by the clock of the leader', (t) => {
  const node = new Solo().beaten(2, 1, 0, 0, [LEASE, 777]);
  t.same(
    node.sent('heartbeat-response').map(({ leaseEnd }) => leaseEnd),
    [777],
  );
  node.beaten(2, 1, 0, 0, [LEASE + 1, 999]);
  t.same(
    node.sent('heartbeat-response').map(({ leaseEnd }) => leaseEnd),
    [0],
    'it would not remember a longer promise across a restart',
  );
  t.end();
});

t.test('a node that has just started keeps what it may have promised before', (t) => {
  const node = new Solo({ isFresh: true });
  node.raft.campaign();
  t.equal(node.role, 'follower');
  node.wait(LEASE - 1).askedForVote(3, 2, { preVote: true });
  t.same(
    node.sent('vote-response').map(({ granted }) => granted),
    [false],
  );
  node.wait(TIMEOUT);
  t.not(node.role, 'follower', 'then it campaigns');
  t.end();
});

t.test('a leader that hands over has no lease from then on', (t) => {
  const { node, end } = leading();
  node.answered(2, 2, 1, 0, end).answered(3, 2, 1, 0, end);
  t.equal(node.raft.transfer(asNodeId(2)), null);
  t.equal(node.sent('timeout-now').length, 1);
  t.equal(leaseOf(node), 0);
  node.wait(TIMEOUT).take();
  node.raft.readIndex();
  const [beat] = node.sent('heartbeat');
  node.answered(2, 2, 2, 0, beat?.leaseEnd);
  t.equal(leaseOf(node), 0, 'not even if the transfer fails: the other may still campaign');
  t.end();
});

t.test('a leader that is being removed has no lease', (t) => {
  const { node, end } = leading();
  node.answered(2, 2, 1, 0, end).answered(3, 2, 1, 0, end);
  node.raft.proposeConfiguration(withoutMember(node.raft.configuration, asNodeId(1)));
  t.equal(leaseOf(node), 0);
  t.end();
});

t.test('the only voter, too, keeps what it has promised to a leader that leaves', (t) => {
  const node = new Solo({ voters: [1] }).beaten(2, 2, 0, 0, [LEASE, 777]).persist();
  node.raft.campaign();
  t.equal(node.role, 'follower');
  node.wait(TIMEOUT).persist();
  t.equal(node.role, 'leader');
  t.end();
});

t.test('promises that were asked for before the clock stood still prove nothing', (t) => {
  const { node, end } = leading();
  node.answered(2, 2, 1, 0, end);
  node.wait(10).raft.distrustClock();
  t.equal(leaseOf(node), 0);
  node.wait(10);
  node.raft.readIndex();
  const [beat] = node.sent('heartbeat');
  node.answered(2, 2, 2, 0, beat?.leaseEnd);
  t.equal(leaseOf(node), node.now + TRUSTED, 'later ones do');
  t.end();
});

t.test('a cut off leader loses its lease before another one is elected', (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const cluster = new Cluster({ seed, voters: 3, raft: ON, drift: 0.04 });
    cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT);
    cluster.run(TIMEOUT);
    const old = cluster.leader()?.id ?? 0;
    const held = (): boolean => cluster.raft(old).holdsLease(cluster.raft(old).now);
    t.ok(held(), 'in peace it always has one');
    for (const id of [1, 2, 3]) if (id !== old) cluster.network.cut(id, old);
    for (const id of [1, 2, 3]) if (id !== old) cluster.network.cut(old, id);
    const isReplaced = cluster.runUntil(() => {
      cluster.read(old);
      return cluster.leader()?.id !== old;
    }, 6 * TIMEOUT);
    t.ok(isReplaced);
    t.notOk(held());
  }
  t.end();
});

/** An operator wants another leader while the old one, which hears nothing of it, still has its lease. */
function replaceInSecret(): void {
  const cluster = new Cluster({ seed: 1, voters: 3, raft: ON });
  cluster.runUntil(() => cluster.leader() !== null, 4 * TIMEOUT);
  cluster.run(TIMEOUT);
  const old = cluster.leader()?.id ?? 0;
  const others = [1, 2, 3].filter((id) => id !== old);
  for (const id of others) {
    cluster.network.cut(id, old);
    cluster.network.cut(old, id);
  }
  cluster.call(others[0] ?? 0, (raft) => raft.campaign());
  for (let time = 0; time < 2 * TIMEOUT; time++) {
    cluster.run(1);
    const leader = cluster.leader()?.id ?? 0;
    if (leader !== old) cluster.propose(leader);
    cluster.read(old);
  }
}

t.test('no leader requested by an operator overtakes a lease', (t) => {
  t.doesNotThrow(replaceInSecret);
  t.end();
});

t.test('it would if followers did not keep what they promise', (t) => {
  const { promiseFor } = RaftState.prototype;
  RaftState.prototype.promiseFor = () => {};
  t.teardown(() => {
    RaftState.prototype.promiseFor = promiseFor;
  });
  t.throws(replaceInSecret, /R4 reads under a lease/);
  t.end();
});

t.test('a lone voter holds no lease before it leads', async (t) => {
  const node = new Solo({ voters: [1], raft: { leases: true } });
  t.notOk(node.raft.holdsLease(node.now));
  t.ok(node.lead().raft.holdsLease(node.now));
});

t.test('the promises of learners make no lease, and a late answer shortens none', async (t) => {
  const node = new Solo({ learners: [4, 5], raft: { leases: true } }).lead();
  t.notOk(node.answered(4, 2, 0, 0, 90).answered(5, 2, 0, 0, 90).raft.holdsLease(80));
  t.ok(node.answered(2, 2, 0, 0, 90).answered(2, 2, 0, 0, 70).raft.holdsLease(80));
});

t.test('a node that is asked for no promise reports none', async (t) => {
  t.equal(new Solo().beaten(2, 1, 0, 0, [0, 500]).sent('heartbeat-response')[0].leaseEnd, 0);
});

t.test('a short promise does not end a longer one', async (t) => {
  const node = new Solo().beaten(2, 1, 0, 0, [50, 1]).beaten(2, 1, 0, 0, [10, 1]).wait(20);
  node.raft.campaign();
  t.equal(node.role, 'follower');
});
