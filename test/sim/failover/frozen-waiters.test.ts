/** Workers wait at a node that freezes. */
import t from 'tap';
import { threeGroups } from '../cross-group/three-groups.ts';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { grow, rule } from '../placement/fixture.ts';
import { group, PlainClient, STANDALONE } from '../standalone/plain-client.ts';

const JOBS = Array.from({ length: 10 }, (_, i) => `job${i}`);
const list = { push: (job) => ['RPUSH', '{a}q', job], rest: ['LRANGE', '{a}q', 0, -1] };
const QUEUES = {
  BLPOP: { ...list, wait: ['BLPOP', '{a}q', 0] },
  BLMOVE: { ...list, wait: ['BLMOVE', '{a}q', '{a}taken', 'LEFT', 'LEFT', 0] },
  BZPOPMIN: {
    wait: ['BZPOPMIN', '{a}q', 0],
    push: (job) => ['ZADD', '{a}q', 1, job],
    rest: ['ZRANGE', '{a}q', 0, -1],
  },
  XREADGROUP: {
    wait: ['XREADGROUP', 'GROUP', 'g', 'w', 'COUNT', 1, 'BLOCK', 0, 'STREAMS', '{a}s', '>'],
    push: (job) => ['XADD', '{a}s', '*', 'f', job],
    rest: ['XREADGROUP', 'GROUP', 'g', 'other', 'STREAMS', '{a}s', '>'],
  },
};

const PLACES = {
  'a follower'() {
    const s = group(1);
    return { ...s, frozen: s.followers[0], healthy: s.leader };
  },
  'the leader'() {
    const s = group(2);
    return { ...s, frozen: s.leader, healthy: s.followers[0] };
  },
  'a node of another group'() {
    const { s, connect, ledger, until } = threeGroups(3, [1, 1, 1]);
    return {
      cluster: s,
      ledger,
      until,
      connect,
      pass: (time) => s.pass(time),
      frozen: s.leader(0),
      healthy: s.leader(2),
    };
  },
};

function jobsIn(replies) {
  return JSON.stringify(replies).match(/job\d/g) ?? [];
}

function pushAfterFreeze(place, queue, delay, pause) {
  const s = PLACES[place]();
  const producer = s.connect(s.healthy);
  producer.call('XGROUP', 'CREATE', '{a}s', 'g', '$', 'MKSTREAM');
  const workers = JOBS.map(() => s.connect(s.frozen));
  for (const worker of workers) worker.send(...queue.wait);
  s.pass(500);
  s.frozen.machine.pause(pause);
  s.pass(delay);
  for (const job of JOBS) producer.call(...queue.push(job));
  return { ...s, producer, workers, rest: () => jobsIn(producer.call(...queue.rest)) };
}

for (const place of Object.keys(PLACES)) {
  for (const [name, queue] of Object.entries(QUEUES)) {
    t.test(`${name} at ${place} takes nothing while that is frozen`, async (t) => {
      t.same(pushAfterFreeze(place, queue, name === 'BLPOP' ? 2000 : 600, 60_000).rest(), JOBS);
    });
  }

  for (const name of ['BLPOP', 'BLMOVE', 'BZPOPMIN']) {
    t.test(`what ${name} takes just after ${place} froze is requeued in order`, async (t) => {
      const s = pushAfterFreeze(place, QUEUES[name], 20, 60_000);
      s.pass(4000);
      t.same(s.rest(), JOBS);
    });
  }

  t.test(`when ${place} thaws, its workers get each job once`, async (t) => {
    for (const [delay, pause] of [
      [20, 150],
      [20, 1000],
      [20, 5000],
      [600, 2000],
      [20, 20_000],
    ]) {
      const s = pushAfterFreeze(place, QUEUES.BLPOP, delay, pause);
      t.same(jobsIn(s.workers.map((worker) => worker.next())).sort(), JOBS, `${pause} ms`);
      t.same(s.rest(), []);
    }
  });
}

t.test('a moved element that cannot go back still reaches its worker', async (t) => {
  const s = pushAfterFreeze('a follower', QUEUES.BLMOVE, 20, 5000);
  s.producer.call('LPUSH', '{a}taken', 'in the way');
  t.same(jobsIn(s.workers.map((worker) => worker.next())).sort(), JOBS);
});

for (const [name, delay, change] of [
  ['a transfer of leadership', 0, (s) => s.producer.call('RAFT.TRANSFER_LEADER')],
  [
    "the leader's crash",
    600,
    (s) => {
      s.healthy.crash('kill');
      s.healthy.restart();
    },
  ],
]) {
  t.test(`what a frozen follower has taken survives ${name} after ${delay} ms`, async (t) => {
    const s = pushAfterFreeze('a follower', QUEUES.BLPOP, 20, 60_000);
    s.pass(delay);
    change(s);
    s.pass(5000);
    t.same(jobsIn(s.connect(s.followers[1]).call(...list.rest)), JOBS);
  });
}

t.test('jobs go back to a slot that is locked meanwhile', async (t) => {
  const s = pushAfterFreeze('a node of another group', QUEUES.BLPOP, 20, 60_000);
  const home = s.cluster.leader(1);
  s.connect(home).send('MSET', 'a', 1, 'c', 1);
  s.until(() => s.ledger(2).hasLocks);
  home.machine.pause(1500);
  s.pass(4000);
  t.same(s.rest(), JOBS);
});

t.test('jobs go back before their slot is moved', async (t) => {
  const s = pushAfterFreeze('a node of another group', QUEUES.BLPOP, 20, 60_000);
  t.equal(s.cluster.move(2, 1, '15495'), 'OK');
  t.same(s.rest(), JOBS);
});

t.test('jobs go back before a rule gives their key to another group', async (t) => {
  const { s, follower, connect } = threeGroups(4);
  const [frozen, producer] = [follower(), connect(s.leader(0))];
  connect(frozen).send('BLPOP', 'b', 0);
  s.pass(500);
  frozen.machine.pause(60_000);
  s.pass(20);
  producer.call('RPUSH', 'b', 'job0');
  t.match(rule(s, 'ADD PREFIX b SLOT 16000', 1), /1 of the keys in group/);
  t.same(producer.call('LRANGE', 'b', 0, -1), ['job0']);
});

/** A job has been popped for a frozen worker, which has waited since before the group was sharded. */
function poppedSinceBeforeSharding() {
  const s = new ShardedCluster(new Simulation({ seed: 1 }), STANDALONE);
  s.start(3).form();
  s.pass(1000);
  const leader = s.groups[0].leader();
  const frozen = s.groups[0].nodes.find((node) => node !== leader);
  const connect = (node) => new PlainClient(s.simulation, node);
  connect(frozen).send('BLPOP', 'b', 0);
  s.pass(500);
  const other = grow(s);
  s.move(0, 1, 15495);
  s.settle();
  const [producer, distant] = [connect(leader), connect(other)];
  distant.call('MSET', 'a', 'x'.repeat(1000), 'x', 1);
  frozen.machine.pause(60_000);
  s.pass(20);
  producer.call('RPUSH', 'b', 'job0');
  const { ledger } = leader.server.node.replica.keyspace.crossGroup;
  return { s, other, distant, ledger, rest: () => producer.call('LRANGE', 'b', 0, -1) };
}

t.test('a pop from before the first sharding goes back before its slot is moved', async (t) => {
  const { s, rest } = poppedSinceBeforeSharding();
  t.equal(s.move(0, 1, 3300), 'OK');
  s.pass(4000);
  t.same(rest(), ['job0']);
});

t.test('and not into a key that a transaction has borrowed', async (t) => {
  const { s, other, distant, ledger, rest } = poppedSinceBeforeSharding();
  const script = "redis.call('GET', KEYS[1]) return redis.call('RPUSH', KEYS[2], 'job1')";
  distant.send('EVAL', script, 2, 'a', 'b');
  s.groups[0].until('the lock', () => ledger.hasLocks);
  other.machine.pause(900);
  distant.next();
  s.pass(4000);
  t.same(rest(), ['job0', 'job1']);
});
