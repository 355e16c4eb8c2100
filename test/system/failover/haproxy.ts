import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { eventually, freePort, ROOT } from '../../support/real-cluster.ts';
import { RespClient } from '../../support/resp-client.ts';
import { startDaemon, workFolder } from '../daemon.ts';
import { PATIENCE } from './faults.ts';

/** Debian's place is not on an ordinary user's PATH. */
const PROGRAM = [...(process.env['PATH'] ?? '').split(path.delimiter), '/usr/sbin']
  .map((dir) => path.join(dir, 'haproxy'))
  .find((file) => existsSync(file));

/** For `t.test`'s `skip`. */
export const WITHOUT_HAPROXY: string | false =
  PROGRAM === undefined && 'HAProxy is not installed (Debian: haproxy)';

export type Example = 'any-node' | 'leader-only';

export interface Haproxy {
  readonly port: number;
  /** The names of the servers that pass the health check, or have not been checked yet. */
  up(): string[];
}

export function exampleText(example: Example): string {
  return readFileSync(path.join(ROOT, 'examples/haproxy', `${example}.cfg`), 'utf8');
}

/** Runs the text of an example until the end of `t`, with these ports for its three nodes. */
export async function startHaproxy(
  t: Test,
  text: string,
  nodePorts: readonly number[],
): Promise<Haproxy> {
  const port = await freePort();
  const dir = workFolder(t);
  const configuration = text
    .replace('127.0.0.1:6379', `127.0.0.1:${port}`)
    .replace(/127\.0\.0\.1:[56]00([1-3])$/gm, (_, n) => `127.0.0.1:${nodePorts[n - 1]}`);
  writeFileSync(path.join(dir, 'haproxy.cfg'), configuration);
  // -dW: a warning about the file is an error.
  const daemon = startDaemon(t, [PROGRAM ?? 'haproxy', '-dW', '-f', 'haproxy.cfg'], dir);
  (await eventually('HAProxy to listen', () => RespClient.connect(port), PATIENCE)).close();
  const isUp = (name: string): boolean =>
    daemon.output.lastIndexOf(`/${name} is UP`) >= daemon.output.lastIndexOf(`/${name} is DOWN`);
  return { port, up: () => ['node1', 'node2', 'node3'].filter(isUp) };
}
