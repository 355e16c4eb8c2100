/** A long partition begins at each moment of a blocking pop across groups, or of its requeue. */

import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import { threeGroups } from './three-groups.ts';

/** This is longer than any command waits for its reply. */
const OUTAGE = 25_000;
const MOMENTS = Array.from({ length: 12 }, (_, i) => 2 * i);

t.intercept(LIMITS, 'outageHold', { value: 10_000 });

function cluster() {
  const groups = threeGroups(1, [3, 1, 1]);
  const { s } = groups;
  const { network } = s.simulation;
  const names = s.nodes.map(({ machine }) => machine.name);
  for (const from of names)
    for (const to of names)
      if (from !== to) network.setLatency(from, to, { ...network.options.latency, minimum: 2 });
  const cutOff = ({ machine: { name } }) =>
    network.partition([[name], names.filter((other) => other !== name)]);
  const heal = () => {
    network.healAll();
    s.pass(8000);
  };
  return { ...groups, cutOff, heal };
}

const CASES = [
  { title: 'the group with the job is cut off', keys: ['c', 'a'], lost: 2 },
  { title: 'the group with the empty queue is cut off', keys: ['a', 'c'], lost: 2 },
  { title: "the worker's node loses the lead", keys: ['b', 'a'], pushed: 'b', lost: 0 },
  { title: 'the worker hangs up first', keys: ['c', 'a'], lost: 2, hangsUp: true },
];

for (const { title, keys, pushed = keys[1], lost, hangsUp = false } of CASES) {
  t.test(`a job is delivered once or stays in its queue if ${title}`, async (t) => {
    const { s, connect, cutOff, heal } = cluster();
    for (const moment of MOMENTS) {
      const producer = connect(s.leader('bca'.indexOf(pushed)));
      const worker = connect(s.leader(0));
      worker.send('BRPOP', ...keys, 5);
      s.pass(200);
      producer.call('RPUSH', pushed, 'job');
      if (hangsUp) {
        s.pass(3);
        worker.close();
      }
      s.pass(moment);
      cutOff(s.leader(lost));
      s.pass(OUTAGE);
      if (!hangsUp) t.ok(worker.isClosed || worker.heard.length === 1, 'the wait has ended');
      heal();
      const delivered = worker.heard.flatMap((reply) => reply?.[1] ?? []);
      const left = connect(s.leader(1)).call('LPOP', pushed, 9) ?? [];
      t.same([...delivered, ...left], ['job'], `after ${moment} ms`);
    }
  });
}

t.test('a pop in doubt keeps no other worker waiting, and a stop reports it', async (t) => {
  const { s, connect, cutOff, until } = cluster();
  const node = s.leader(0);
  const { keyspace } = s.leader(2).server.node.replica;
  connect(node).call('RPUSH', 'a', 'job');
  const first = connect(node);
  first.send('BRPOP', 'c', 'a', 0);
  until(() => keyspace.size === 0);
  cutOff(s.leader(2));
  t.equal(first.next(), 'closed');
  t.equal(connect(node).call('BRPOP', 'c', 'a', 0), 'closed');
  const warnings = t.capture(node.server.logger, 'warning');
  connect(node).call('SHUTDOWN');
  s.pass(5000);
  t.match(warnings.args().join(), /outcome of a blocking pop in database 0 stays unknown/);
});

t.test('a requeue that waits for one group does not delay those of another', async (t) => {
  const { s, connect, cutOff, until } = cluster();
  const node = s.leader(0);
  const hangUpAtPush = (key, group) => {
    const [worker, producer] = [connect(node), connect(s.leader(group))];
    const before = node.server.sessions.returning;
    worker.send('BRPOP', key, 0);
    s.pass(200);
    producer.send('RPUSH', key, 'job');
    worker.close();
    until(() => node.server.sessions.returning > before);
  };
  hangUpAtPush('a', 2);
  cutOff(s.leader(2));
  hangUpAtPush('c', 1);
  s.pass(200);
  t.equal(connect(node).call('LLEN', 'c'), 1);
  const warnings = t.capture(node.server.logger, 'warning');
  connect(node).call('SHUTDOWN');
  s.pass(5000);
  t.match(warnings.args().join(), /Stopping before 1 pops/);
});
