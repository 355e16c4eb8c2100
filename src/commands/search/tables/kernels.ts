import { WasmModule } from '../../../lua/binary/module.ts';

/** A kernel adds up four registers of 16 bytes at a time. Zeros pad a row to a multiple of that. */
export const ROUND_BYTES = 64;
const REGISTERS: readonly number[] = [0, 1, 2, 3];
export const PAGE_BYTES = 65_536;
export const MAX_SEGMENT_BYTES: number = 256 * 1024 ** 2;

export interface KernelKind {
  readonly bits: 32 | 64;
  /** The sum of the squared differences, or of the products. */
  readonly sums: 'squares' | 'products';
}

/** Memory for rows of numbers, with the query in the first. */
export interface Segment {
  /** Replaced by {@link grow}. */
  numbers: Float32Array | Float64Array;
  grow(pages: number): void;
  /** Compares the query with the row of so many `bytes` at byte `at`. */
  sum(at: number, bytes: number): number;
}

/** Locals 0 and 1 are `at` and `bytes`, 2 is the offset in the query, 3 to 6 are sums, and 7 is scratch. */
function kernelCode({ bits, sums }: KernelKind): string {
  const lanes = `f${bits}x${128 / bits}`;
  const difference = sums === 'squares' ? `${lanes}.sub local.tee 7 local.get 7` : '';
  const round = REGISTERS.map(
    (i) => `local.get 0 v128.load ${16 * i} local.get 2 v128.load ${16 * i} ${difference}
      ${lanes}.mul local.get ${3 + i} ${lanes}.add local.set ${3 + i}`,
  );
  const total = REGISTERS.slice(0, 128 / bits).map(
    (lane) =>
      `local.get 7 ${lanes}.extract_lane ${lane} ${bits === 32 ? 'f64.promote_f32' : ''} f64.add`,
  );
  return `loop void
    ${round.join(' ')}
    local.get 0 i32.const ${ROUND_BYTES} i32.add local.set 0
    local.get 2 i32.const ${ROUND_BYTES} i32.add local.tee 2 local.get 1 i32.lt_u br_if 0
  end
  local.get 3 local.get 4 ${lanes}.add local.get 5 ${lanes}.add local.get 6 ${lanes}.add local.set 7
  f64.const 0 ${total.join(' ')}`;
}

const compiled: Map<string, WebAssembly.Module> = new Map();

function moduleFor(kind: KernelKind): WebAssembly.Module {
  const name = kind.sums + kind.bits;
  const known = compiled.get(name);
  if (known !== undefined) return known;
  const source = WasmModule.empty(MAX_SEGMENT_BYTES / PAGE_BYTES);
  const index = source.define('i32 i32 -> f64', kernelCode(kind), 'i32 v128 v128 v128 v128 v128');
  source.exports.set('sum', { kind: 0, index });
  const module = new WebAssembly.Module(source.encode());
  compiled.set(name, module);
  return module;
}

function numbersIn({ bits }: KernelKind, buffer: ArrayBuffer): Segment['numbers'] {
  return bits === 32 ? new Float32Array(buffer) : new Float64Array(buffer);
}

/** With WebAssembly's vector instructions. */
export function vectorSegment(kind: KernelKind): Segment {
  const { exports } = new WebAssembly.Instance(moduleFor(kind), {});
  const memory = exports['memory'] as WebAssembly.Memory;
  return {
    numbers: numbersIn(kind, memory.buffer),
    grow(pages) {
      memory.grow(pages);
      this.numbers = numbersIn(kind, memory.buffer);
    },
    sum: exports['sum'] as Segment['sum'],
  };
}

/** In plain JavaScript. It rounds and adds in the same order, because all nodes must get the same bits. */
export function plainSegment(kind: KernelKind): Segment {
  const width = kind.bits / 8;
  const round = kind.bits === 32 ? Math.fround : Number;
  const sums = numbersIn(kind, new ArrayBuffer(ROUND_BYTES));
  const lanes = sums.length / REGISTERS.length;
  return {
    numbers: numbersIn(kind, new ArrayBuffer(PAGE_BYTES)),
    grow(pages) {
      const old = this.numbers;
      this.numbers = numbersIn(kind, new ArrayBuffer(old.byteLength + pages * PAGE_BYTES));
      this.numbers.set(old);
    },
    sum(at, bytes) {
      sums.fill(0);
      for (let i = 0; i < bytes / width; i++) {
        const a = this.numbers[at / width + i] as number;
        const b = this.numbers[i] as number;
        const term = kind.sums === 'squares' ? round(a - b) * round(a - b) : a * b;
        sums[i % sums.length] = (sums[i % sums.length] as number) + round(term);
      }
      let total = 0;
      for (let lane = 0; lane < lanes; lane++)
        total += REGISTERS.reduce((sum, i) => round(sum + (sums[i * lanes + lane] as number)), 0);
      return total;
    },
  };
}

/** It has one page. */
export function newSegment(kind: KernelKind): Segment {
  try {
    return vectorSegment(kind);
  } catch {
    // The processor has no vector instructions, or the address space is too small for WebAssembly.
    return plainSegment(kind);
  }
}
