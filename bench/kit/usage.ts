/** What a process has used so far. Other processes are read from Linux's /proc. */
import { readdirSync, readFileSync } from 'node:fs';

function read(place: number | string, file: string): string {
  return readFileSync(`/proc/${place}/${file}`, 'latin1');
}

function field(text: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(text)?.[1] ?? 0);
}

function sumOfThreads(pid: number, file: string, parse: (text: string) => number): number {
  let sum = 0;
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      sum += parse(read(`${pid}/task/${thread}`, file));
    } catch {
      // The thread has ended since it was listed.
    }
  }
  return sum;
}

/** The CPU time of a process's living threads. `schedstat` counts nanoseconds, and `stat` only ticks. */
export function cpuSeconds(pid: number): number {
  if (pid !== process.pid) return sumOfThreads(pid, 'schedstat', Number.parseFloat) / 1e9;
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** Returns a function that tells the seconds of CPU time that these processes together use from now on. */
export function cpuClock(...pids: readonly number[]): () => number {
  const total = (): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const before = total();
  return () => total() - before;
}

/** How often its threads have gone to sleep, and so had to be woken. */
export function wakeUps(pid: number): number {
  return sumOfThreads(pid, 'status', (text) => field(text, 'voluntary_ctxt_switches'));
}

export function residentBytes(pid: number): number {
  return field(read(pid, 'status'), 'VmRSS') * 1024;
}

export function peakResidentBytes(pid: number): number {
  return field(read(pid, 'status'), 'VmHWM') * 1024;
}

/** Bytes that it, and its children that have ended, have sent to the disk. */
export function writtenBytes(pid: number): number {
  return field(read(pid, 'io'), 'write_bytes');
}

export function openDescriptors(pid: number): number {
  return readdirSync(`/proc/${pid}/fd`).length;
}
