/** A long partition begins at each moment of a blocking pop across groups, or of its requeue. */

import t from 'tap';
import { threeGroups } from './three-groups.ts';

/** This is longer than any command waits for its reply. */
const OUTAGE = 25_000;
const MOMENTS = Array.from({ length: 12 }, (_, i) => 2 * i);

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
