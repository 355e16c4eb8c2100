import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { addressSpaceForData } from './service/address-space.ts';
import type { MemoryLimits } from './world.ts';

export const IS_BUN: boolean = 'bun' in process.versions;
const MEGABYTE = 1024 * 1024;
/** Milliseconds between two readings of the container's limit. */
const READING_INTERVAL = 5000;
/** Fraction of the memory that the heap may take. Key tables and all buffers are outside it. */
const HEAP_PART = 0.75;
/** Fraction of the memory that the dataset must not exceed, and bytes that the program itself takes. */
const DATA_PART = 0.9;
const PROGRAM = 128 * MEGABYTE;
const UNCOLLECTED_PART = 1 / 32;
/** V8 counts new buffers against it too. This leaves them 64 MB, after which it collects in any case. */
const MOST_UNCOLLECTED = 96 * MEGABYTE;
/** The memory guard counts on this young generation. V8's default depends on version and machine. */
export const SEMI_SPACE_MEGABYTES = 8;
/** With less, a node cannot see in time that its memory is nearly full. */
export const SMALLEST_HEAP: number = (80 + 3 * SEMI_SPACE_MEGABYTES) * MEGABYTE;
/** The least that a node chooses by itself for old objects. */
const SMALLEST_CHOSEN_HEAP = 128 * MEGABYTE;

/** Memory of this machine, or of the container or address space if that has less, in bytes. */
export function availableMemory(): number {
  const addresses = Math.max(addressSpaceForData(), SMALLEST_CHOSEN_HEAP);
  return Math.min(addresses, systemMemory());
}

function systemMemory(): number {
  return Math.min(smallerOf(totalmem(), process.constrainedMemory()), cgroupLimit(readOrEmpty));
}

/** A node's limits, which follow those of a container that is resized. V8 cannot resize its heap. */
export class CurrentLimits implements MemoryLimits {
  machine: number;
  usable: number;
  readonly heap: number;
  readonly #read: () => number;
  /** A bound that does not come from the container, such as that of the address space. */
  readonly #bound: number;
  #nextReading = 0;

  constructor(machine: number, heap: number, read: () => number = systemMemory) {
    this.machine = machine;
    this.usable = usableMemory(machine);
    this.heap = heap;
    this.#read = read;
    this.#bound = machine < read() ? machine : Number.POSITIVE_INFINITY;
  }

  refresh(now: number): void {
    if (now < this.#nextReading) return;
    this.#nextReading = now + READING_INTERVAL;
    try {
      this.machine = Math.min(this.#bound, this.#read());
      this.usable = usableMemory(this.machine);
    } catch {
      // The last reading stays in force.
    }
  }
}

/**
 * The lowest memory limit of this process's cgroup and its ancestors; Node.js reads only the former.
 * `read` returns an empty string for a missing file.
 */
export function cgroupLimit(read: (file: string) => string): number {
  let lowest = Number.POSITIVE_INFINITY;
  for (const [, controllers = '', group = ''] of read('/proc/self/cgroup').matchAll(
    /^\d+:([^:]*):(.*)$/gm,
  )) {
    const isVersion1 = controllers.split(',').includes('memory');
    if (!isVersion1 && controllers !== '') continue;
    let directory = isVersion1 ? '/sys/fs/cgroup/memory' : '/sys/fs/cgroup';
    for (const part of group.split('/')) {
      if (part !== '') directory += `/${part}`;
      for (const name of isVersion1 ? ['memory.limit_in_bytes'] : ['memory.max', 'memory.high']) {
        const limit = Number(read(`${directory}/${name}`));
        if (limit > 0) lowest = Math.min(lowest, limit);
      }
    }
  }
  return lowest;
}

function readOrEmpty(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    // A shortage must not pass for the absence of a limit.
    if (/^E([MN]FILE|NOMEM)$/.test((error as NodeJS.ErrnoException).code ?? '')) throw error;
    return '';
  }
}

/** `constrained` is 0, or larger than any machine, if the process is not limited. */
export function smallerOf(machine: number, constrained: number | undefined): number {
  return constrained === undefined || constrained <= 0 ? machine : Math.min(machine, constrained);
}

/** Heap size for a node with this much memory, in whole megabytes. */
export function heapMegabytes(memory: number): number {
  return Math.floor(Math.max(memory * HEAP_PART, SMALLEST_CHOSEN_HEAP) / MEGABYTE);
}

/** In bytes. Bun's heap has no limit, and what it reports as one grows with the heap. */
export function heapLimit(memory: number): number {
  return IS_BUN ? heapMegabytes(memory) * MEGABYTE : getHeapStatistics().heap_size_limit;
}

/** Bytes that heap and buffers can take together before the system ends the process. */
export function usableMemory(memory: number): number {
  return Math.max(memory * DATA_PART - PROGRAM, memory / 2);
}

/**
 * Below this size the whole heap is never collected under load. By itself V8 would do so for every 8 MB,
 * several times in each checkpoint.
 */
export function uncollectedMegabytes(memory: number): number {
  return Math.ceil(Math.min(memory * UNCOLLECTED_PART, MOST_UNCOLLECTED) / MEGABYTE);
}
