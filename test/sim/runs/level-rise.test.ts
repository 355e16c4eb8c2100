import t from 'tap';
import type { SimCluster } from '../sim-cluster.ts';
import { checkpointOptions } from './checkpoints.ts';
import { families, isFromInvalidCommand } from './families.ts';

/** SEED= first seed, ROUNDS= number of seeds. A failing seed is printed and repeats exactly. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 2);
const SETTING = 'raft.max-feature-level';
/** At level 1 every `pairs` loop fails. */
const PAIRS_FAILS = /attempt to call a nil value/;

/** Lifts the limit on all nodes, again and again: a restart brings it back. */
function release(cluster: SimCluster): void {
  for (const { address } of cluster.nodes) {
    const client = cluster.client([address], 1000, false);
    client.send(['CONFIG', 'SET', SETTING, '2'], () => client.close());
  }
  cluster.simulation.after(1000, () => release(cluster));
}

t.test(
  `seeds ${FIRST} to ${FIRST + ROUNDS - 1}: nodes agree when the level rises under load`,
  async (t) => {
    t.setTimeout(0);
    let risen = 0;
    for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
      const { problems, level } = families(seed, {
        options: (random) => [
          `--${SETTING}`,
          '1',
          ...(seed % 2 === 0 ? checkpointOptions(random) : []),
        ],
        expects: (error, words) => PAIRS_FAILS.test(error) || isFromInvalidCommand(error, words),
        begin: (cluster) => {
          const { simulation } = cluster;
          simulation.after(simulation.random.below(600), () => release(cluster));
        },
      });
      t.same(problems, [], `seed ${seed}`);
      if (level === 2) risen++;
    }
    t.ok(risen > 0, `the level rose in ${risen} runs`);
  },
);
