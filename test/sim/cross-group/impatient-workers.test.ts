/**
 * Workers give up their blocking pops while links are slow, slots move and leaders die. They read on after
 * hanging up, so a job can only be missing if the cluster has dropped it.
 */

import t from 'tap';
import { slotOfKey } from '../../../src/slots/key-slot.ts';
import { SEED } from '../../support/seed.ts';
import { threeGroups } from './three-groups.ts';

const QUEUES = ['b', 'c', 'a'];
const STEPS = 200;

function disturb(s, survivor, below) {
  const group = s.groups[below(3)];
  const leader = group.leader();
  if (leader === undefined) return;
  const kind = below(4);
  if (kind === 0) leader.machine.pause(below(3000));
  else if (kind > 1) {
    const slot = slotOfKey(QUEUES[below(3)]);
    s.client(leader).send(['RAFT.SLOTS', 'MOVE', s.id(below(3)), `${slot}`], () => {});
  } else if (leader !== survivor && group.nodes.every(({ machine }) => machine.running)) {
    leader.crash('kill');
    s.simulation.after(below(5000), () => leader.restart());
  }
}

t.test(`every job is delivered once or stays in its queue, seed ${SEED}`, async (t) => {
  const { s, connect, follower } = threeGroups(SEED, [3, 3, 3]);
  const { network } = s.simulation;
  const { random } = s.simulation.machine('dice').world;
  const below = (limit) => random.uint32() % limit;
  const node = follower();
  const names = s.nodes.map(({ machine }) => machine.name);
  const slowest = 10 + below(150);
  for (const from of names)
    for (const to of names)
      if (from !== to)
        network.setLatency(from, to, { ...network.options.latency, minimum: below(slowest) });

  const producers = [];
  const workers = [];
  for (let step = 0; step < STEPS; step++) {
    if (below(4) === 0) {
      producers.push(connect(node));
      producers.at(-1).send('LPUSH', QUEUES[below(3)], producers.length - 1);
    }
    const worker = connect(node);
    workers.push(worker);
    worker.send('BRPOP', ...QUEUES, 2);
    s.simulation.after(below(3000), () => worker.halfClose());
    if (below(5) === 0) disturb(s, node, below);
    s.pass(below(500));
  }
  s.pass(30_000);

  const delivered = workers.flatMap(({ heard }) =>
    heard.filter(Array.isArray).map(([, job]) => job),
  );
  const left = QUEUES.flatMap((key) => connect(node).call('LRANGE', key, 0, -1));
  const found = [...delivered, ...left].map(Number);
  const pushed = [...producers.keys()].filter((job) => producers[job].heard[0] > 0);
  t.ok(delivered.length > 0, `${delivered.length} of ${pushed.length} jobs are delivered`);
  t.same(
    pushed.filter((job) => !found.includes(job)),
    [],
    'none is lost',
  );
  t.equal(new Set(found).size, found.length, 'none is duplicated');
});
