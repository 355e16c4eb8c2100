import { spawn } from 'node:child_process';

/**
 * Has this process killed after `timeout` ms, because an exit waits forever for a thread that hangs in a disk
 * operation. The watchdog acts only while it is still our child, so never on a reused process id.
 */
export function startWatchdog(timeout: number): void {
  const { pid, execPath, env } = process;
  const watchdog = `setTimeout(() => process.ppid === ${pid} && process.kill(${pid}, 'SIGKILL'), ${timeout})`;
  spawn(execPath, ['-e', watchdog], {
    detached: true,
    stdio: 'ignore',
    env: { ...env, NODE_OPTIONS: '' },
  }).unref();
}
