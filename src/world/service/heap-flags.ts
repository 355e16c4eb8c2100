import { setFlagsFromString } from 'node:v8';
import { SEMI_SPACE_MEGABYTES, uncollectedMegabytes } from '../memory-limits.ts';

function set(uncollected: number, semiSpace: number): void {
  setFlagsFromString(`--initial-old-space-size=${uncollected} --max-semi-space-size=${semiSpace}`);
}

/** Sizes that a thread's `resourceLimits` cannot give. V8 reads them once, when it makes a heap. */
export function setHeapFlags(memory: number): void {
  set(uncollectedMegabytes(memory), SEMI_SPACE_MEGABYTES);
}

/**
 * For the new thread, once it has its heap. V8 rejects code that was compiled under other flags: that of
 * Node's own modules, and the server's from a machine with another amount of memory.
 */
export function resetHeapFlags(): void {
  set(0, 0);
}

/** A parallel collection of young objects waits for threads that may not get a CPU. V8's default is on. */
export function setParallelScavenges(on: boolean): void {
  setFlagsFromString(on ? '--parallel-scavenge' : '--no-parallel-scavenge');
}
