import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import type { Test } from 'tap';
import { temporaryFolder } from '../support/real-cluster.ts';

const running: Set<Daemon> = new Set();
process.once('exit', () => {
  for (const daemon of running) daemon.kill();
});

/** An empty directory until the end of `t`. */
export function workFolder(t: Test): string {
  const dir = temporaryFolder('application');
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

/** A program that runs in `dir` until the end of `t`. Its last output is printed if `t` fails. */
export class Daemon {
  readonly process: ChildProcessWithoutNullStreams;
  /** Both output streams. */
  output = '';

  constructor(
    t: Test,
    [program = '', ...args]: readonly string[],
    dir: string,
    variables: Readonly<Record<string, string>> = {},
  ) {
    // Not the test's environment, whose variables could name another server.
    const env = { PATH: process.env['PATH'], LANG: 'C.UTF-8', ...variables };
    // A process group of its own, so that what it forks ends with it.
    this.process = spawn(program, args, { cwd: dir, env, detached: true });
    running.add(this);
    const closed = new Promise((resolve) => this.process.once('close', resolve));
    this.process.once('exit', () => this.kill());
    for (const stream of [this.process.stdout, this.process.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        this.output += chunk.toString();
      });
    }
    t.teardown(async () => {
      if (!t.passing())
        console.error(`== ${program} ${args.join(' ')}\n${this.output.slice(-3000)}`);
      this.kill();
      await closed;
    });
  }

  get exited(): boolean {
    return this.process.exitCode !== null || this.process.signalCode !== null;
  }

  kill(): void {
    const { pid } = this.process;
    if (!running.delete(this) || pid === undefined) return;
    try {
      process.kill(-pid, 'SIGKILL');
    } catch {
      // The group is empty already.
    }
  }
}
