import { WasmModule } from '../../lua/binary/module.ts';

/** Of a vector register. Zeros pad a row to a multiple of it. */
export const REGISTER_BYTES = 16;
/** A kernel reads so many rows side by side, so that the processor waits for their memory together. */
export const STREAMS = 8;
/** A segment has a register of sums for each stream, their rows' offsets (i32), the query, and rows. */
export const OFFSETS_AT: number = STREAMS * REGISTER_BYTES;
export const QUERY_AT = 256;
export const PAGE_BYTES = 65_536;
export const MAX_SEGMENT_BYTES: number = 256 * 1024 ** 2;
/** A memory reserves addresses for its largest size. So a segment moves to larger ones as it grows. */
const FIRST_MAX_PAGES = 64;
const MAX_PAGES_FACTOR = 4;

export interface KernelKind {
  readonly bits: 32 | 64;
  /** The sum of the squared differences, or of the products. */
  readonly sums: 'squares' | 'products';
}

export interface Segment {
  /** All of its memory. Replaced by {@link grow}. */
  numbers: Float32Array | Float64Array;
  grow(pages: number): void;
  /** Compares the query with each stream's row of so many `bytes`. Each lane gets a sum of its own. */
  sum(bytes: number): void;
}

/** Locals: `bytes`, an offset in the rows, a piece of the query, scratch, each stream's row and sums. */
function kernelCode({ bits, sums }: KernelKind): string {
  const lanes = `f${bits}x${128 / bits}`;
  const difference = sums === 'squares' ? `${lanes}.sub local.tee 3 local.get 3` : '';
  const each = (code: (i: number, row: number, sum: number) => string): string =>
    Array.from({ length: STREAMS }, (_, i) => code(i, 4 + 2 * i, 5 + 2 * i)).join(' ');
  const round = each(
    (_, row, sum) => `local.get ${row} local.get 1 i32.add v128.load 0 local.get 2 ${difference}
      ${lanes}.mul local.get ${sum} ${lanes}.add local.set ${sum}`,
  );
  return `${each((i, row) => `i32.const 0 i32.load ${OFFSETS_AT + 4 * i} local.set ${row}`)}
  loop void
    local.get 1 v128.load ${QUERY_AT} local.set 2
    ${round}
    local.get 1 i32.const ${REGISTER_BYTES} i32.add local.tee 1 local.get 0 i32.lt_u br_if 0
  end
  ${each((i, _, sum) => `i32.const 0 local.get ${sum} v128.store ${REGISTER_BYTES * i}`)}`;
}

const compiled: Map<string, WebAssembly.Module> = new Map();

function moduleFor(kind: KernelKind, maxPages: number): WebAssembly.Module {
  const name = `${kind.sums} ${kind.bits} ${maxPages}`;
  const known = compiled.get(name);
  if (known !== undefined) return known;
  const source = WasmModule.empty(maxPages);
  const index = source.define(
    'i32 ->',
    kernelCode(kind),
    `i32 v128 v128${' i32 v128'.repeat(STREAMS)}`,
  );
  source.exports.set('sum', { kind: 0, index });
  const module = new WebAssembly.Module(source.encode());
  compiled.set(name, module);
  return module;
}

export function numbersIn({ bits }: KernelKind, buffer: ArrayBuffer): Segment['numbers'] {
  return bits === 32 ? new Float32Array(buffer) : new Float64Array(buffer);
}

/** With WebAssembly's vector instructions. */
export function vectorSegment(kind: KernelKind, maxPages: number = FIRST_MAX_PAGES): Segment {
  const { exports } = new WebAssembly.Instance(moduleFor(kind, maxPages), {});
  const memory = exports['memory'] as WebAssembly.Memory;
  return {
    numbers: numbersIn(kind, memory.buffer),
    grow(pages) {
      const total = this.numbers.byteLength / PAGE_BYTES + pages;
      if (total > maxPages) {
        const larger = newSegment(kind, maxPages * MAX_PAGES_FACTOR);
        larger.grow(total - 1);
        larger.numbers.set(this.numbers);
        Object.assign(this, larger);
        return;
      }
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
  const lanes = REGISTER_BYTES / width;
  return {
    numbers: numbersIn(kind, new ArrayBuffer(PAGE_BYTES)),
    grow(pages) {
      const old = this.numbers;
      this.numbers = numbersIn(kind, new ArrayBuffer(old.byteLength + pages * PAGE_BYTES));
      this.numbers.set(old);
    },
    sum(bytes) {
      const numbers = this.numbers.fill(0, 0, STREAMS * lanes);
      for (const [stream, at] of new Int32Array(numbers.buffer, OFFSETS_AT, STREAMS).entries()) {
        for (let i = 0; i < bytes / width; i++) {
          const a = numbers[at / width + i] as number;
          const b = numbers[QUERY_AT / width + i] as number;
          const term = kind.sums === 'squares' ? round(a - b) * round(a - b) : a * b;
          const lane = stream * lanes + (i % lanes);
          numbers[lane] = (numbers[lane] as number) + round(term);
        }
      }
    },
  };
}

/** It has one page. */
export function newSegment(kind: KernelKind, maxPages?: number): Segment {
  try {
    return vectorSegment(kind, maxPages);
  } catch {
    // The processor has no vector instructions, or the address space is too small for WebAssembly.
    return plainSegment(kind);
  }
}

const shared: Map<string, Segment> = new Map();

/** The one segment of this kind that all small fields use. Its contents last for one search. */
export function sharedSegment(kind: KernelKind): Segment {
  const name = `${kind.sums} ${kind.bits}`;
  const segment = shared.get(name) ?? newSegment(kind);
  shared.set(name, segment);
  return segment;
}
