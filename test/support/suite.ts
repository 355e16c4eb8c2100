import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { EARLY, ISOLATED, isListed, LINGERING, LONG, WAITING } from '../plan.ts';
import { type Outcome, SuiteProcess } from './suite-process.ts';

/**
 * Runs compiled test files, many in one process, because loading tap and the sources takes longer than most
 * tests. Options before the files:
 *
 *     -t SECONDS          timeout of each file; 0: none
 *     --set quick|long    only the files of that set (see `../plan.ts`)
 *     --jobs N            files that compute at once, and files that wait at once; default: the cores
 *
 * With NO_SKIPS=yes in the environment, a skipped test fails. With COVERAGE=folder, see `coverage/`.
 */
const PROGRESS_SECONDS = process.stdout.isTTY ? 5 : 20;
const SLOWEST = 10;
/**
 * A process keeps every file that it has imported, until it spends a quarter of its time on collecting
 * garbage. So it is replaced when its heap has been this large after so many files in a row.
 */
const LARGE_HEAP_BYTES = 160 * 1024 * 1024;
const MAX_LARGE_HEAPS = 5;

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
    jobs: { type: 'string', default: String(availableParallelism()) },
  },
  allowPositionals: true,
});
if (![undefined, 'quick', 'long'].includes(values.set))
  throw new Error('--set must be quick or long');
if (!/^[1-9]\d*$/.test(values.jobs)) throw new Error('--jobs must be a positive integer');
const files = positionals.filter(
  (file) => values.set === undefined || values.set === (isListed(LONG, file) ? 'long' : 'quick'),
);
const maySkip = process.env['NO_SKIPS'] !== 'yes';
const seconds = Number(values.time);
const begin = performance.now();
const running = new Set<string>();
const took = new Map<string, Times>();
const total = { passed: 0, failed: 0 };
const skipLines: string[] = [];
const failureLines: string[] = [];

/** The longest first, so that no process is left with a long one when the others have nothing to do. */
function inOrder(): string[] {
  const before = remembered();
  const guess = (file: string): number =>
    before[file]?.wall ?? Number(isListed(ISOLATED, file) || isListed(EARLY, file));
  return files.toSorted((a, b) => guess(b) - guess(a));
}

function remembered(): Record<string, Times> {
  try {
    return JSON.parse(readFileSync(TIMES, 'utf8'));
  } catch {
    return {};
  }
}

/** Takes files from the queue until it is empty. A process that a file has ended is replaced. */
async function work(queue: string[], isBackground: boolean): Promise<void> {
  let shared: SuiteProcess | undefined;
  let largeHeaps = 0;
  for (let file = queue.shift(); file !== undefined; file = queue.shift()) {
    const alone = isListed(ISOLATED, file);
    if (!alone && !shared?.alive) shared = new SuiteProcess(isBackground);
    const runner = alone || shared === undefined ? new SuiteProcess(isBackground) : shared;
    const start = performance.now();
    running.add(file);
    const outcome = await runner.run({ path: file, seconds }, isListed(LINGERING, file));
    count(outcome);
    running.delete(file);
    took.set(file, { wall: (performance.now() - start) / 1000, cpu: outcome.cpuSeconds });
    if (alone) runner.end();
    else largeHeaps = (outcome.heapBytes ?? 0) > LARGE_HEAP_BYTES ? largeHeaps + 1 : 0;
    if (largeHeaps < MAX_LARGE_HEAPS) continue;
    runner.end();
    shared = undefined;
    largeHeaps = 0;
  }
  shared?.end();
}

async function runAll(some: readonly string[]): Promise<void> {
  const waiting = some.filter((file) => isListed(WAITING, file));
  const computing = some.filter((file) => !isListed(WAITING, file));
  const hasWaiting = waiting.length > 0;
  const jobs = Array.from({ length: Number(values.jobs) });
  await Promise.all(jobs.flatMap(() => [work(waiting, false), work(computing, hasWaiting)]));
}

function count({ passed, skips, failures: failed }: Outcome): void {
  const failures = maySkip ? failed : [...failed, ...skips.map((skip) => `${skip} (skipped)`)];
  total.passed += passed;
  total.failed += failures.length;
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
  const names = [...running].map((file) => file.replace(/^dist\/test\/|\.test\.js$/g, ''));
  console.log(`${done}, ${total.failed} failed; running ${names.join(', ')}`);
}

/** The slowest files, and what all of them come to. */
function summarize(): void {
  const slowest = [...took].sort(([, a], [, b]) => b.wall - a.wall).slice(0, SLOWEST);
  console.log('\nThe slowest, in seconds:');
  for (const [file, { wall, cpu }] of slowest) {
    console.log(`${wall.toFixed(1).padStart(7)} wall ${cpu.toFixed(1).padStart(6)} CPU  ${file}`);
  }
  console.log(`${files.length} files in ${elapsed()} seconds`);
  for (const line of skipLines) console.log(line);
  const { passed, failed } = total;
  const skipped = skipLines.length;
  const summary = `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`;
  console.log(summary);
  mkdirSync('.tap', { recursive: true });
  writeFileSync(SUMMARY, `${summary}\n`);
  writeFileSync(FAILURES, failureLines.map((line) => `${line}\n`).join(''));
  writeFileSync(TIMES, JSON.stringify({ ...remembered(), ...Object.fromEntries(took) }, null, 2));
}

const timer = setInterval(progress, PROGRESS_SECONDS * 1000);
await runAll(inOrder());
clearInterval(timer);
summarize();
if (total.passed === 0 || total.failed > 0) process.exitCode = 1;
