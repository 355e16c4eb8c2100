import { readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import type { TestBase } from 'tap';
import { setCompilerFlags, USUAL_FLAGS } from '../../src/world/service/compiler-flags.ts';
import { recordCoverage } from './coverage/lines.ts';
import { TestCounter } from './runner/test-count.ts';
import { importUntrackedTap, runningTest } from './runner/untracked-tap.ts';
import './runner/strict-same.ts';
import type { Order, Outcome, Report } from './suite-process.ts';

const { default: t, Test } = await importUntrackedTap();
const isRewritten = process.argv[2] === 'rewritten';
if (isRewritten) await import('../sim/shipped/rewrite.ts');

/** The inside of a {@link SuiteProcess}: runs the test files that it is sent, one at a time. */
let file: TestBase;
let counter: TestCounter;
let reportedCpuSeconds = 0;
let fileTimeout = 0;
const saveCoverage = recordCoverage();
// Unit tests each run other code, so V8 would spend a third of the time on optimizing. Simulations all
// run the same server.
setCompilerFlags({
  ...USUAL_FLAGS,
  budget: 20_000,
  checks: 60,
  small: 0,
  ...(isRewritten ? { inlining: 460, checks: 12 } : { inlining: 200 }),
});

/** A file's own timeout assumes that it runs alone, so it can only extend the runner's. */
function extendTimeout(milliseconds: number): void {
  file.setTimeout(milliseconds === 0 ? 0 : Math.max(milliseconds, fileTimeout));
}

// All files import the same `t`, the root of tap. Here it stands for a test that is the present file.
const forward = {
  get(_: object, name: string | symbol): unknown {
    if (name === 'setTimeout') return extendTimeout;
    const value: unknown = Reflect.get(file, name);
    return typeof value === 'function' ? value.bind(file) : value;
  },
};
Object.setPrototypeOf(t, new Proxy({}, forward));

process.on('message', ({ path, seconds }: Order) => {
  say('begun');
  const load = (): Promise<unknown> => import(pathToFileURL(path).href);
  fileTimeout = seconds * 1000;
  file = new Test({ name: path, cb: load, timeout: fileTimeout });
  counter = new TestCounter(file.parser);
  file.resume();
  file.runMain(() => {
    file.setTimeout(0);
    saveCoverage();
    say(outcome());
  });
  // From here on only the file keeps this process alive.
  process.channel?.unref();
});

/** Here the file's process would end, had it one of its own: what is not over now never will be. */
process.on('beforeExit', () => {
  if (file.results === undefined) file.endAll();
  if (file.results === undefined) process.exit(1);
  process.channel?.ref();
  say('over');
});

// Node.js reports unhandled rejections here too.
process.on('uncaughtException', (error) => {
  // The outcome has been sent, so only the end of the process can still fail the file.
  if (file.results !== undefined) throw error;
  runningTest(file).threw(error instanceof Error ? error : new Error(inspect(error)));
});

function say(report: Report): void {
  // The runner may have stopped listening, and then ends this process.
  process.send?.(report, () => {});
}

process.on('disconnect', () => process.exit());

function outcome(): Outcome {
  const failures = file.lists.fail.map(({ fullname, diag }) => fullname + details(diag));
  const { passed, failed } = counter.count();
  if (failures.length === 0 && (failed > 0 || !file.passing()))
    failures.push(`${file.name} failed outside of its assertions`);
  const cpuSeconds = totalCpuSeconds() - reportedCpuSeconds;
  reportedCpuSeconds += cpuSeconds;
  const skips = [...file.lists.skip, ...file.lists.todo].map(({ fullname, skip, todo }) => {
    const reason = skip || todo;
    return `${fullname}: ${reason === true ? 'no reason is given' : reason}`;
  });
  return {
    passed,
    // A failure that belongs to no test, such as a bailout, counts for the file.
    failed: Math.max(failed, Math.min(failures.length, 1)),
    skips,
    failures,
    cpuSeconds,
    heapBytes: process.memoryUsage().heapUsed,
  };
}

function totalCpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  const own = (user + system) / 1e6;
  if (process.platform !== 'linux') return own;
  const stat = readFileSync('/proc/self/stat', 'latin1');
  // cutime and cstime of proc(5), in hundredths of a second.
  const [childUser, childSystem] = stat.slice(stat.lastIndexOf(')')).split(' ').slice(14);
  return own + (Number(childUser) + Number(childSystem)) / 100;
}

/** What tap knows about a failure: the difference, the place in the source, the stack. */
function details(diagnostics: object | null): string {
  return Object.entries(diagnostics ?? {})
    .filter(([name]) => name !== 'at')
    .map(([name, value]) => {
      const text = typeof value === 'string' ? value.trimEnd() : inspect(value);
      return `\n${name}: ${text.includes('\n') ? `\n${text}`.replaceAll('\n', '\n  ') : text}`;
    })
    .join('')
    .replaceAll('\n', '\n  ');
}
