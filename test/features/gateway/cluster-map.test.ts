import t from 'tap';
import { ClusterMap } from '../../../src/features/gateway/cluster-map.ts';

const at = (...hosts) => hosts.map((host) => ({ host, port: 1 }));
const record = (id, fields = {}) => ({
  id,
  version: 1,
  status: 'active',
  nodes: at(id),
  cluster: `of-${id}`,
  ...fields,
});
const range = (first, last, group, epoch = 1) => ({ first, last, group, epoch });
const directory = (group, map = undefined, fields = {}) => ({
  group,
  cluster: `of-${group}`,
  nodes: at(group),
  map,
  ...fields,
});
const TWO = {
  ranges: [range(0, 99, 'a'), range(100, 16383, 'b')],
  groups: [record('a'), record('b')],
};

function sharded(): ClusterMap {
  const map = new ClusterMap();
  map.found(directory('a', TWO));
  map.told(directory('a', TWO));
  return map;
}

t.test('an unsharded cluster is one group with all slots', async (t) => {
  const map = new ClusterMap();
  map.found(directory('a'));
  t.same([map.view, map.home, map.groups, map.routes.destination(7)], [null, 'a', ['a'], 'a']);
});

t.test('a slot is where the highest epoch is, whichever group has told that', async (t) => {
  const map = sharded();
  map.told(
    directory('b', {
      ...TWO,
      ranges: [range(0, 9, 'b', 2), range(10, 99, 'a'), range(100, 16383, 'b')],
    }),
  );
  t.same([map.view.destination(9), map.view.destination(10)], ['b', 'a']);
});

t.test(
  "a group's own leader has the first word on its addresses, and others add to them",
  async (t) => {
    const map = sharded();
    map.found(directory('a', TWO, { nodes: at('new', 'a') }));
    t.same(map.addresses('a'), at('a', 'new'));
    map.told(directory('a', TWO, { nodes: at('a', 'other') }));
    t.same(map.addresses('a'), at('a', 'other'));
  },
);

t.test('a restored copy is another cluster, until a group of this one names it', async (t) => {
  const map = sharded();
  const copy = record('b', { version: 10_001, cluster: 'restored' });
  const alone = { ...TWO, groups: [record('a', { cluster: undefined }), copy] };
  t.notOk(map.isOfCluster(directory('b', alone, { cluster: 'restored' })));
  map.told(directory('a', { ...TWO, groups: [record('a'), copy] }));
  t.equal(map.clusterOf('b'), 'restored');
});

t.test(
  'the home moves when its group has left, and the last group may stop being sharded',
  async (t) => {
    const map = sharded();
    const left = record('a', { version: 2, status: 'forgotten' });
    map.told(directory('b', { ranges: [range(0, 16383, 'b', 2)], groups: [left, record('b')] }));
    t.same([map.home, map.groups], ['b', ['b']]);
    map.told(directory('b'));
    t.same([map.view, map.groups], [null, ['b']]);
  },
);
