import t from 'tap';
import { type ChaosVariant, chaos } from '../../runs/chaos.ts';
import { CHECKPOINTS } from '../../runs/checkpoints.ts';
import { WitnessCluster } from '../../witness/witness-cluster.ts';
import { Flood } from './flood.ts';
import { LEAST_LIMIT } from './log-size.ts';

/** SEED= first seed, ROUNDS= number of seeds. Even ones have a witness. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const FAULTS = 5;
const FLOOD_MS = 5000;

t.test(`seeds ${FIRST} to ${FIRST + ROUNDS - 1}: full logs, with faults`, async (t) => {
  const floods: Flood[] = [];
  const variant: ChaosVariant = {
    faults: CHECKPOINTS.faults,
    options: (random) => [
      ...['--raft.log-max-file-size', String(LEAST_LIMIT)],
      ...['--raft.snapshot-delay', random.chance(0.7) ? '1' : '0'],
    ],
    begin: (cluster) => {
      const flood = new Flood(cluster, cluster.client(undefined, 8000), { keys: 20, pause: 100 });
      cluster.simulation.after(FLOOD_MS, () => flood.stop());
      floods.push(flood);
    },
  };
  const witnessed: ChaosVariant = {
    ...variant,
    cluster: (simulation, options) => new WitnessCluster(simulation, options),
  };
  for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
    const { problems } = chaos(seed, FAULTS, seed % 2 === 0 ? witnessed : variant);
    t.same(problems.slice(0, 3), [], `seed ${seed}`);
  }
  const acknowledged = floods.reduce((sum, flood) => sum + flood.acknowledged, 0);
  t.ok(acknowledged > ROUNDS * 100, `${acknowledged} large writes were acknowledged`);
});
