import t from 'tap';
import { type ShardedCluster, sharded } from '../groups/sharded-cluster.ts';
import type { SimNode } from '../sim-cluster.ts';
import { hostedBy, untilWitnessed } from './sharded-witnesses.ts';
import { memberOf } from './witness-cluster.ts';

/** SEED= first seed, ROUNDS= number of seeds. A failing seed is printed and repeats exactly. */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const FAULTS = 20;
const GROUPS = [0, 1, 2];
/** A key of each group. */
const KEYS = ['b', 'c', 'foo'];

/** Most outages are short; some outlast the patience of a leader with its witness. */
function fault(s: ShardedCluster, node: SimNode): void {
  const { simulation } = s;
  const { random, network } = simulation;
  const duration = random.chance(0.1) ? 35_000 : random.below(3000);
  const leader = s.groups[random.below(GROUPS.length)].leader();
  const kind = random.below(4);
  if (kind === 0 && node.machine.running) {
    node.crash(random.chance(0.5) ? 'power' : 'kill');
    simulation.after(duration, () => node.restart());
  } else if (kind === 1) {
    network.isolate(node.machine.name);
    simulation.after(duration, () => network.healAll());
  } else if (kind === 2 && node.machine.running) node.machine.pause(random.below(4000));
  else if (leader !== undefined) {
    const witness = memberOf(leader).raft.configuration.members.find((one) => one.isWitness);
    const client = s.client(leader, 3000);
    client.send(['RAFT.NODE', 'REMOVE', String(witness?.id)], () => client.close());
  }
}

/** Returns what went wrong. */
function run(seed: number): string[] {
  const s = sharded(seed, [2, 2, 2], ['--raft.log-max-file-size', '1000']);
  const { random } = s.simulation;
  const counters = KEYS.map(() => ({ sent: 0, highest: 0 }));
  for (let step = 0; step < FAULTS * 5; step++) {
    if (step % 5 === 0) fault(s, s.nodes[random.below(s.nodes.length)]);
    for (const [i, counter] of counters.entries()) {
      const leader = s.groups[i].leader();
      if (leader === undefined) continue;
      const client = s.client(leader, 3000);
      counter.sent++;
      client.send(['INCR', KEYS[i]], (outcome) => {
        client.close();
        if (outcome.kind !== 'reply' || typeof outcome.reply !== 'number') return;
        counter.highest = Math.max(counter.highest, outcome.reply);
      });
    }
    s.pass(random.below(300));
  }
  s.groups[0].until('all run', () => s.nodes.every(({ machine }) => machine.running));
  s.simulation.network.healAll();
  s.pass(10_000);
  untilWitnessed(s, GROUPS, 60_000);
  s.pass(12_000);
  const problems = counters.flatMap(({ sent, highest }, i) => {
    const value = Number(s.call(s.leader(i), 'GET', KEYS[i]));
    return value >= highest && value <= sent
      ? []
      : [`${KEYS[i]} is ${value}, not ${highest} to ${sent}`];
  });
  const hosted = s.nodes.flatMap(hostedBy).sort().join();
  if (
    hosted !==
    GROUPS.map((i) => s.id(i))
      .sort()
      .join()
  )
    problems.push(`the witnesses are ${hosted}`);
  return problems;
}

t.test(
  `seeds ${FIRST} to ${FIRST + ROUNDS - 1}: through faults each pair ends with one witness, and all writes`,
  async (t) => {
    for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
      let problems: string[];
      try {
        problems = run(seed);
      } catch (error) {
        problems = [error instanceof Error ? (error.stack ?? '') : String(error)];
      }
      t.same(problems, [], `seed ${seed}`);
    }
  },
);
