import os from 'node:os';
import path from 'node:path';
import { type Benchmark, requestsPerSecond } from '../compare/peers.ts';
import { costOf, countFrom, quiet, type Side, syncedBalsa } from '../compare/sides.ts';
import { counter, NOT_COUNTED, systemCalls } from '../compare/system-calls.ts';
import { median } from '../kit/statistics.ts';
import { wakeUps } from '../kit/usage.ts';

/**
 * This build beside the one in the folder that the argument names: three nodes each, with fsync,
 * 64-byte values and 100,000 keys. Both run a load back to back, and take turns to go first, so that
 * the machine's noise meets both alike. ROUNDS=9, ONLY=part of a name, OPTIONS='more options of the nodes'.
 */
interface Load extends Benchmark {
  readonly name: string;
}

const LOADS: readonly Load[] = [
  { name: 'SET, 1 client', test: 'set', clients: 1, pipeline: 1, requests: 3000 },
  { name: 'SET, 50 clients', test: 'set', clients: 50, pipeline: 1, requests: 40_000 },
  { name: 'SET, 50 x 16', test: 'set', clients: 50, pipeline: 16, requests: 400_000 },
  { name: 'GET, 1 client', test: 'get', clients: 1, pipeline: 1, requests: 10_000 },
  { name: 'GET, 50 clients', test: 'get', clients: 50, pipeline: 1, requests: 60_000 },
  { name: 'GET, 50 x 16', test: 'get', clients: 50, pipeline: 16, requests: 400_000 },
];
/** So that reads find their keys. */
const FILLING: Benchmark = { test: 'set', clients: 50, pipeline: 16, requests: 400_000 };
const ROUNDS: number = countFrom('ROUNDS', 9);
/** V8 compiles in these. */
const WARM_UP_ROUNDS = 2;

/** What one build needed for one load. CPU time (µs) and wake-ups are per request, of all nodes. */
class Samples {
  readonly side: Side;
  readonly rates: number[] = [];
  readonly cpu: number[] = [];
  readonly wakeUps: number[] = [];

  constructor(side: Side) {
    this.side = side;
  }

  async measure(load: Load): Promise<void> {
    const { side } = this;
    const before = sum(side.pids.map(wakeUps));
    const { leader, follower } = await costOf(side, async () => {
      this.rates.push(requestsPerSecond(side.port, load));
      // A snapshot that the load has started is its cost, and must not slow the other build.
      await quiet(side);
    });
    this.cpu.push((leader + 2 * follower) / load.requests);
    this.wakeUps.push((sum(side.pids.map(wakeUps)) - before) / load.requests);
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((all, one) => all + one, 0);
}

function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(28) + cells.map((cell) => cell.padStart(20)).join(''));
}

function printRatio(name: string, old: readonly number[], now: readonly number[]): void {
  const ratios = now.map((value, i) => value / (old[i] ?? Number.NaN)).sort((a, b) => a - b);
  const quarter = ratios.length >> 2;
  const [low, middle, high] = [ratios[quarter], median(ratios), ratios.at(-1 - quarter)].map(
    (ratio) => ratio?.toFixed(2),
  );
  const medians = [old, now].map((all) => `${Number(median(all).toPrecision(3))}`);
  printRow(`  ${name}`, [...medians, `${middle} (${low} to ${high})`]);
}

async function printCalls(sides: readonly Side[], load: Load): Promise<void> {
  const counts: number[][] = [];
  for (const { pids, port } of sides) {
    const [leader = 0, ...others] = await systemCalls(pids, () => requestsPerSecond(port, load));
    counts.push([leader, ...others.sort((a, b) => b - a)].map((all) => all / load.requests));
  }
  const [old = 0, now = 0] = counts.map(sum);
  const cells = counts.map((nodes) => nodes.map((count) => count.toFixed(2)).join('+'));
  printRow('  system calls, leader first', [...cells, (now / old).toFixed(2).padEnd(19)]);
}

async function compare(oldSide: Side, newSide: Side, load: Load): Promise<void> {
  for (let round = 0; round < WARM_UP_ROUNDS; round++) {
    for (const side of [oldSide, newSide]) await new Samples(side).measure(load);
  }
  const [old, now] = [new Samples(oldSide), new Samples(newSide)];
  for (let round = 0; round < ROUNDS; round++) {
    for (const samples of round % 2 === 0 ? [old, now] : [now, old]) await samples.measure(load);
  }
  console.log(load.name);
  printRatio('requests a second', old.rates, now.rates);
  printRatio('CPU, µs', old.cpu, now.cpu);
  printRatio('wake-ups', old.wakeUps, now.wakeUps);
  if (counter !== undefined) await printCalls([oldSide, newSide], load);
}

async function main(folder: string, loads: readonly Load[]): Promise<void> {
  const oldSide = await syncedBalsa(3, path.resolve(folder, 'bin/balsa-server'));
  const newSide = await syncedBalsa(3);
  try {
    console.log(`${os.cpus().length} cores, Node ${process.version}, medians of ${ROUNDS} rounds.`);
    console.log('Costs are per request, of three nodes.');
    console.log(counter ? `System calls are counted by ${counter.program}.` : NOT_COUNTED);
    printRow('', [path.basename(folder), 'this build', 'ratio (quartiles)']);
    for (const { port } of [oldSide, newSide]) requestsPerSecond(port, FILLING);
    for (const load of loads) await compare(oldSide, newSide, load);
  } finally {
    await oldSide.stop();
    await newSide.stop();
  }
}

const only: string = process.env['ONLY'] ?? '';
const chosen: Load[] = LOADS.filter(({ name }) => name.includes(only));
if (chosen.length > 0) await main(process.argv[2] ?? '.', chosen);
else {
  console.error(`ONLY=${only} matches no load: ${LOADS.map(({ name }) => name).join('; ')}`);
  process.exitCode = 1;
}
