import t from 'tap';
import { pass, pipeline, scene } from '../scene.ts';

t.test('a log in memory, which answers at once, takes several appends in one turn', async (t) => {
  const { cluster, direct } = scene(1, [
    '--raft.log-filename',
    '',
    '--raft.append-req-max-size',
    '200',
  ]);
  for (let round = 1; round <= 5; round++) {
    const replies = pipeline(cluster, direct, ...Array.from({ length: 100 }, () => ['INCR', 'n']));
    t.equal(replies.at(-1), 100 * round);
  }
  pass(cluster, 200);
  t.equal(new Set(cluster.nodes.map(({ server }) => server?.sessions.applied)).size, 1);
});
