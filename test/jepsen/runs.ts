import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Namespaces } from './hosts/namespaces.ts';
import { Proxies } from './hosts/proxies.ts';
import type { Options } from './options.ts';
import type { RunRecord } from './record.ts';
import { figuresOf } from './report/figures.ts';
import { page } from './report/page.ts';
import { summary } from './report/summary.ts';
import { run, type Surroundings } from './run.ts';

/** Exit code of runs that prove nothing. */
const UNDECIDED = 3;

/** Runs all workloads, one after the other. Returns the exit code. `hub`: see {@link Namespaces}. */
export async function runAll(options: Options, hub: string | null): Promise<number> {
  let isInterrupted = false;
  process.on('SIGTERM', () => {
    if (isInterrupted) return;
    isInterrupted = true;
    console.log('Ending this run; Ctrl-C once more ends it at once');
  });
  const hosts = await openHosts(options, hub);
  const around: Surroundings = { options, hosts, isInterrupted: () => isInterrupted };
  mkdirSync(options.report, { recursive: true });
  const verdicts = new Set<string>();
  try {
    for (const name of options.workloads) {
      if (isInterrupted) break;
      const verdict = await verdictOf(name, around);
      const time = verdict === 'undecided' && !isInterrupted ? options.retry : null;
      if (time === null) verdicts.add(verdict);
      else verdicts.add(await verdictOf(name, { ...around, options: { ...options, time } }));
    }
  } finally {
    await hosts?.close();
  }
  if (verdicts.has('violated')) return 1;
  return verdicts.has('undecided') ? UNDECIDED : 0;
}

async function verdictOf(workload: string, around: Surroundings): Promise<string> {
  const record = await run(workload, around);
  tell(record, around.options.report);
  return figuresOf(record).verdict.kind;
}

async function openHosts(
  { nodes, servers, hasRegions }: Options,
  hub: string | null,
): Promise<Surroundings['hosts']> {
  if (servers !== null) return null;
  return hub === null ? await Proxies.open(nodes, hasRegions) : new Namespaces(hub, nodes);
}

function tell(record: RunRecord, folder: string): void {
  const file = path.join(folder, `${record.workload}-${record.seed}.html`);
  writeFileSync(file, page(record));
  console.log(`${record.workload.padEnd(10)} ${summary(record)}\n${' '.repeat(11)}${file}`);
}
