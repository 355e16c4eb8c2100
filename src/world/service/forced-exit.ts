import { spawn } from 'node:child_process';

/**
 * Exits, even if a thread hangs in a disk operation, for which Node.js would wait forever: a watchdog kills
 * this process after `timeout` ms. It does so only while it is still our child, so never after a pid reuse.
 */
export function forceExit(code: number, timeout: number): never {
  const { pid, execPath, env } = process;
  const watchdog = `setTimeout(() => process.ppid === ${pid} && process.kill(${pid}, 'SIGKILL'), ${timeout})`;
  spawn(execPath, ['-e', watchdog], { detached: true, stdio: 'ignore', env: { ...env, NODE_OPTIONS: '' } });
  process.exit(code);
}
