import { totalmem } from 'node:os';

const MEGABYTE = 1024 * 1024;
/** Fraction of the memory that the heap may take. Key tables and all buffers are outside it. */
const HEAP_PART = 0.75;
/** Fraction of the memory that the dataset must not exceed, and bytes that the program itself takes. */
const DATA_PART = 0.9;
const PROGRAM = 128 * MEGABYTE;
const UNCOLLECTED_PART = 1 / 32;
const MOST_UNCOLLECTED = 64 * MEGABYTE;
/** With less, a node cannot see in time that its memory is nearly full. */
export const SMALLEST_HEAP: number = 128 * MEGABYTE;

/** Memory of this machine, or of the container if that has less, in bytes. */
export function availableMemory(): number {
  return smallerOf(totalmem(), process.constrainedMemory());
}

/** `constrained` is 0, or larger than any machine, if the process is not limited. */
export function smallerOf(machine: number, constrained: number | undefined): number {
  return constrained === undefined || constrained <= 0 ? machine : Math.min(machine, constrained);
}

/** Heap size for a node with this much memory, in whole megabytes. */
export function heapMegabytes(memory: number): number {
  return Math.floor(Math.max(memory * HEAP_PART, SMALLEST_HEAP) / MEGABYTE);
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
