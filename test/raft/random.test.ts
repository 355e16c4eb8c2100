import t from 'tap';
import { Chaos } from './support/chaos.ts';

const DEFAULT_ROUNDS = 100;
const seedText = process.env['SEED'];
const roundsText = process.env['ROUNDS'];

function trace(line: string): void {
  process.stderr.write(`${line}\n`);
}

/** Runs a seed; errors name it. */
function runSeed(seed: number): ReturnType<Chaos['run']> {
  try {
    return new Chaos(seed, process.env['TRACE'] === undefined ? {} : { trace }).run();
  } catch (error) {
    throw new Error(`seed ${seed} (repeat with SEED=${seed} ROUNDS=1 TRACE=1)`, { cause: error });
  }
}

t.test('a cluster under random faults keeps all invariants and works again after them', (t) => {
  const first = seedText === undefined ? 1 : Number(seedText);
  const rounds = Number(roundsText ?? DEFAULT_ROUNDS);
  let seed = first;
  const totals = { turns: 0, committed: 0, reads: 0, leasedReads: 0, elections: 0, snapshots: 0 };
  for (; seed < first + rounds; seed++) {
    const outcome = runSeed(seed);
    totals.turns += outcome.turns;
    totals.committed += outcome.committed;
    totals.reads += outcome.reads;
    totals.leasedReads += outcome.leasedReads;
    totals.elections += outcome.elections;
    totals.snapshots += outcome.snapshots;
  }
  t.comment(`${seed - first} seeds: ${JSON.stringify(totals)}`);
  t.ok(totals.committed > 0 && totals.snapshots > 0 && totals.leasedReads > 0);
  t.end();
});

t.test('a seed makes the same run again', (t) => {
  for (const seed of [11, 12, 13]) t.equal(runSeed(seed).fingerprint, runSeed(seed).fingerprint);
  t.end();
});
