import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pipeline } from '../scene.ts';
import { Invariants } from './invariants.ts';
import { ShardedCluster } from './sharded-cluster.ts';

/** Every so many events of a move are tried; `make crashes` tries all. */
const STRIDE = Number(process.env['STRIDE'] ?? 9);
const VICTIMS = {
  'the source’s leader': (s) => [s.leader(0)],
  'the target’s leader': (s) => [s.leader(1)],
  'all nodes': (s) => s.nodes,
};

/** Cuts the power after `events` events of a move of a counter that is in use. False: the move was over. */
function cutAfter(t, events, chooseVictims): boolean {
  const s = new ShardedCluster(new Simulation({ seed: 1 }));
  const invariants = new Invariants();
  for (const size of [3, 3]) for (const node of s.start(size).nodes) invariants.watch(node);
  s.form([3, 3]);
  const [source, victims] = [s.leader(0), chooseVictims(s)];
  const client = s.client(source);
  pipeline(s.groups[0], client, ['SET', '{b}kept', 'v']);
  let acknowledged = 0;
  const count = () =>
    client.send(['INCR', 'b'], ({ reply }) => {
      if (typeof reply !== 'number') return;
      acknowledged = reply;
      count();
    });
  count();
  const move = new Pending(s.client(source), 'RAFT.SLOTS', 'MOVE', s.id(1), '3300');
  s.simulation.run(() => move.outcome !== null, { maxEvents: events });
  if (move.outcome !== null) {
    t.equal(move.reply, 'OK', `an undisturbed move takes under ${events} events`);
    return false;
  }
  client.close();
  for (const node of victims) node.crash('power');
  for (const node of victims) node.restart();
  s.pass(2500);
  s.settle();
  const holder = s.leader(s.view(s.leader(0)).serves(3300) ? 0 : 1);
  const unacknowledged = Number(s.call(holder, 'GET', 'b')) - acknowledged;
  const found = [
    invariants.problems,
    s.call(holder, 'GET', '{b}kept'),
    [0, 1].includes(unacknowledged),
  ];
  t.same(found, [[], 'v', true], `after ${events} events`);
  return true;
}

for (const [name, chooseVictims] of Object.entries(VICTIMS)) {
  t.test(`a power cut of ${name} at each step of a move loses nothing`, async (t) => {
    let events = 1;
    while (cutAfter(t, events, chooseVictims)) events += STRIDE;
    t.ok(events > STRIDE, 'the move was interrupted');
  });
}
