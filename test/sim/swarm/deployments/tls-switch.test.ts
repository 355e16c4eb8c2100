import t from 'tap';
import { NO_NODE } from '../../../../src/base/ids.ts';
import { CERTIFICATES } from '../clients/tls.ts';
import { story } from '../story.ts';

t.test('no command fails while links change to TLS, even if none may wait for an election', (t) =>
  story(
    t,
    { groups: [3] },
    async (run, nodes) => {
      const errors = new Set();
      await run.sleep(500);
      for (const node of nodes) {
        await run.ask(node, 'CONFIG', 'SET', 'tls-cluster', 'yes');
        for (let i = 0; i < 40; i++) {
          errors.add((await run.ask(node, i % 2 === 0 ? 'INCR' : 'GET', 'n')).error);
          await run.sleep(10);
        }
      }
      t.same([...errors], ['']);
    },
    { ...CERTIFICATES, 'raft.follower-proxy': 'yes', 'raft.election-hold': '0' },
  ),
);

for (const how of ['SHUTDOWN', 'RAFT.TRANSFER_LEADER']) {
  t.test(`${how} finds a successor while the leader's links reopen`, (t) =>
    story(
      t,
      { groups: [3] },
      async (run, nodes) => {
        await run.sleep(500);
        const leader = nodes.find(({ leads }) => leads);
        const { raft } = leader.replica;
        // The observer would take the exit for an accident.
        leader.isRetired = true;
        await run.ask(leader, 'CONFIG', 'SET', 'tls-cluster', 'yes');
        while (raft.bestSuccessor !== NO_NODE) await run.sleep(5);
        await run.ask(leader, how);
        await run.sleep(50);
        t.ok(nodes.some((node) => node !== leader && node.leads));
      },
      CERTIFICATES,
    ),
  );
}
