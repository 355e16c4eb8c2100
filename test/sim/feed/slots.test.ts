/** A replica has the keys of the slots that its group serves. */
import t from 'tap';
import { SEED } from '../../support/seed.ts';
import { sharded } from '../groups/sharded-cluster.ts';
import type { SimCluster } from '../sim-cluster.ts';
import { catchUp, contentOf, SimReplica } from './sim-replica.ts';

/** The slot of `{b}`, which the first of two groups has. */
const SLOT = 3300;

t.test('the keys of a slot that moves leave one replica and reach the other', async (t) => {
  const s = sharded(SEED, [2, 2]);
  const replicas = s.groups.map((group) => new SimReplica(group, [group.node(1).address]));
  const keys = (): string[][] =>
    replicas.map((replica, i) => {
      const group = s.groups[i] as SimCluster;
      const content = contentOf(catchUp(group, replica));
      t.same(contentOf(replica.keyspace), content);
      group.converge();
      const [first, second] = group.nodes.map(({ server }) => server?.node.replica?.keyspace.feed);
      t.same(first, second);
      return Object.keys(content).sort();
    });
  keys();
  const writes = `SET {b}s v PX 500000; HSETEX {b}h EX 400 FIELDS 1 f 1; XADD {b}x 1-1 f v
    SETRANGE {b}large 900000 end; SET stays{f} 1`;
  for (const text of writes.split(/\s*[;\n]\s*/)) s.must(s.leader(0), ...text.split(' '));
  const moved = ['0 {b}h', '0 {b}large', '0 {b}s', '0 {b}x'];
  t.equal(s.move(0, 1, SLOT), 'OK');
  t.same(keys(), [['0 stays{f}'], moved]);
  s.settle();
  t.equal(s.move(1, 0, SLOT), 'OK');
  s.settle();
  t.same(keys(), [['0 stays{f}', ...moved], []]);
  t.same(
    replicas.map(({ syncs }) => syncs.full),
    [1, 1],
  );
});
