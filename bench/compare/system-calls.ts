import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { temporaryFolder } from '../../test/support/real-cluster.ts';

/** Time for strace to take hold of all threads, in ms. */
const ATTACH = 500;

/** Whether system calls can be counted on this machine. */
export function canCount(): boolean {
  return spawnSync('strace', ['-o', '/dev/null', 'true']).status === 0;
}

/** All system calls that a process makes during `work`. It is several times slower meanwhile. */
export async function systemCalls(pid: number, work: () => void): Promise<number> {
  const folder = temporaryFolder('strace');
  const file = path.join(folder, 'counts');
  try {
    const strace = spawn('strace', ['-f', '-c', '-o', file, '-p', String(pid)], {
      stdio: 'ignore',
    });
    const ended = once(strace, 'close');
    await sleep(ATTACH);
    work();
    strace.kill('SIGINT');
    await ended;
    return totalOf(readFileSync(file, 'utf8'));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The table ends with a line of totals: per cent, seconds, µs per call, calls, errors. */
function totalOf(table: string): number {
  const fields = table.trim().split('\n').at(-1)?.trim().split(/\s+/) ?? [];
  const calls = Number(fields[3]);
  if (fields.at(-1) !== 'total' || !(calls > 0)) throw new Error(`strace wrote ${table}`);
  return calls;
}
