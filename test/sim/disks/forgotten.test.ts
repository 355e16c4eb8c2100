/** Nodes that return with less than they had acknowledged. */
import t from 'tap';
import { formed } from '../../support/sent.ts';
import { copyLog, putLog } from './disk-fixture.ts';

for (const [fsync, outcome] of [
  ['yes', 'it stops, and says why'],
  ['no', 'it is sent again what it has lost'],
] as const) {
  t.test(
    `files put back to an older state, with raft.log-fsync ${fsync}: ${outcome}`,
    async (t) => {
      const { cluster, simulation, leader, followers } = formed(1, 3, ['--raft.log-fsync', fsync]);
      const [node] = followers;
      if (node === undefined) throw new Error('there are followers');
      const client = cluster.client([leader.address]);
      const { disk } = node.machine;
      disk.settle();
      const old = copyLog(node);
      for (let i = 0; i < 20; i++) cluster.ask(client, ['SET', `k${i}`, 'v']);
      simulation.run(simulation.now + 500);
      node.crash('kill');
      putLog(node, old);
      node.restart();
      simulation.run(simulation.now + 500);
      // Later writes would reveal it, but there are none.
      simulation.run(simulation.now + 3000);
      if (fsync === 'no') t.equal(new Set(cluster.converge()).size, 1);
      else {
        t.equal(node.exitCode, 1);
        const log = simulation
          .lastEvents(2000)
          .find((line) => line.includes('put back to an older state'));
        t.match(log, /ends at entry \d+, but it acknowledged entry \d+/);
      }
      t.ok(leader.leads);
    },
  );
}
