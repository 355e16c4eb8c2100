import t from 'tap';
import { sharded } from './sharded-cluster.ts';

const remove = (s, node, ...more) =>
  s.call(node, 'RAFT.NODE', 'REMOVE', node.server.node.replica.self, ...more);

t.test('RAFT.NODE REMOVE takes slots away from the other groups only with FORCE', async (t) => {
  const s = sharded(1, [1, 1]);
  const last = s.leader(1);
  s.must(last, 'SET', 'a', 'kept');
  t.match(remove(s, last), /^-ERR node \d+ is the last member of a group with slots/);
  t.equal(s.call(last, 'GET', 'a'), 'kept');
  t.equal(remove(s, last, 'FORCE'), 'OK');
});

t.test('it removes the last member once the slots have moved', async (t) => {
  const s = sharded(1, [1, 1]);
  t.equal(s.move(1, 0, '8192-16383'), 'OK');
  s.settle();
  t.equal(remove(s, s.leader(1)), 'OK');
});

t.test('it removes the last node of the whole cluster', async (t) => {
  const s = sharded(1, [1]);
  t.equal(remove(s, s.leader(0)), 'OK');
});
