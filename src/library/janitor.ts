import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';

/** A service manager signals all processes at once, and this one must be the last to end. */
const SCRIPT = 'trap "" HUP INT TERM; read -r line; rm -rf -- "$1"';

/**
 * Deletes temporary data if the host ends without `stop()`, even by SIGKILL. It is a shell that reads a
 * pipe, which the host and all nodes hold open and never write to. So its input ends when the last of them
 * has ended. On a system without /bin/sh, only `stop()` deletes the data.
 */
export class Janitor {
  readonly #shell: ChildProcess;
  readonly #closed: Promise<unknown>;

  constructor(folder: string) {
    this.#shell = spawn('/bin/sh', ['-c', SCRIPT, 'balsa-janitor', folder], {
      stdio: ['pipe', 'ignore', 'ignore'],
      env: { PATH: `/usr/bin:/bin:${process.env['PATH'] ?? ''}` },
      detached: true,
    });
    this.#closed = new Promise((resolve) => this.#shell.on('error', resolve).on('exit', resolve));
    this.#shell.unref();
    this.lifeline?.unref();
  }

  /** The pipe that each node must inherit; null if the shell does not run. */
  get lifeline(): Socket | null {
    const { pid, stdin } = this.#shell;
    return pid !== undefined && stdin?.destroyed === false ? (stdin as Socket) : null;
  }

  /** Ends the shell without deleting anything. */
  async dismiss(): Promise<void> {
    if (this.#shell.pid === undefined) return;
    this.#shell.ref();
    this.#shell.kill('SIGKILL');
    await this.#closed;
  }
}
