import {
  CARDINALITY_AT,
  DENSE,
  DENSE_BYTES,
  FORM_AT,
  forEachRun,
  HEAD_BYTES,
  REGISTERS,
  runBytes,
  runLength,
  runRank,
  STALE_AT,
  STALE_BIT,
} from './hyperloglog-format.ts';
import { MAX_RANK } from './hyperloglog-hash.ts';

/** Number of different values a register can hold. */
const RANKS = 64;
/** The constant of the estimate for infinitely many registers. */
const ALPHA: number = 0.5 / Math.LN2;
const END_OF_INT64: number = 2 ** 63;

/**
 * Raises `registers` (one byte each) to those of a HyperLogLog. Returns false if its runs are
 * invalid.
 */
export function mergeRegisters(bytes: Uint8Array, registers: Uint8Array): boolean {
  if (bytes[FORM_AT] === DENSE) {
    mergeDense(bytes, registers);
    return true;
  }
  let from = 0;
  for (let at = HEAD_BYTES; at < bytes.length; ) {
    const first = bytes[at] as number;
    at += runBytes(first);
    if (at > bytes.length) return false;
    const end = from + runLength(first, bytes[at - 1] as number);
    if (end > REGISTERS) return false;
    const rank = runRank(first);
    if (rank > 0)
      for (let i = from; i < end; i++) registers[i] = greater(registers[i] as number, rank);
    from = end;
  }
  return from === REGISTERS;
}

/** A dense HyperLogLog with these registers, which must be below 64, and the header of `head`. */
export function denseOf(head: Uint8Array, registers: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafeSlow(DENSE_BYTES);
  bytes.set(head.subarray(0, HEAD_BYTES));
  bytes[FORM_AT] = DENSE;
  for (let i = 0, at = HEAD_BYTES; i < REGISTERS; i += 4, at += 3) {
    const four =
      (registers[i] as number) |
      ((registers[i + 1] as number) << 6) |
      ((registers[i + 2] as number) << 12) |
      ((registers[i + 3] as number) << 18);
    bytes[at] = four;
    bytes[at + 1] = four >>> 8;
    bytes[at + 2] = four >>> 16;
  }
  return bytes;
}

/** The same content in dense form; undefined if the runs are invalid. */
export function toDense(sparse: Uint8Array): Buffer | undefined {
  const registers = new Uint8Array(REGISTERS);
  return mergeRegisters(sparse, registers) ? denseOf(sparse, registers) : undefined;
}

/** The cardinality cached in the header; undefined if it is stale. */
export function keptCardinality(bytes: Uint8Array): number | bigint | undefined {
  if (((bytes[STALE_AT] as number) & STALE_BIT) !== 0) return undefined;
  let value = 0n;
  for (let at = STALE_AT; at >= CARDINALITY_AT; at--) {
    value = (value << 8n) | BigInt(bytes[at] as number);
  }
  return value <= Number.MAX_SAFE_INTEGER ? Number(value) : value;
}

/** The cardinality by the registers of a HyperLogLog; undefined if its runs are invalid. */
export function countElements(bytes: Uint8Array): number | bigint | undefined {
  const counts = new Int32Array(RANKS);
  if (bytes[FORM_AT] === DENSE) {
    countDense(bytes, counts);
    return estimate(counts);
  }
  const sound = forEachRun(bytes, (rank, _from, length) => {
    counts[rank] = (counts[rank] as number) + length;
  });
  return sound ? estimate(counts) : undefined;
}

/** Four histograms, since the processor must wait if it raises the same counter twice in a row. */
const histograms: Int32Array = new Int32Array(4 * RANKS);

/** The cardinality by registers of one byte each, which begin at a multiple of four. */
export function countRegisters(registers: Uint8Array): number | bigint {
  const fours = new Int32Array(registers.buffer, registers.byteOffset, REGISTERS / 4);
  const counts = histograms.fill(0);
  for (let i = 0; i < fours.length; i++) {
    const four = fours[i] as number;
    const a = four & 63;
    const b = RANKS + ((four >>> 8) & 63);
    const c = 2 * RANKS + ((four >>> 16) & 63);
    const d = 3 * RANKS + ((four >>> 24) & 63);
    counts[a] = (counts[a] as number) + 1;
    counts[b] = (counts[b] as number) + 1;
    counts[c] = (counts[c] as number) + 1;
    counts[d] = (counts[d] as number) + 1;
  }
  for (let i = RANKS; i < counts.length; i++) {
    counts[i % RANKS] = (counts[i % RANKS] as number) + (counts[i] as number);
  }
  return estimate(counts);
}

function mergeDense(bytes: Uint8Array, registers: Uint8Array): void {
  for (let i = 0, at = HEAD_BYTES; i < REGISTERS; i += 4, at += 3) {
    const four =
      (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16);
    registers[i] = greater(registers[i] as number, four & 63);
    registers[i + 1] = greater(registers[i + 1] as number, (four >>> 6) & 63);
    registers[i + 2] = greater(registers[i + 2] as number, (four >>> 12) & 63);
    registers[i + 3] = greater(registers[i + 3] as number, four >>> 18);
  }
}

/** Without a branch, which the processor would mispredict on random registers. */
function greater(a: number, b: number): number {
  const difference = a - b;
  return a - (difference & (difference >> 31));
}

function countDense(bytes: Uint8Array, counts: Int32Array): void {
  for (let at = HEAD_BYTES; at < DENSE_BYTES; at += 3) {
    const four =
      (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16);
    const a = four & 63;
    const b = (four >>> 6) & 63;
    const c = (four >>> 12) & 63;
    const d = four >>> 18;
    counts[a] = (counts[a] as number) + 1;
    counts[b] = (counts[b] as number) + 1;
    counts[c] = (counts[c] as number) + 1;
    counts[d] = (counts[d] as number) + 1;
  }
}

/**
 * Otmar Ertl's improved raw estimator ("New cardinality estimation algorithms for HyperLogLog
 * sketches", arXiv:1702.01284, algorithm 6), from the number of registers of each value.
 */
function estimate(counts: Int32Array): number | bigint {
  const most = counts[MAX_RANK] as number;
  let z = REGISTERS * tau((REGISTERS - most) / REGISTERS);
  for (let rank = MAX_RANK - 1; rank >= 1; rank--) z = (z + (counts[rank] as number)) * 0.5;
  z += REGISTERS * sigma((counts[0] as number) / REGISTERS);
  return integerOf(Math.round((ALPHA * REGISTERS * REGISTERS) / z));
}

/** Registers that no added elements could produce may give more than 64 bits hold. */
function integerOf(whole: number): number | bigint {
  if (Number.isSafeInteger(whole)) return whole;
  return whole < END_OF_INT64 ? BigInt(whole) : -BigInt(END_OF_INT64);
}

/** The contribution of registers with the greatest value. */
function tau(part: number): number {
  if (part === 0 || part === 1) return 0;
  let x = part;
  let power = 1;
  let sum = 1 - x;
  for (;;) {
    const before = sum;
    x = Math.sqrt(x);
    power *= 0.5;
    sum -= (1 - x) * (1 - x) * power;
    if (sum === before) return sum / 3;
  }
}

/** The contribution of registers that are 0. */
function sigma(part: number): number {
  if (part === 1) return Number.POSITIVE_INFINITY;
  let x = part;
  let power = 1;
  let sum = x;
  for (;;) {
    const before = sum;
    x *= x;
    sum += x * power;
    power += power;
    if (sum === before) return sum;
  }
}
