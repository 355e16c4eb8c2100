/** The disk is full just when a founder replaces its intent to found a group by the mark of a member. */
import t from 'tap';
import { recall } from '../../../src/features/sharding/groups-file.ts';
import { addressOf, sharded } from './sharded-cluster.ts';

function foundWithFullDisk() {
  const s = sharded(1, [1]);
  const first = s.leader(0);
  const group = s.start(2);
  const [founder, other] = group.nodes;
  const { disk } = founder.machine;
  s.must(founder, 'CLUSTER', 'MEET', first.address.host, 6379);
  const name = s.must(first, 'CLUSTER', 'MYID');
  s.client(founder).send(['CLUSTER', 'SETSLOT', '0', 'IMPORTING', name], () => {});
  group.until('it has a log', () => founder.server.node.replica !== null);
  const { keyspace } = founder.server.node.replica;
  const setSlots = keyspace.setSlots.bind(keyspace);
  keyspace.setSlots = (state) => {
    disk.limitSpace(disk.names.used());
    keyspace.setSlots = setSlots;
    setSlots(state);
  };
  s.leader(1);
  disk.limitSpace(null);
  return { s, group, founder, other };
}

t.test('once it is removed, it does not found the group again', async (t) => {
  const { s, group, founder, other } = foundWithFullDisk();
  s.must(other, 'RAFT.CLUSTER', 'JOIN', addressOf(founder));
  s.simulation.run(s.simulation.now + 1000);
  s.must(founder, 'RAFT.NODE', 'REMOVE', founder.server.node.replica.self);
  group.until('it has stopped', () => !founder.machine.running);
  founder.restart();
  s.simulation.run(s.simulation.now + 1000);
  t.same([founder.server.node.state, other.leads], ['uninitialized', true]);
});

t.test('it writes the mark when there is space again', async (t) => {
  const { s, founder } = foundWithFullDisk();
  t.equal(recall(founder.server), null);
  s.simulation.run(s.simulation.now + 11_000);
  t.equal(recall(founder.server), 'member');
});
