import { readdirSync, readFileSync } from 'node:fs';
import { getPriority } from 'node:os';
import t from 'tap';
import { RealCluster } from '../../support/real-cluster.ts';

const skip =
  (process.platform !== 'linux' || getPriority() === 19) && 'threads have no lower priority here';

t.test(
  'four threads get a lower priority, and none of them serves clients',
  { skip },
  async (t) => {
    const cluster = await RealCluster.start(1);
    t.teardown(() => cluster.stop());
    const [node] = cluster.nodes;
    const threads = readdirSync(`/proc/${node.pid}/task`).map(Number);
    const lowered = threads.filter((id) => getPriority(id) > getPriority());
    t.equal(lowered.length, 4);
    for (let i = 0; i < 100; i++) await node.call('SET', 'k', 'v');
    // The server's thread writes replies, and those that sync the log wake it with a write.
    const writes = (id) =>
      Number(/syscw: (\d+)/.exec(readFileSync(`/proc/${node.pid}/task/${id}/io`, 'utf8'))[1]);
    const busiest = threads.toSorted((a, b) => writes(b) - writes(a)).slice(0, 5);
    t.same(
      lowered.filter((id) => busiest.includes(id)),
      [],
    );
  },
);
