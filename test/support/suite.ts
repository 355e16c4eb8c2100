import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { withSourceLines } from '../../src/world/service/source-lines.ts';
import {
  EXCLUSIVE,
  ISOLATED,
  isListed,
  LINGERING,
  MAX_QUICK_SECONDS,
  nameOf,
  ONLINE,
  quickSet,
  REWRITTEN,
  WAITING,
} from '../plan.ts';
import { readCosts, recordCosts } from './runner/costs.ts';
import { type Outcome, SuiteProcess } from './suite-process.ts';

/**
 * Runs compiled test files, many in one process, because loading tap and the sources takes longer than most
 * tests. Options before the files:
 *
 *     -t SECONDS          timeout of each file; 0: none
 *     --set quick|long    only the files of that set (see `../plan.ts`)
 *     --shard K/N         only the Kth of N parts of about equal cost
 *     --record            writes the files' CPU times to test/costs.json, if all pass
 *     --jobs N            files that compute at once, and files that wait at once; default: the cores
 *
 * The last line counts tests, not assertions: `N passed, N failed, N skipped`.
 * With NO_SKIPS=yes in the environment, a skipped test fails. With COVERAGE=folder, see `coverage/`.
 */
const PROGRESS_SECONDS = process.stdout.isTTY ? 5 : 20;
const SLOWEST = 10;
/** Even on a slow machine, a quick file that takes this long needs to be measured. */
const SURPRISING_SECONDS = 20 * MAX_QUICK_SECONDS;
/** The {@link Times} of each file's last run. */
const TIMES = '.tap/times.json';
/** The last line, for `.ci/run`. */
const SUMMARY = '.tap/summary';
/** The beginning of each failure's report, for `.ci/run`. */
const FAILURES = '.tap/failures';
const FAILURE_LINES = 12;

/** In seconds. */
interface Times {
  readonly wall: number;
  readonly cpu: number;
}

const { values, positionals } = parseArgs({
  options: {
    time: { type: 'string', short: 't', default: '480' },
    set: { type: 'string' },
    shard: { type: 'string', default: '1/1' },
    record: { type: 'boolean' },
    jobs: { type: 'string', default: String(availableParallelism()) },
  },
  allowPositionals: true,
});
if (![undefined, 'quick', 'long'].includes(values.set))
  throw new Error('--set must be quick or long');
if (!/^[1-9]\d*$/.test(values.jobs)) throw new Error('--jobs must be a positive integer');
const [shard = 0, shards = 0] = /^\d+\/\d+$/.test(values.shard)
  ? values.shard.split('/').map(Number)
  : [];
if (shard < 1 || shard > shards) throw new Error('--shard must be K/N, with K from 1 to N');
const costs = readCosts();
const cost = (file: string): number => costs[nameOf(file)] ?? 0;
const quick = quickSet(positionals, costs);
// The dearest come first, so that no process is left with one when the others have nothing to do.
const files = positionals
  .filter((file) => values.set === undefined || quick.has(file) === (values.set === 'quick'))
  .sort((a, b) => cost(b) - cost(a))
  .filter((_, i) => i % shards === shard - 1);
const maySkip = process.env['NO_SKIPS'] !== 'yes';
const seconds = Number(values.time);
const begin = performance.now();
const running = new Set<string>();
const took = new Map<string, Times>();
const testsIn = new Map<string, number>();
const total = { passed: 0, failed: 0 };
const skipLines: string[] = [];
const failureLines: string[] = [];

function remembered(): Record<string, Times> {
  try {
    return JSON.parse(readFileSync(TIMES, 'utf8'));
  } catch {
    return {};
  }
}

/** Takes files from the queue until it is empty. It keeps a process for each form of the classes. */
async function work(queue: string[], isBackground: boolean, job: number): Promise<void> {
  const shared = new Map<boolean, SuiteProcess>();
  // Every other job prefers simulations, so that fewer processes must load and optimize the server.
  const isPreferred = (file: string): boolean => isListed(REWRITTEN, file) === (job % 2 === 0);
  while (queue.length > 0) {
    const [file] = queue.splice(Math.max(0, queue.findIndex(isPreferred)), 1);
    // Coverage needs the code as it stands in the files.
    const isRewritten = isListed(REWRITTEN, file) && !process.env['COVERAGE'];
    const alone = isListed(ISOLATED, file);
    const setup = { isBackground, isRewritten, isOnline: isListed(ONLINE, file) };
    const runner = (!alone && shared.get(isRewritten)) || new SuiteProcess(setup);
    const start = performance.now();
    running.add(file);
    const outcome = await runner.run({ path: file, seconds }, isListed(LINGERING, file));
    count(outcome);
    testsIn.set(file, outcome.passed + outcome.failed + outcome.skips.length);
    running.delete(file);
    took.set(file, { wall: (performance.now() - start) / 1000, cpu: outcome.cpuSeconds });
    if (!alone) shared.delete(isRewritten);
    if (!alone && runner.isReusable) shared.set(isRewritten, runner);
    else runner.end();
  }
  for (const runner of shared.values()) runner.end();
}

async function workInParallel(queue: string[], isBackground: boolean): Promise<void> {
  const jobs = Array.from({ length: Number(values.jobs) });
  await Promise.all(jobs.map((_, job) => work(queue, isBackground, job)));
}

async function runWaiting(waiting: readonly string[]): Promise<void> {
  const exclusive = waiting.filter((file) => isListed(EXCLUSIVE, file));
  const others = waiting.filter((file) => !isListed(EXCLUSIVE, file));
  await work(exclusive, false, 0);
  await workInParallel(others, false);
}

async function runAll(some: readonly string[]): Promise<void> {
  const waiting = some.filter((file) => isListed(WAITING, file));
  const computing = some.filter((file) => !isListed(WAITING, file));
  await Promise.all([runWaiting(waiting), workInParallel(computing, waiting.length > 0)]);
}

function count({ passed, failed, skips, failures: reports }: Outcome): void {
  const located = reports.map(withSourceLines);
  const failures = maySkip ? located : [...located, ...skips.map((skip) => `${skip} (skipped)`)];
  total.passed += passed;
  total.failed += failed + (maySkip ? 0 : skips.length);
  if (maySkip) skipLines.push(...skips.map((skip) => `SKIPPED ${skip}`));
  for (const failure of failures) {
    console.log(`\nFAILED ${failure}`);
    failureLines.push(...`FAILED ${failure}`.split('\n', FAILURE_LINES));
  }
}

function elapsed(): number {
  return Math.round((performance.now() - begin) / 1000);
}

function progress(): void {
  const done = `${took.size} of ${files.length} files in ${elapsed()} seconds`;
  const names = [...running].map(nameOf);
  console.log(`${done}, ${total.failed} failed; running ${names.join(', ')}`);
}

/** The slowest files, and what all of them come to. */
function summarize(): void {
  const slowest = [...took].sort(([, a], [, b]) => b.wall - a.wall).slice(0, SLOWEST);
  console.log('\nThe slowest, in seconds:');
  for (const [file, { wall, cpu }] of slowest) {
    const times = `${wall.toFixed(1).padStart(7)} wall ${cpu.toFixed(1).padStart(6)} CPU`;
    console.log(`${times} ${String(testsIn.get(file)).padStart(4)} tests  ${file}`);
  }
  for (const [file, { cpu }] of took) {
    if (values.set === 'quick' && cpu > SURPRISING_SECONDS && cost(file) === 0)
      console.log(`${file} is slow for the quick set. Run make test-costs ONLY=${nameOf(file)}`);
  }
  console.log(`${files.length} files in ${elapsed()} seconds`);
  for (const line of skipLines) console.log(line);
  const summary = `${total.passed} passed, ${total.failed} failed, ${skipLines.length} skipped`;
  console.log(summary);
  mkdirSync('.tap', { recursive: true });
  writeFileSync(SUMMARY, `${summary}\n`);
  writeFileSync(FAILURES, failureLines.map((line) => `${line}\n`).join(''));
  writeFileSync(TIMES, JSON.stringify({ ...remembered(), ...Object.fromEntries(took) }, null, 2));
}

const timer = setInterval(progress, PROGRESS_SECONDS * 1000);
await runAll(files);
clearInterval(timer);
summarize();
if (total.passed === 0 || total.failed > 0) process.exitCode = 1;
else if (values.record) recordCosts(took);
