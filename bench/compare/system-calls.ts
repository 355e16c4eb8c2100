import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { launch } from '../../test/support/launch.ts';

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
  const children = pids.map((pid) => launch([program, ...options, '-p', String(pid)]));
  try {
    await sleep(ATTACH);
    work();
  } finally {
    await Promise.all(children.map((child) => child.stop('SIGINT')));
  }
  return children.map(({ output }) => Number(total.exec(output)?.[1]));
}
