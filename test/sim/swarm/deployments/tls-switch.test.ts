import t from 'tap';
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
