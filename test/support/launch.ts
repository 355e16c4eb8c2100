import path from 'node:path';
import type { Test } from 'tap';
import { LaunchedProcess, type LaunchOptions } from '../../examples/support/launcher.ts';
import { RespClient } from './resp-client.ts';

export type { LaunchedProcess };

function exit(): void {
  process.exit(1);
}

/** Starts a process that does not outlive this test or benchmark, even if a signal ends that. */
export function launch(command: readonly string[], options: LaunchOptions = {}): LaunchedProcess {
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const)
    if (!process.listeners(signal).includes(exit)) process.once(signal, exit);
  // Node.js would parse a system's whole bundle at every start. Tests name their own authorities.
  const env = { ...(options.env ?? process.env), NODE_EXTRA_CA_CERTS: undefined };
  return new LaunchedProcess(command, { ...options, env });
}

/** Runs a process until the end of `t`. Its last output is printed if `t` fails. */
export function launchFor(
  t: Test,
  command: readonly string[],
  options: LaunchOptions = {},
): LaunchedProcess {
  const launched = launch(command, options);
  t.teardown(async () => {
    if (!t.passing()) console.error(`== ${command.join(' ')}\n${launched.output.slice(-3000)}`);
    await launched.stop();
  });
  return launched;
}

export interface RedisLaunch {
  /** The default is the `redis-server` on the PATH. */
  readonly program?: string;
  readonly port: number;
  /** For its data, and for its output in the file `log`. */
  readonly dir: string;
  /** Otherwise `stop` deletes the folder. */
  readonly keepsDir?: boolean;
  readonly options?: readonly string[];
}

/** Starts Redis or Valkey on the loopback interface, without snapshots, and waits until it listens. */
export async function launchRedis(setup: RedisLaunch): Promise<LaunchedProcess> {
  const { program = 'redis-server', port, dir, keepsDir, options = [] } = setup;
  const fixed = ['--port', `${port}`, '--bind', '127.0.0.1', '--save', '', '--dir', dir];
  const redis = launch([program, ...fixed, ...options], {
    logFile: path.join(dir, 'log'),
    ...(!keepsDir && { temporaryFolder: dir }),
  });
  try {
    (await redis.until(`${program} to listen`, () => RespClient.connect(port))).close();
    return redis;
  } catch (error) {
    await redis.stop();
    throw error;
  }
}
