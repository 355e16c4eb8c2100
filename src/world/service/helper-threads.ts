import { opendirSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { IS_BUN } from '../memory-limits.ts';

/** Node.js starts V8's four threads right after the main thread and one for timers. */
const FIRST_HELPER = 2;
const HELPERS = 4;
/**
 * Together they then weigh a quarter as much as the server's thread. With less they would delay it, because
 * a garbage collection waits for them.
 */
const NICER_BY = 12;
const NICEST = 19;

/** The ids of this process's threads, oldest first. `readdirSync` would sort them by name. */
function threadIds(): number[] {
  const directory = opendirSync('/proc/self/task');
  const ids: number[] = [];
  for (let entry = directory.readSync(); entry !== null; entry = directory.readSync())
    ids.push(Number(entry.name));
  directory.closeSync();
  return ids;
}

/**
 * Lowers the priority of the threads in which V8 compiles and collects garbage. After a start or a change of
 * traffic they have seconds of work, and would take most of the CPU from the one thread that serves clients.
 * Only Linux has a priority for each thread.
 */
export function lowerHelperPriority(): void {
  const options = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ');
  if (process.platform !== 'linux' || IS_BUN || /v8.pool.size/.test(options)) return;
  try {
    const ids = threadIds();
    // A /proc of another namespace has other ids.
    if (ids[0] !== process.pid) return;
    const priority = Math.min(getPriority() + NICER_BY, NICEST);
    for (const id of ids.slice(FIRST_HELPER, FIRST_HELPER + HELPERS)) setPriority(id, priority);
  } catch {
    // A sandbox may forbid this, and the server works without it.
  }
}
