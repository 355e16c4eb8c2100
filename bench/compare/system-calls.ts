import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

/** Time for a counter to take hold of all threads, in ms. */
const ATTACH = 300;

interface Counter {
  readonly program: string;
  readonly options: readonly string[];
  /** Finds the count in its report. */
  readonly total: RegExp;
}

/** The best first. perf needs more rights; strace slows a process so much that its batches change. */
const COUNTERS: readonly Counter[] = [
  { program: 'perf', options: ['stat', '-x,', '-e', 'raw_syscalls:sys_enter'], total: /^(\d+),/m },
  { program: 'strace', options: ['-f', '-q', '-c', '-U', 'calls'], total: /(\d+) total$/m },
];

/** The program that can count system calls on this machine. */
export const counter: Counter | undefined = COUNTERS.find(({ program, options, total }) =>
  total.test(spawnSync(program, [...options, 'true'], { encoding: 'utf8' }).stderr ?? ''),
);

export const NOT_COUNTED =
  'System calls are not counted: that needs perf or strace, and the right to use it.';

/** All system calls that each process makes during `work`; NaN without a {@link counter}. */
export async function systemCalls(pids: readonly number[], work: () => void): Promise<number[]> {
  if (counter === undefined) return pids.map(() => Number.NaN);
  const { program, options, total } = counter;
  const children = pids.map((pid) => spawn(program, [...options, '-p', String(pid)]));
  const reports = children.map((child) => Promise.all([text(child.stderr), once(child, 'close')]));
  try {
    await sleep(ATTACH);
    work();
  } finally {
    for (const child of children) child.kill('SIGINT');
  }
  return (await Promise.all(reports)).map(([report]) => Number(total.exec(report)?.[1]));
}

/** How often the threads of a process have gone to sleep so far, and so had to be woken. */
export function wakeUps(pid: number): number {
  let count = 0;
  for (const task of readdirSync(`/proc/${pid}/task`)) {
    const status = readFileSync(`/proc/${pid}/task/${task}/status`, 'latin1');
    count += Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1]);
  }
  return count;
}
