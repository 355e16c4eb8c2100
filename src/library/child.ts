import { type ChildProcess, type ForkOptions, fork, type StdioOptions } from 'node:child_process';
import type { Socket } from 'node:net';
import { addressSpaceOptions } from '../world/service/address-space.ts';
import type { Exit } from './api.ts';
import { programPath } from './installed.ts';

/** Variables by which debuggers, loaders, test runners and systemd address the host's process. */
const OF_THE_HOST = /^(NODE_(?!PATH$|EXTRA_CA_CERTS$|USE_SYSTEM_CA$)|WATCH_REPORT_|NOTIFY_SOCKET$)/;

interface ChildSetup {
  readonly stdio: StdioOptions;
  /** Added to the host's environment; `undefined` removes a variable. */
  readonly env: NodeJS.ProcessEnv;
  readonly args?: string[];
  readonly cwd?: string | undefined;
}

/** The host's environment with these changes, and without what is meant for the host alone. */
export function childEnvironment(changes: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name]) => !OF_THE_HOST.test(name));
  // Node.js passes NODE_V8_COVERAGE on unless it is named.
  return { ...Object.fromEntries(inherited), NODE_V8_COVERAGE: '', ...changes };
}

/** A process of one of balsa's bundles. It keeps the host alive only while somebody waits for it. */
export class Child {
  readonly process: ChildProcess;
  /** Resolves when the process has ended and all its output is read. */
  readonly closed: Promise<Exit>;
  /** Why the process could not be created. */
  error: (Error & { readonly code?: string }) | null = null;

  constructor(program: string, { stdio, env, args = [], cwd }: ChildSetup) {
    // Turbopack would try to bundle the program of a direct call, and fail.
    this.process = Reflect.apply(fork, null, [
      programPath(program),
      args,
      {
        stdio,
        cwd,
        execArgv: addressSpaceOptions(),
        env: childEnvironment(env),
        // Ctrl-C must reach only the host, which may still need the server while it shuts down.
        detached: true,
        serialization: 'advanced',
      } satisfies ForkOptions,
    ]);
    this.process.on('error', (error) => {
      this.error ??= error;
    });
    this.closed = new Promise((resolve) => {
      this.process.once('close', (code, signal) => resolve({ code, signal }));
    });
    this.#setAlive(false);
  }

  /** A message to a process that has ended is dropped. */
  send(message: object): void {
    if (this.process.connected) this.process.send(message, () => {});
  }

  /** Waits for the end of the process, and keeps the host alive until then. */
  exited(): Promise<Exit> {
    this.#setAlive(true);
    return this.closed;
  }

  kill(): Promise<Exit> {
    if (this.process.pid !== undefined) this.process.kill('SIGKILL');
    return this.exited();
  }

  #setAlive(isAlive: boolean): void {
    const { process: child } = this;
    const pipes = [child.stdout, child.stderr] as (Socket | null | undefined)[];
    // Under Bun, some of these lack the methods.
    for (const handle of [child, child.channel, ...pipes]) handle?.[isAlive ? 'ref' : 'unref']?.();
  }
}
