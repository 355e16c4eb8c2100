import { mergeRegisters } from '../../keyspace/string/hyperloglog.ts';
import {
  DENSE,
  DENSE_BYTES,
  FORM_AT,
  HEAD_BYTES,
  REGISTERS,
} from '../../keyspace/string/hyperloglog-format.ts';
import { WasmModule } from '../../lua/binary/module.ts';

/** The maxima of the registers of several HyperLogLogs. */
export interface Union {
  /** One byte each. */
  readonly registers: Uint8Array;
  /** Returns false if the runs of a sparse HyperLogLog are invalid. */
  add(bytes: Uint8Array): boolean;
}

/** The memory holds the registers, then {@link SPREAD}, then the HyperLogLog that is added. */
const SPREAD_AT: number = REGISTERS;
const SOURCE_AT: number = SPREAD_AT + 16;
/** Gives each three bytes, which are four registers, a 32-bit lane. */
const SPREAD: readonly number[] = [0, 1, 2, 2, 3, 4, 5, 5, 6, 7, 8, 8, 9, 10, 11, 11];

/** Moves register `i` of each lane, in local 2, to the lane's byte `i`. */
function toByte(i: number): string {
  return `local.get 2 i32.const ${2 * i} i32x4.shl local.get ${3 + i} v128.and`;
}

/** Merges 16 dense registers at a time. Local 0 counts them, and local 1 their bytes. */
function mergeCode(): string {
  const masks = [0, 1, 2, 3].map(
    (i) => `i32.const ${63 << (8 * i)} i32x4.splat local.set ${3 + i}`,
  );
  return `${masks.join(' ')}
  loop void
    local.get 1 v128.load ${SOURCE_AT + HEAD_BYTES}
    i32.const 0 v128.load ${SPREAD_AT} i8x16.swizzle local.set 2
    local.get 0
    ${toByte(0)} ${toByte(1)} v128.or ${toByte(2)} ${toByte(3)} v128.or v128.or
    local.get 0 v128.load 0 i8x16.max_u v128.store 0
    local.get 1 i32.const 12 i32.add local.set 1
    local.get 0 i32.const 16 i32.add local.tee 0 i32.const ${REGISTERS} i32.lt_u br_if 0
  end`;
}

/** With WebAssembly's vector instructions, which merge dense registers twenty times as fast. */
export function vectorUnion(): Union {
  const module = WasmModule.empty();
  const index = module.define('->', mergeCode(), 'i32 i32 v128 v128 v128 v128 v128');
  module.exports.set('merge', { kind: 0, index });
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(module.encode()), {});
  const merge = exports['merge'] as () => void;
  const memory = new Uint8Array((exports['memory'] as WebAssembly.Memory).buffer);
  memory.set(SPREAD, SPREAD_AT);
  const registers = memory.subarray(0, REGISTERS);
  const source = memory.subarray(SOURCE_AT, SOURCE_AT + DENSE_BYTES);
  return {
    registers,
    add(bytes) {
      if (bytes[FORM_AT] !== DENSE) return mergeRegisters(bytes, registers);
      source.set(bytes);
      merge();
      return true;
    },
  };
}

/** The same results in plain JavaScript. */
export function plainUnion(): Union {
  const registers = new Uint8Array(REGISTERS);
  return { registers, add: (bytes) => mergeRegisters(bytes, registers) };
}

let shared: Union | null = null;

/** Valid until the next call. */
export function emptyUnion(): Union {
  try {
    shared ??= vectorUnion();
  } catch {
    // The processor has no vector instructions, or the address space is too small for WebAssembly.
    shared = plainUnion();
  }
  shared.registers.fill(0);
  return shared;
}
