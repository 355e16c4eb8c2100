import t from 'tap';
import { typeName } from '../../src/keyspace/value.ts';
import { WarmUp } from '../../src/server/warm-up.ts';
import { formed, send } from '../support/sent.ts';

function warmUpOf({ table, statistics, world }, requests) {
  return new WarmUp({ table, stopwatch: statistics.observer, now: world.clock.wall(), requests });
}

t.test('the warm-up gives way to real traffic', async (t) => {
  let requests = 20;
  const warmUp = warmUpOf(formed(1, 1).leader.server, () => requests);
  t.ok(warmUp.run({ hasTime: false }));
  requests = 500;
  t.notOk(warmUp.run({ hasTime: true }));
  t.equal(warmUp.keyspace.size, 1);
});

t.test(
  'the warm-up writes every common type, ends, and leaves no trace in the server',
  async (t) => {
    const { cluster, leader, simulation } = formed(1, 1);
    const warmUp = warmUpOf(leader.server, () => 0);
    let slices = 1;
    while (warmUp.run({ hasTime: false })) slices++;
    t.ok(slices > 100 && slices < 2000);
    const types = new Set();
    warmUp.keyspace.database(0).forEach((_key, value) => void types.add(typeName(value)));
    t.same([...types].sort(), ['hash', 'list', 'set', 'string', 'zset']);
    const info = send(cluster.client([leader.address]), 'INFO', 'all');
    simulation.run(simulation.now + 50);
    t.match(info.text, /keyspace_hits:0/);
    t.notMatch(info.text, /cmdstat_[hz]|db0:/);
  },
);
