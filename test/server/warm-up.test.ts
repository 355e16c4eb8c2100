import t from 'tap';
import { typeName } from '../../src/keyspace/value.ts';
import { WarmUp } from '../../src/server/warm-up.ts';
import { formed, send } from '../support/sent.ts';

t.test(
  'the warm-up writes every common type, ends, and leaves no trace in the server',
  async (t) => {
    const { cluster, leader, simulation } = formed(1, 1);
    const { table, statistics, world } = leader.server;
    const warmUp = new WarmUp({ table, stopwatch: statistics.observer, now: world.clock.wall() });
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
