import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { Socket } from 'node:net';
import { childEnvironment } from './child.ts';

/** A service manager signals all processes at once, and this one must be the last to end. */
const SCRIPT = 'trap "" HUP INT TERM; read -r line; rm -rf -- "$1"';
const SHELL = '/bin/sh';

/** The same in JavaScript, which takes more memory. Windows releases files a little after their process. */
const PROGRAM = `
for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM']) process.on(signal, () => {});
process.stdin.resume().on('error', () => {}).on('close', () =>
  require('node:fs').promises.rm(process.env.BALSA_FOLDER, { recursive: true, force: true, maxRetries: 20 }));`;

function spawnJanitor(folder: string): ChildProcess {
  const options: SpawnOptions = { stdio: ['pipe', 'ignore', 'ignore'], detached: true };
  if (process.platform !== 'win32' && existsSync(SHELL)) {
    const env = { PATH: `/usr/bin:/bin:${process.env['PATH'] ?? ''}` };
    return spawn(SHELL, ['-c', SCRIPT, 'balsa-janitor', folder], { ...options, env });
  }
  const env = childEnvironment({ BALSA_FOLDER: folder, ELECTRON_RUN_AS_NODE: '1' });
  return spawn(process.execPath, ['-e', PROGRAM], { ...options, env });
}

/**
 * Deletes temporary data if the host ends without `stop()`, even by SIGKILL. It is a process that reads a
 * pipe, which the host and all nodes hold open and never write to. So its input ends when the last of them
 * has ended.
 */
export class Janitor {
  readonly #process: ChildProcess;
  readonly #closed: Promise<unknown>;

  constructor(folder: string) {
    this.#process = spawnJanitor(folder);
    this.#closed = new Promise((resolve) => this.#process.on('error', resolve).on('exit', resolve));
    this.#process.unref();
    this.lifeline?.unref?.();
  }

  /** The pipe that each node must inherit; null if the process does not run. */
  get lifeline(): Socket | null {
    const { pid, stdin } = this.#process;
    return pid !== undefined && stdin?.destroyed === false ? (stdin as Socket) : null;
  }

  /** Ends the process without deleting anything. */
  async dismiss(): Promise<void> {
    if (this.#process.pid === undefined) return;
    this.#process.ref();
    this.#process.kill('SIGKILL');
    await this.#closed;
  }
}
