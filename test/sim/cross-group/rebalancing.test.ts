/** A transaction on many slots and the moves of a rebalancing must not starve each other. */
import t from 'tap';
import { threeGroups } from './three-groups.ts';

const LAG = 40;
const MOVES = 100;
const SLOTS_PER_MOVE = 16;
const MANY_KEYS = Array.from({ length: 8000 }, (_, i) => [`key${i}`, i]).flat();
const LISTS_KEYS = ['EVAL', "redis.call('SET', 'a', 1) return #redis.call('KEYS', '*')", 0];

/** The first group gives its slots to the second in small moves. The client's node is far from both. */
function rebalancing() {
  const { s, connect } = threeGroups(1, [1, 1, 1]);
  const [source, target, far] = [0, 1, 2].map((i) => s.leader(i));
  const { network } = s.simulation;
  const slow = (a, b, minimum) =>
    network.setLatency(a.machine.name, b.machine.name, { ...network.options.latency, minimum });
  slow(source, target, LAG / 4);
  for (const node of [source, target]) slow(far, node, LAG);
  const operator = s.client(source);
  const progress = { moves: 0 };
  const move = () => {
    const first = progress.moves * SLOTS_PER_MOVE;
    operator.send(['RAFT.SLOTS', 'MOVE', s.id(1), `${first}-${first + SLOTS_PER_MOVE - 1}`], () => {
      if (++progress.moves < MOVES) move();
    });
  };
  move();
  s.pass(200);
  return { s, client: connect(far), progress };
}

for (const [words, reply] of [
  [['FLUSHDB'], 'OK'],
  [['MSET', ...MANY_KEYS], 'OK'],
  [LISTS_KEYS, 1],
]) {
  t.test(`${words[0]} does not wait for the end of a rebalancing`, async (t) => {
    const { s, client, progress } = rebalancing();
    const start = s.simulation.now;
    t.equal(client.call(...words), reply);
    t.ok(s.simulation.now - start < 1500, `it took ${s.simulation.now - start} ms`);
    const before = progress.moves;
    t.ok(before < MOVES, `${before} moves went first`);
    s.pass(200);
    t.ok(progress.moves - before >= 3, `${progress.moves - before} moves followed at once`);
  });
}

t.test('a rebalancing goes on between such transactions', async (t) => {
  const { s, client, progress } = rebalancing();
  const start = s.simulation.now;
  while (progress.moves < MOVES && s.simulation.now - start < 15_000) client.call(...LISTS_KEYS);
  t.equal(progress.moves, MOVES, `after ${s.simulation.now - start} ms`);
});
