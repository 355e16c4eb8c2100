import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import type { Test } from 'tap';
import { temporaryFolder } from '../support/real-cluster.ts';

/**
 * Gives a program its own process group, so that what it forks ends with it. Node's `detached` also starts a
 * session, and Linux shares the CPU equally between sessions: ten workers would starve all servers.
 */
const IN_OWN_GROUP = 'setpgrp; exec { $ARGV[0] } @ARGV or die "cannot run $ARGV[0]: $!"';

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
    this.process = spawn('perl', ['-e', IN_OWN_GROUP, program, ...args], { cwd: dir, env });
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
    // It may not have its group yet.
    this.process.kill('SIGKILL');
    try {
      process.kill(-pid, 'SIGKILL');
    } catch {
      // The group is empty already.
    }
  }
}
