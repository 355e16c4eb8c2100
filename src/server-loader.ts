/**
 * Runs the bundle of `server-thread.ts`, which the build makes a script and not a module, because only
 * then can V8's compiled code be kept.
 */
import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';
import { workerData } from 'node:worker_threads';
import type { LoaderHooks } from './threads.ts';
import { CodeCache, userCacheFolders } from './world/service/code-cache.ts';
import {
  SERVER_FLAGS,
  setCompilerFlags,
  USUAL_FLAGS,
  WARM_FLAGS,
} from './world/service/compiler-flags.ts';
import { resetHeapFlags, setParallelScavenges } from './world/service/heap-flags.ts';
import type { ServiceStart } from './world/service/service.ts';

/** In ms. V8 compiles a function when it first runs, and one period after a start most have. */
const PERIOD = 2000;
/** After so many busy periods, the code of the usual commands is optimized. */
const COLD_PERIODS = 4;
/** A server that works for a smaller share of a period counts as idle. */
const IDLE_UTILIZATION = 0.1;
/** It counts as busy if it uses more of a core than this. */
const BUSY_UTILIZATION = 0.2;

/** What tools/server-script.ts wraps the bundle in. */
type Program = (
  require: NodeJS.Require,
  importMeta: Pick<ImportMeta, 'url'>,
) => Promise<{ readonly hooks: LoaderHooks }>;

let serverFlags = SERVER_FLAGS;
if (!(workerData as ServiceStart).isOwned) resetHeapFlags();
// Flags belong to the process, which may have had an earlier server thread.
useFlags('usual');
const url = new URL('./server-script.js', import.meta.url);
const filename = fileURLToPath(url);
const source = readFileSync(filename, 'utf8');
const cache = new CodeCache({
  folders: [fileURLToPath(new URL('../cache', url)), ...userCacheFolders(process.env)],
  source,
  sourceOwner: statSync(filename).uid,
  hasOptions: process.execArgv.length > 0 || Boolean(process.env['NODE_OPTIONS']),
});
const script = compile();

function useFlags(which: 'usual' | 'server'): void {
  setCompilerFlags(which === 'usual' ? USUAL_FLAGS : serverFlags);
  setParallelScavenges(which === 'usual');
}

function compile(): Script {
  const cachedData = cache.read();
  return new Script(source, { filename, ...(cachedData && { cachedData }) });
}

function saveSoon(warmUp: () => void): void {
  const save = (): void => {
    process.off('exit', save);
    useFlags('usual');
    cache.write(() => {
      warmUp();
      return script.createCachedData();
    });
    useFlags('server');
  };
  process.once('exit', save);
  // Saving stops the server for a fifth of a second. One that is never idle saves when it exits.
  afterPeriods(1, 'idle', save);
}

/** Calls back when the server has been in this state for so many periods, which need not be adjacent. */
function afterPeriods(count: number, state: 'idle' | 'busy', callback: () => void): void {
  const before = performance.eventLoopUtilization();
  const cpuBefore = process.cpuUsage();
  const check = (): void => {
    // A server that mostly waits for a CPU is neither.
    const { user, system } = process.cpuUsage(cpuBefore);
    const isBusy = (user + system) / 1000 > BUSY_UTILIZATION * PERIOD;
    const isIdle = performance.eventLoopUtilization(before).utilization < IDLE_UTILIZATION;
    const left = (state === 'busy' ? isBusy : isIdle) ? count - 1 : count;
    if (left === 0) callback();
    else afterPeriods(left, state, callback);
  };
  setTimeout(check, PERIOD).unref();
}

const program = script.runInThisContext() as Program;
// A rejection ends the thread with an error.
void program(createRequire(url), { url: url.href }).then(({ hooks }) => {
  hooks.ready = (maySave): void => {
    useFlags('server');
    afterPeriods(COLD_PERIODS, 'busy', () => {
      serverFlags = WARM_FLAGS;
      useFlags('server');
    });
    if (maySave && script.cachedDataRejected !== false) saveSoon(hooks.warmUp);
  };
});
