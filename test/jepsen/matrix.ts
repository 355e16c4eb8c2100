/** `make jepsen-matrix`: every kind of fault with every workload. Goes on where it was interrupted. */
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { compiled } from '../checkout.ts';
import { faultsNamed } from './faults/faults.ts';
import { WORKLOADS } from './workloads/workloads.ts';

const MAIN = compiled('test/jepsen/main.ts');
const FOLDER = '.jepsen/matrix';
const RESULTS = path.join(FOLDER, 'results.json');

/** The summary of each run, by fault and workload. */
type Results = Record<string, string>;

const KINDS: readonly string[] = [
  ...new Set(faultsNamed(['all'], 'balsa').map(({ name }) => name.split('-')[0] ?? name)),
];

function load(): Results {
  try {
    return JSON.parse(readFileSync(RESULTS, 'utf8'));
  } catch {
    return {};
  }
}

/** What the run says of itself in its first line; null: it came to no verdict. */
function run(fault: string, workload: string, seconds: string): Promise<string | null> {
  const words = ['--time', seconds, '--faults', fault, '--workload', workload];
  const child = spawn(process.execPath, [MAIN, ...words, '--report', path.join(FOLDER, fault)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let text = '';
  child.stdout.on('data', (chunk: Buffer) => {
    text += chunk.toString();
  });
  return new Promise((resolve) => {
    child.once('close', () => {
      const line = text.split('\n').find((one) => one.startsWith(workload));
      resolve(line?.slice(workload.length).trim() ?? null);
    });
  });
}

function isGood(cell: string | undefined): boolean {
  return cell?.startsWith('no violations') === true;
}

function table(results: Results): string {
  const verdict = (cell = ''): string => (isGood(cell) ? 'ok' : (cell.split(':')[0] ?? ''));
  const rows = KINDS.map((fault) => {
    const cells = WORKLOADS.map((workload) => verdict(results[`${fault} ${workload}`]));
    return `| ${[`\`${fault}\``, ...cells].join(' | ')} |`;
  });
  const head = `| | ${WORKLOADS.map((name) => `\`${name}\``).join(' | ')} |`;
  return [head, `|${'---|'.repeat(WORKLOADS.length + 1)}`, ...rows].join('\n');
}

const { values } = parseArgs({
  options: {
    time: { type: 'string', default: '60' },
    lanes: { type: 'string', default: '1' },
  },
});
mkdirSync(FOLDER, { recursive: true });
const results = load();
const pairs = WORKLOADS.flatMap((workload) => KINDS.map((fault) => ({ fault, workload })));
const left = pairs.filter(({ fault, workload }) => results[`${fault} ${workload}`] === undefined);

async function work(): Promise<void> {
  for (let next = left.shift(); next !== undefined; next = left.shift()) {
    const { fault, workload } = next;
    const said = await run(fault, workload, values.time);
    console.log(`${fault.padEnd(10)} ${workload.padEnd(10)} ${said ?? 'no verdict'}`);
    // The next time it is tried again.
    if (said === null) continue;
    results[`${fault} ${workload}`] = said;
    writeFileSync(RESULTS, JSON.stringify(results, null, 1));
  }
}

await Promise.all(Array.from({ length: Number(values.lanes) }, work));
console.log(table(results));
if (!pairs.every(({ fault, workload }) => isGood(results[`${fault} ${workload}`]))) {
  process.exitCode = 1;
}
