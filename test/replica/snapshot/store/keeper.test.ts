import t from 'tap';
import { StoreKeeper } from '../../../../src/replica/snapshot/store/keeper.ts';
import { NO_BUDGET } from '../../../../src/replica/space/budget.ts';
import { oneNode } from '../../../support/node-console.ts';

const MB = 1_000_000;

t.test(
  'a checkpoint waits only until a compaction has freed enough, not for its end',
  async (t) => {
    let size = 2300 * MB;
    let compactions = 0;
    const store = { size: () => size, reclaim: () => compactions++ };
    const stored = { meta: { facts: { totals: { bytes: 1000 * MB, records: 0 } } } };
    const keeper = new StoreKeeper({
      reserve: { budget: NO_BUDGET, provide: () => true },
      world: {},
      disk: { store, stored, generation: 1 },
      settings: { raftLogMaxFileSize: 128 * MB, raftSnapshotDisable: false },
      isWriting: () => false,
    });
    const isOverfullAt = (megabytes) => {
      size = megabytes * MB;
      keeper.look(0);
      return keeper.isOverfull;
    };
    t.same([2300, 2350, 2100, 2060].map(isOverfullAt), [true, true, true, false]);
    t.equal(compactions, 1);
    size = 2200 * MB;
    keeper.discard([]);
    t.ok(keeper.isOverfull, 'after that checkpoint, the next one waits again');
    t.notOk(isOverfullAt(2000));
    t.equal(compactions, 1);
  },
);

t.test('garbage that a busy store may keep is freed once no snapshot follows', async (t) => {
  const { simulation, leader, node } = oneNode(1);
  node.fill();
  t.equal(node.ask('SAVE'), 'OK');
  const { store } = leader.server.node.replica.snapshots.disk;
  let size = 20 * MB;
  store.size = () => size;
  store.reclaim = (_range, done) => {
    size = 0;
    done(null);
  };
  node.ask('FLUSHALL');
  t.equal(node.ask('SAVE'), 'OK');
  simulation.run(simulation.now + 1000);
  t.equal(size, 20 * MB);
  simulation.run(simulation.now + 11_000);
  t.equal(size, 0);
});
