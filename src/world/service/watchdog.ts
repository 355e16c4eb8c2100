import { spawn } from 'node:child_process';

/** Milliseconds after which even a process that still computes is killed. */
const MAX_EXIT_TIME = 60_000;
const CHECK_INTERVAL = 50;

/**
 * Has this process killed once it has stood still for `timeout` ms, because an exit waits forever for a
 * thread that hangs in a disk operation. An exit also waits for V8's helper threads, which have a low
 * priority and can take seconds on a busy machine. So on Linux, a runnable thread counts as progress.
 * The watchdog acts only while it is still our child, so never on a reused process id.
 */
export function startWatchdog(timeout: number): void {
  const { pid, execPath, env } = process;
  const watchdog = `
    const { readdirSync, readFileSync } = require('node:fs');
    const orFalse = (probe) => { try { return probe(); } catch { return false; } };
    const isRunnable = (id) =>
      orFalse(() => /\\) R [^)]*$/.test(readFileSync('/proc/${pid}/task/' + id + '/stat', 'latin1')));
    let stillFor = 0;
    setInterval(() => {
      if (process.ppid !== ${pid}) process.exit();
      const progresses = orFalse(() => readdirSync('/proc/${pid}/task').some(isRunnable));
      stillFor = progresses ? 0 : stillFor + ${CHECK_INTERVAL};
      if (stillFor >= ${timeout} || performance.now() >= ${MAX_EXIT_TIME}) process.kill(${pid}, 'SIGKILL');
    }, ${CHECK_INTERVAL});`;
  spawn(execPath, ['-e', watchdog], {
    detached: true,
    stdio: 'ignore',
    env: { ...env, NODE_OPTIONS: '' },
  }).unref();
}
