import { fork } from 'node:child_process';
import { STANDARD_ERROR, writeText } from '../log-output.ts';
import type { LaunchInput } from './launch-input.ts';
import { type DaemonReport, MARK, OWNED } from './owner.ts';

/**
 * Runs this program again in its own session, and shows its warnings until it is ready. Then exits with 0,
 * or with 1 if the start has failed.
 */
export function startDaemon(input: LaunchInput, exit: (code: number) => void): void {
  const [, program = '', ...args] = process.argv;
  const daemon = fork(program, args, {
    detached: true,
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    serialization: 'advanced',
    env: { ...process.env, [MARK]: 'yes' },
  });
  const failed = (reason: string): void => {
    writeText(STANDARD_ERROR, `The background process did not start: ${reason}\n`);
    exit(1);
  };
  daemon.on('error', (error) => failed(error.message));
  daemon.on('close', (code, signal) => failed(`it exited with ${code ?? signal}`));
  daemon.on('message', (report: DaemonReport) => {
    if (report.kind === 'ready') exit(0);
    else if (report.kind === 'warning') writeText(STANDARD_ERROR, `${report.text}\n`);
  });
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.removeAllListeners(signal).on(signal, () => daemon.kill(signal));
  }
  daemon.send(input);
}

/** Whether {@link startDaemon} or an owner made this process. Its first message is the `LaunchInput`. */
export function isDaemon(): boolean {
  return process.env[MARK] !== undefined && process.send !== undefined;
}

/** Whether a program has made this process with `start()`. */
export function isOwned(): boolean {
  return isDaemon() && process.env[MARK] === OWNED;
}

/** Does nothing unless this is a daemon whose parent still waits. */
export function reportToParent(report: DaemonReport): void {
  // The callback takes the error if the parent has just exited.
  if (isDaemon() && process.connected) process.send?.(report, () => {});
}
