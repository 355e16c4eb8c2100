import { fail } from '../../base/assert.ts';

/** Runs of consecutive opcodes, by the first of each. */
const RUNS: readonly (readonly [number, string])[] = [
  [0x00, 'unreachable nop block loop if else'],
  [0x0b, 'end br br_if br_table return call call_indirect'],
  [0x1a, 'drop select'],
  [0x20, 'local.get local.set local.tee global.get global.set'],
  [0x28, 'i32.load i64.load f32.load f64.load i32.load8_s i32.load8_u'],
  [0x36, 'i32.store i64.store f32.store f64.store i32.store8'],
  [0x3f, 'memory.size memory.grow i32.const i64.const f32.const f64.const'],
  [0x45, 'i32.eqz i32.eq i32.ne i32.lt_s i32.lt_u i32.gt_s i32.gt_u'],
  [0x50, 'i64.eqz i64.eq i64.ne'],
  [0x61, 'f64.eq f64.ne f64.lt f64.gt f64.le f64.ge'],
  [0x6a, 'i32.add i32.sub i32.mul i32.div_s i32.div_u i32.rem_s i32.rem_u i32.and i32.or'],
  [0x73, 'i32.xor i32.shl i32.shr_s i32.shr_u'],
  [0x7c, 'i64.add i64.sub i64.mul i64.div_s i64.div_u i64.rem_s i64.rem_u i64.and i64.or i64.xor'],
  [0x99, 'f64.abs f64.neg f64.ceil f64.floor f64.trunc f64.nearest f64.sqrt f64.add f64.sub'],
  [0xa2, 'f64.mul f64.div f64.min f64.max f64.copysign i32.wrap_i64'],
  [0xaa, 'i32.trunc_f64_s i32.trunc_f64_u'],
  [0xb0, 'i64.trunc_f64_s i64.trunc_f64_u'],
  [0xb7, 'f64.convert_i32_s f64.convert_i32_u f64.convert_i64_s f64.convert_i64_u'],
  [0xbd, 'i64.reinterpret_f64 f32.reinterpret_i32 f64.reinterpret_i64'],
  // Types, which follow `block`, `loop` and `if`.
  [0x40, 'void'],
  [0x7b, 'v128 f64 f32 i64 i32'],
];
const CODES: ReadonlyMap<string, number> = new Map(
  RUNS.flatMap(([first, names]) => names.split(' ').map((name, i) => [name, first + i] as const)),
);
/** Instructions of several bytes. */
const PREFIXED: ReadonlyMap<string, readonly number[]> = new Map([
  ['memory.copy', [0xfc, 10, 0, 0]],
  ['memory.fill', [0xfc, 11, 0]],
  ['v128.load', [0xfd, 0x00]],
  ['v128.store', [0xfd, 0x0b]],
  ['i8x16.swizzle', [0xfd, 0x0e]],
  ['i32x4.splat', [0xfd, 0x11]],
  ['v128.and', [0xfd, 0x4e]],
  ['v128.or', [0xfd, 0x50]],
  ['i8x16.max_u', [0xfd, 0x79]],
  ['i32x4.shl', [0xfd, 0xab, 0x01]],
  ['f32x4.add', [0xfd, 0xe4, 0x01]],
  ['f32x4.sub', [0xfd, 0xe5, 0x01]],
  ['f32x4.mul', [0xfd, 0xe6, 0x01]],
  ['f64x2.add', [0xfd, 0xf0, 0x01]],
  ['f64x2.sub', [0xfd, 0xf1, 0x01]],
  ['f64x2.mul', [0xfd, 0xf2, 0x01]],
]);

/** The byte of an instruction or a type. */
export function opcode(name: string): number {
  return CODES.get(name) ?? fail(`${name} is an instruction that the assembler knows`);
}

/**
 * Assembles flat WebAssembly text. Unlike in the standard format, every block names its type, and
 * every load and store is followed by its offset.
 */
export function assemble(text: string): number[] {
  const bytes: number[] = [];
  let instruction = '';
  for (const word of text.match(/\S+/g) ?? []) {
    if (/^[-\d]/.test(word)) bytes.push(...immediate(instruction, word));
    else {
      instruction = word;
      bytes.push(...(PREFIXED.get(word) ?? [opcode(word)]));
    }
  }
  return bytes;
}

function immediate(instruction: string, word: string): number[] {
  if (instruction === 'f64.const') {
    const bytes = Buffer.alloc(8);
    bytes.writeDoubleLE(Number(word));
    return [...bytes];
  }
  if (instruction.endsWith('.const')) return signed(BigInt(word));
  if (!/load|store/.test(instruction)) return unsigned(Number(word));
  const alignment = instruction.includes('8') ? 0 : instruction.includes('32') ? 2 : 3;
  return [alignment, ...unsigned(Number(word))];
}

/** LEB128. */
export function unsigned(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)];
}

function signed(value: bigint): number[] {
  const low = Number(value & 0x7fn);
  return value >= -64n && value < 64n ? [low] : [low | 0x80, ...signed(value >> 7n)];
}
