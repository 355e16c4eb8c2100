import t from 'tap';
import { NEWEST_LEVEL } from '../../../src/base/feature-level.ts';
import { Pending } from '../scene.ts';
import { sharded } from './sharded-cluster.ts';

for (const rising of [0, 1]) {
  t.test(`a slot moves while the feature level of group ${rising} rises`, async (t) => {
    const s = sharded(1, [3, 3], ['--raft.max-feature-level', '2']);
    const group = s.groups[rising];
    const { replica } = s.leader(rising).server.node;
    s.must(s.leader(0), 'SET', 'b', 'kept');
    const [client, target] = [s.client(s.leader(0)), s.id(1)];
    const { network } = s.simulation;
    const latency = { ...network.options.latency, minimum: 200 };
    for (const { machine } of group.nodes.filter(({ leads }) => !leads))
      network.setLatency(s.leader(rising).machine.name, machine.name, latency);
    for (const node of group.nodes) s.must(node, 'CONFIG', 'SET', 'raft.max-feature-level', 0);
    group.until('the level is rising', () => replica.levels.isRising(replica.applied));
    const move = new Pending(client, 'RAFT.SLOTS', 'MOVE', target, '3300');
    s.pass(5000);
    t.equal(move.reply, 'OK');
    t.equal(replica.keyspace.level, NEWEST_LEVEL);
    t.equal(s.call(s.leader(1), 'GET', 'b'), 'kept');
    t.equal(new Set(group.converge()).size, 1);
  });
}
