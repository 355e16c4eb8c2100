import { fork } from 'node:child_process';
import { constants } from 'node:os';
import { addressSpaceOptions } from './address-space.ts';

const MARK = 'BALSA_RELAUNCHED';

/**
 * If this process lacks an option that its address space needs, runs the program again as a child, and
 * returns true. The caller must then do nothing more: this process passes on signals and the exit status.
 */
export function relaunchIfNeeded(exit: (code: number) => void): boolean {
  if (process.env[MARK] !== undefined) endWithParent(exit);
  const given = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ');
  const missing = addressSpaceOptions().filter((option) => !given.includes(option));
  if (missing.length === 0) return false;
  const [, program = '', ...args] = process.argv;
  const child = fork(program, args, {
    execArgv: [...process.execArgv, ...missing],
    env: { ...process.env, [MARK]: 'yes' },
    // Otherwise Ctrl-C would reach it twice.
    detached: true,
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGUSR1'] as const)
    process.on(signal, () => child.kill(signal));
  child.on('exit', (code, signal) =>
    exit(signal === null ? (code ?? 1) : 128 + constants.signals[signal]),
  );
  return true;
}

function endWithParent(exit: (code: number) => void): void {
  // A daemon that this process starts must outlive it.
  delete process.env[MARK];
  const end = (): void => exit(1);
  if (!process.connected) end();
  process.on('disconnect', end).channel?.unref();
}
