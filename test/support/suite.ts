import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { type Outcome, SuiteProcess } from './suite-process.ts';

/**
 * Runs compiled test files, many in one process, because loading tap and the sources takes longer than most
 * tests. `-t SECONDS` before the files is the time that each may take; 0: any.
 */
const JOBS = 2;
const PROGRESS_SECONDS = 15;
const SLOWEST = 10;

/** How long each file took the last time. */
const MEMORY = '.tap/seconds.json';
/** The last line, for `.ci/run`. */
const SUMMARY = '.tap/summary';

/** Where files take long, for the first run. */
const LONG = /test\/(system|sim|conformance|raft|examples)\//;
const LONG_SECONDS = 10;

/** What measures its process, changes it or runs for very long would not get on with other files. */
const LONER =
  /process\.(memoryUsage|on|once)\(|process\.env\[['"]\w+['"]\] = |^t\.setTimeout\(|reportCalls\(/m;

const { values, positionals: files } = parseArgs({
  options: { time: { type: 'string', short: 't', default: '240' } },
  allowPositionals: true,
});
const seconds = Number(values.time);
const begin = performance.now();
const running = new Set<string>();
const took = new Map<string, number>();
const total = { passed: 0, failed: 0, skipped: 0 };

/** The longest first, so that no process is left with a long one when the others have nothing to do. */
function inOrder(): string[] {
  const before = remembered();
  const guess = (file: string): number => before[file] ?? (LONG.test(file) ? LONG_SECONDS : 0);
  return files.toSorted((a, b) => guess(b) - guess(a));
}

function remembered(): Record<string, number> {
  try {
    return JSON.parse(readFileSync(MEMORY, 'utf8'));
  } catch {
    return {};
  }
}

/** Takes files from the queue until it is empty. A process that a file has ended is replaced. */
async function work(queue: string[]): Promise<void> {
  let shared: SuiteProcess | undefined;
  for (let file = queue.shift(); file !== undefined; file = queue.shift()) {
    const alone = LONER.test(readFileSync(file, 'utf8'));
    if (!alone && !shared?.alive) shared = new SuiteProcess();
    const runner = alone || shared === undefined ? new SuiteProcess() : shared;
    const start = performance.now();
    running.add(file);
    count(await runner.run({ path: file, seconds }));
    running.delete(file);
    took.set(file, (performance.now() - start) / 1000);
    if (alone) runner.end();
  }
  shared?.end();
}

function count({ passed, failed, skipped, failures }: Outcome): void {
  total.passed += passed;
  total.failed += failed;
  total.skipped += skipped;
  for (const failure of failures) console.log(`\nFAILED ${failure}`);
}

function elapsed(): number {
  return Math.round((performance.now() - begin) / 1000);
}

function progress(): void {
  const done = `${took.size} of ${files.length} files in ${elapsed()} seconds`;
  console.log(`${done}, ${total.failed} failed; now ${[...running].join(' and ')}`);
}

/** The slowest files, and what all of them come to. */
function summarize(): void {
  const slowest = [...took].sort(([, a], [, b]) => b - a).slice(0, SLOWEST);
  console.log('\nThe slowest, in seconds:');
  for (const [file, time] of slowest) console.log(`${time.toFixed(1).padStart(7)}  ${file}`);
  console.log(`${files.length} files in ${elapsed()} seconds`);
  const { passed, failed, skipped } = total;
  const summary = `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`;
  console.log(summary);
  mkdirSync('.tap', { recursive: true });
  writeFileSync(SUMMARY, `${summary}\n`);
  writeFileSync(MEMORY, JSON.stringify({ ...remembered(), ...Object.fromEntries(took) }, null, 2));
}

const timer = setInterval(progress, PROGRESS_SECONDS * 1000);
const queue = inOrder();
await Promise.all(Array.from({ length: JOBS }, () => work(queue)));
clearInterval(timer);
summarize();
if (total.passed === 0 || total.failed > 0) process.exitCode = 1;
