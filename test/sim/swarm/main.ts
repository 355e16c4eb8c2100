/** `make swarm`: see README.md in this folder. */

import { readFileSync, writeSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { setCompilerFlags, USUAL_FLAGS } from '../../../src/world/service/compiler-flags.ts';
import type { Scenario } from './feature.ts';
import { patchSources } from './planted/loader.ts';
import { Report } from './report.ts';
import type { Problem } from './run.ts';

/** Milliseconds between two lines of progress. */
const PROGRESS = 60_000;

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: `${Math.floor(Date.now() / 1000) * 1000}` },
    rounds: { type: 'string', default: 'Infinity' },
    minutes: { type: 'string', default: 'Infinity' },
    features: { type: 'string' },
    copies: { type: 'string', default: 'no' },
    gateways: { type: 'string', default: 'no' },
    scenario: { type: 'string' },
    planted: { type: 'string' },
    log: { type: 'string', default: 'no' },
    shrink: { type: 'string', default: 'yes' },
    'keep-going': { type: 'string', default: 'no' },
  },
});

function refuse(text: string): never {
  writeSync(2, `${text}\n`);
  return process.exit(2);
}

/** Reads an option's value, and refuses it in one line if that throws. */
function checked<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    return refuse(error.message);
  }
}

for (const name of ['copies', 'gateways', 'log', 'shrink', 'keep-going'] as const)
  if (!/^(yes|no)$/.test(values[name]))
    refuse(`${name.toUpperCase().replace('-', '_')} must be yes or no, not '${values[name]}'`);

// Each seed runs other code, so V8 would spend a third of the time on optimizing.
setCompilerFlags({ ...USUAL_FLAGS, budget: 20_000, checks: 60, small: 0, inlining: 200 });
// Sources must be patched before the server is loaded.
if (values.planted !== undefined) patchSources(values.planted);
const { featureNamed } = await import('./features.ts');
const { play } = await import('./play.ts');
const { drawScenario, scenarioText } = await import('./scenario.ts');
const { kindOf, shrink } = await import('./shrink.ts');
const { replaceMethod } = await import('./planted/bug.ts');
const { bugNamed } = await import('./planted/bugs.ts');

const bug = values.planted === undefined ? {} : checked(() => bugNamed(values.planted));
const plant = bug.node;
replaceMethod(bug);

function print(text: string): void {
  console.log(text);
}

function numberOf(name: 'seed' | 'rounds' | 'minutes'): number {
  const value = Number(values[name]);
  if (value >= 0) return value;
  return refuse(`${name.toUpperCase()} must be a number of at least 0, not '${values[name]}'`);
}

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

async function report(scenario: Scenario, problem: Problem): Promise<void> {
  const when = `at ${problem.at.toFixed(0)} ms, after ${cpuSeconds().toFixed(0)} s of CPU time`;
  print(`FAILED seed ${scenario.seed} ${when}\n  ${problem.check}: ${problem.text}`);
  if (values.shrink !== 'yes') return;
  const features = values.features === undefined ? '' : ` FEATURES=${values.features}`;
  const copies = values.copies === 'yes' ? ' COPIES=yes' : '';
  const gateways = values.gateways === 'yes' ? ' GATEWAYS=yes' : '';
  const planted = values.planted === undefined ? '' : ` PLANTED=${values.planted}`;
  print(
    `Repeat it with: make swarm SEED=${scenario.seed} ROUNDS=1${features}${copies}${gateways}${planted} LOG=yes SHRINK=no\nShrinking ...`,
  );
  const short = await shrink(
    scenario,
    problem,
    async (one) => (await play(one, { plant })).problem,
  );
  print(`  ${short.problem.check}: ${short.problem.text.split('\n')[0]}`);
  print(
    `Save this as a file, and run make swarm SCENARIO=file${planted}:\n${scenarioText(short.scenario)}`,
  );
}

function* scenarios(): Iterable<Scenario> {
  if (values.scenario !== undefined) {
    yield checked(() => JSON.parse(readFileSync(values.scenario, 'utf8')));
    return;
  }
  const [first, rounds, seconds] = [numberOf('seed'), numberOf('rounds'), 60 * numberOf('minutes')];
  const names = values.features?.split(',').map((name) => checked(() => featureNamed(name).name));
  const focus = {
    features: names,
    hasCopies: values.copies === 'yes',
    hasGateways: values.gateways === 'yes',
  };
  print(`Seeds from ${first}`);
  for (let i = 0; i < rounds && cpuSeconds() < seconds; i++) yield drawScenario(first + i, focus);
}

async function search(): Promise<void> {
  const counts: Record<string, number> = {};
  const total = new Report();
  const kinds = new Map<string, number[]>();
  let [runs, virtualMs, printedAt, isStopped] = [0, 0, Date.now(), false];
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => (isStopped = true));
  const progress = (): string =>
    `${runs} seeds, ${[...kinds.values()].flat().length} failed; ` +
    `${(virtualMs / 60_000).toFixed(0)} simulated minutes in ${cpuSeconds().toFixed(0)} s of CPU time`;
  for (const scenario of scenarios()) {
    if (values.log === 'yes') print(scenarioText(scenario));
    const verdict = await play(scenario, values.log === 'yes' ? { plant, log: print } : { plant });
    runs++;
    total.add(verdict.report);
    virtualMs += verdict.virtualMs;
    for (const [name, count] of Object.entries(verdict.counts))
      counts[name] = (counts[name] ?? 0) + count;
    if (verdict.problem !== null) {
      const kind = kindOf(verdict.problem);
      if (!kinds.has(kind) || values.shrink !== 'yes') await report(scenario, verdict.problem);
      kinds.set(kind, [...(kinds.get(kind) ?? []), scenario.seed]);
    }
    if (isStopped || (kinds.size > 0 && values['keep-going'] !== 'yes')) break;
    if (Date.now() < printedAt + PROGRESS) continue;
    printedAt = Date.now();
    print(progress());
  }
  print(
    Object.entries(counts)
      .sort()
      .map(([name, count]) => `${name} ${count}`)
      .join(', '),
  );
  print(total.text);
  // A search that is narrowed to some faults may rightly keep the cluster down.
  const weaknesses = values.features ? [] : total.weaknesses();
  for (const weakness of weaknesses) print(`TOO WEAK: ${weakness}`);
  for (const [kind, seeds] of kinds)
    print(`${seeds.length} × ${kind}: seeds ${seeds.slice(0, 8).join(' ')}`);
  print(progress());
  process.exitCode = kinds.size + weaknesses.length > 0 ? 1 : 0;
}

await search();
