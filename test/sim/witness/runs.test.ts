import t from 'tap';
import { WitnessCompaction } from '../../../src/replica/witness/compaction.ts';
import { type ChaosVariant, chaos } from '../runs/chaos.ts';
import { CHECKPOINTS } from '../runs/checkpoints.ts';
import type { Fault } from '../runs/faults.ts';
import { FULL } from '../runs/full-disks.ts';
import { MEMBERS } from '../runs/members.ts';
import type { SimCluster } from '../sim-cluster.ts';
import { WitnessCluster } from './witness-cluster.ts';

/** SEED= first seed, ROUNDS= number of seeds. A failing seed is printed and repeats exactly. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 2);
const PLANTED_SEEDS = 6;

/** A data member is away, and returns just as the other one fails: only the witness has everything. */
const relay: Fault = (cluster) => {
  const { simulation, nodes } = cluster;
  const leader = cluster.leader();
  const other = nodes.slice(0, 2).find((node) => node !== leader);
  if (leader === undefined || other === undefined) return;
  if (!nodes.every(({ machine }) => machine.running)) return;
  other.crash('power');
  simulation.after(100 + simulation.random.below(2500), () => {
    if (!other.machine.running) other.restart();
    if (!leader.machine.running) return;
    leader.crash('power');
    simulation.after(500 + simulation.random.below(2000), () => {
      if (!leader.machine.running) leader.restart();
    });
  });
};

const restartWitness: Fault = ({ nodes }) => {
  const witness = nodes.at(-1);
  if (witness?.machine.running !== true) return;
  witness.crash('power');
  witness.restart();
};

const VARIANTS: readonly ChaosVariant[] = [
  CHECKPOINTS,
  MEMBERS,
  { ...CHECKPOINTS, faults: FULL, expects: (error) => error.includes('MISCONF ') },
  { options: () => ['--raft.quorum-reads', 'lease'] },
];

function withWitness(variant: ChaosVariant = {}): ChaosVariant {
  return {
    ...variant,
    cluster: (simulation, options) => new WitnessCluster(simulation, options),
    faults: [...(variant.faults ?? []), relay, relay, relay, relay, restartWitness, restartWitness],
    isSettled: (cluster) => (variant.isSettled?.(cluster) ?? true) && holdsNoData(cluster),
  };
}

function holdsNoData({ nodes }: SimCluster): boolean {
  return nodes.at(-1)?.server?.node.member?.keyspace.size === 0;
}

t.test(
  `seeds ${FIRST} to ${FIRST + ROUNDS - 1}: linearizable with a witness, through all faults`,
  async (t) => {
    let acknowledged = 0;
    for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
      const { problems, acknowledged: count } = chaos(
        seed,
        12,
        withWitness(VARIANTS[seed % VARIANTS.length]),
      );
      acknowledged += count;
      if (problems.length > 0) t.fail(`seed ${seed}: ${problems.slice(0, 3).join('\n')}`);
    }
    t.ok(acknowledged > ROUNDS * 60, `${acknowledged} operations were acknowledged`);
  },
);

const skip = process.env['PLANTED'] === 'no';

t.test('found: a witness compacts what is committed, without a snapshot', { skip }, async (t) => {
  const { turn } = WitnessCompaction.prototype;
  t.teardown(() => {
    WitnessCompaction.prototype.turn = turn;
  });
  const begin = ({ nodes }: SimCluster): void => {
    WitnessCompaction.prototype.turn = () => {
      const witness = nodes.at(-1)?.server?.node.member;
      const checkpoints = witness?.snapshots.checkpoints;
      checkpoints?.mendStore();
      if (witness && checkpoints?.isBusy === false) checkpoints.cut(witness.applied, () => {});
    };
  };
  let found: string | undefined;
  for (let seed = 1; seed <= PLANTED_SEEDS && found === undefined; seed++) {
    const { problems } = chaos(seed, 12, withWitness({ ...CHECKPOINTS, begin }));
    found = problems.find((problem) => /Log (refers to|starts behind)/.test(problem));
  }
  t.ok(found, 'the witness cannot rebuild the dataset from its files');
});
