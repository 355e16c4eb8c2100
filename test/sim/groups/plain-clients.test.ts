import t from 'tap';
import { KEYS, seamless } from '../failover/seamless.ts';
import { MovingCluster } from './moving-cluster.ts';

/** SEED= first seed, ROUNDS= number of seeds. A failing seed is printed and repeats exactly. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 2);

t.test(
  `seeds ${FIRST} to ${FIRST + ROUNDS - 1}: plain clients notice neither moves nor outages`,
  async (t) => {
    let repeated = 0;
    let moves = 0;
    for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
      let cluster: MovingCluster;
      const { problems, resent, recovered } = seamless(seed, (simulation, options) => {
        cluster = new MovingCluster(simulation, [...options, '--raft.snapshot-delay', '0'], KEYS);
        return cluster;
      });
      repeated += resent + recovered;
      moves += cluster.invariants.moves;
      if (problems.length > 0) t.fail(`seed ${seed}: ${problems.slice(0, 3).join('\n')}`);
    }
    t.ok(moves > ROUNDS * 5, `${moves} slots have moved`);
    t.ok(repeated > 0, `${repeated} commands were in doubt`);
  },
);
