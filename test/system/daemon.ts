import { rmSync } from 'node:fs';
import type { Test } from 'tap';
import { type LaunchedProcess, launchFor } from '../support/launch.ts';
import { temporaryFolder } from '../support/real-cluster.ts';

/**
 * Gives a program its own process group, so that what it forks ends with it. Node's `detached` also starts a
 * session, and Linux shares the CPU equally between sessions: ten workers would starve all servers.
 */
const IN_OWN_GROUP = 'setpgrp; exec { $ARGV[0] } @ARGV or die "cannot run $ARGV[0]: $!"';

/** An empty directory until the end of `t`. */
export function workFolder(t: Test): string {
  const dir = temporaryFolder('application');
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

/** Runs an application in `dir`, with all that it forks, until the end of `t`. */
export function startDaemon(
  t: Test,
  command: readonly string[],
  dir: string,
  variables: Readonly<Record<string, string>> = {},
): LaunchedProcess {
  // Not the test's environment, whose variables could name another server.
  const env = { PATH: process.env['PATH'], LANG: 'C.UTF-8', ...variables };
  const options = { cwd: dir, env, hasInput: true, killsGroup: true };
  return launchFor(t, ['perl', '-e', IN_OWN_GROUP, ...command], options);
}
