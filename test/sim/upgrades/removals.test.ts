import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { pass, pipeline } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { askNode } from './nodes.ts';

for (const wait of [0, 20, 100, 2000]) {
  t.test(
    `five nodes removed in quick succession, ${wait} ms after joining, all stop`,
    async (t) => {
      for (let seed = 1; seed <= 4; seed++) {
        const options = (i: number) => ['--raft.id', String(i + 1)];
        const cluster = new SimCluster(new Simulation({ seed }), 5, options);
        const { address } = cluster.node(0);
        const client = cluster.client([address]);
        cluster.ask(client, ['RAFT.CLUSTER', 'INIT']);
        for (const node of cluster.nodes.slice(1)) {
          askNode(cluster, node, 'RAFT.CLUSTER', 'JOIN', `${address.host}:${address.port}`);
        }
        pass(cluster, wait);
        for (const id of ['2', '3', '4', '5', '1']) {
          // Refused while a promotion is uncommitted.
          for (let attempt = 0; attempt < 100; attempt++) {
            if (pipeline(cluster, client, ['RAFT.NODE', 'REMOVE', id])[0] === 'OK') break;
          }
        }
        pass(cluster, 5000);
        const codes = cluster.nodes.map(({ exitCode }) => exitCode);
        t.strictSame(codes, [0, 0, 0, 0, 0], `seed ${seed}`);
      }
    },
  );
}
