import t from 'tap';
import { LockQueue } from '../../../src/features/sharding/cross-group/lock-queue.ts';
import { isError } from '../../../src/resp/reply.ts';
import { threeGroups } from './three-groups.ts';

const LAG = 200;
const ON_THREE_GROUPS = ['MSET', 'a', '1', 'b', '1', 'c', '1'];
const ON_TWO_GROUPS = ['MSET', 'a', '1', 'b', '1'];

/** Runs clients without pauses, some at a follower that hears everything late. Returns the waits of each. */
function contend(t, { far, near, options = [], time = 3000 }) {
  const { s, follower } = threeGroups(1, [3, 1, 1], options);
  const { simulation } = s;
  const { network } = simulation;
  const distant = follower();
  for (const { name } of s.groups.flatMap(({ nodes }) => nodes.map(({ machine }) => machine)))
    if (name !== distant.machine.name)
      network.setLatency(name, distant.machine.name, { ...network.options.latency, minimum: LAG });
  const errors = [];
  const start = (node, words) => {
    const client = s.client({ address: { ...node.address, port: 6400 }, timeout: 20_000 });
    const waits = { count: 0, longest: 0 };
    const next = () => {
      const sentAt = simulation.now;
      client.send(words, (outcome) => {
        waits.count++;
        waits.longest = Math.max(waits.longest, simulation.now - sentAt);
        if (outcome.kind !== 'reply' || isError(outcome.reply)) errors.push(outcome);
        next();
      });
    };
    next();
    return waits;
  };
  const ofFar = far.map((words) => start(distant, words));
  s.pass(1500);
  const ofNear = near.map((words) => start(s.leader(0), words));
  s.pass(time);
  t.same(errors, []);
  return { far: ofFar, near: ofNear };
}

for (const words of [ON_TWO_GROUPS, ['MGET', 'a', 'b']]) {
  t.test(`${words[0]} waits for one of a distant node's transactions, not for all`, async (t) => {
    const { far, near } = contend(t, { far: Array(6).fill(ON_TWO_GROUPS), near: [words] });
    t.ok(near[0].count > 10 && near[0].longest < 3 * LAG, JSON.stringify(near));
    t.ok(
      far.every(({ count }) => count > 0),
      'the distant clients do not starve',
    );
  });
}

t.test('a transaction keeps its place through its attempts and groups', async (t) => {
  const line = [...Array(4).fill(ON_TWO_GROUPS), ON_THREE_GROUPS];
  // Each of the five takes up to a second, and the one on three groups may be the last in line.
  const { far } = contend(t, { far: line, near: [], time: 5000 });
  const most = Math.max(...far.map(({ count }) => count));
  t.ok(far.at(-1).count >= Math.max(1, most - 1), JSON.stringify(far));
});

for (const level of [3, 4]) {
  t.test(`parts name their round trip and age only from level 4 on: level ${level}`, async (t) => {
    const heads = [];
    const { appended } = LockQueue.prototype;
    t.teardown(() => Object.assign(LockQueue.prototype, { appended }));
    LockQueue.prototype.appended = function (replica, part) {
      heads.push(part.head);
      appended.call(this, replica, part);
    };
    const options = ['--raft.max-feature-level', `${level}`];
    contend(t, { far: [ON_TWO_GROUPS], near: [ON_TWO_GROUPS], options });
    t.ok(heads.length > 0);
    t.equal(
      heads.some(({ roundTrip, age }) => roundTrip > 0 || age > 0),
      level === 4,
    );
  });
}

t.test('a near transaction does not sit out the line that a distant waiter is in', async (t) => {
  // Only the last of the distant clients uses its keys, and that one waits for the locks of the others.
  const far = [...Array(4).fill(ON_TWO_GROUPS), [...ON_TWO_GROUPS, 'd', '1', 'f', '1']];
  const { near } = contend(t, { far, near: [['MSET', 'd', '1', 'f', '1']] });
  t.ok(near[0].longest < 3 * LAG, JSON.stringify(near));
});
