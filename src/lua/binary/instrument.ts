/**
 * Rewrites every function of the binary, so that
 * - it pays for the instructions that it executes: no loop in C, however it is reached, is free;
 * - it returns at once while an error unwinds the stack, which is far quicker than an exception;
 * - it sees the same bits in every NaN, whose sign and payload depend on the processor and on V8;
 * - it marks the memory that it writes.
 */
import { assemble, opcode, unsigned } from './assembler.ts';
import { defineCacheLookup, LOAD_BYTES, modelledLoads } from './cache-model.ts';
import { C, CELL, FIRST_UNCACHED, getCell, spend } from './layout.ts';
import { Reader, type WasmFunction, type WasmModule } from './module.ts';
import { BARRIER_LOCALS, isWrite, WriteBarrier } from './write-barrier.ts';

const BLOCK: number = opcode('block');
const LOOP: number = opcode('loop');
const IF: number = opcode('if');
const END: number = opcode('end');
const BR: number = opcode('br');
const BR_IF: number = opcode('br_if');
const BR_TABLE: number = opcode('br_table');
const RETURN: number = opcode('return');
const CALL: number = opcode('call');
const CALL_INDIRECT: number = opcode('call_indirect');
const I32_CONST: number = opcode('i32.const');
const F32_CONST: number = opcode('f32.const');
const F64_CONST: number = opcode('f64.const');
const READS_BITS: readonly number[] = assemble('i64.reinterpret_f64 f64.copysign');
const IS_UNWINDING: readonly number[] = assemble(getCell(CELL.unwinding));
/** The prefix of `memory.copy`. */
const BULK = 0xfc;

/** By opcode: how many LEB128 numbers follow. */
const IMMEDIATES: Uint8Array = tabulate(0, {
  'block loop if br br_if call memory.size i32.const i64.const': 1,
  'local.get local.set local.tee global.get global.set': 1,
  call_indirect: 2,
})
  .fill(2, opcode('i32.load'), opcode('memory.size'))
  .fill(3, BULK, BULK + 1);

/** By opcode: its fuel. */
const COSTS: Uint8Array = tabulate(1, {
  'block loop else end drop local.get local.set local.tee i32.const i64.const f64.const': 0,
  'f64.add f64.sub f64.mul': 2,
  'br_table i32.div_s i32.div_u i32.rem_s i32.rem_u i64.div_u f64.div f64.sqrt': 8,
  'call call_indirect': 12,
});

/** Their branches are hard to predict, so each instruction takes twice as long. */
const SLOW_FUNCTIONS: readonly number[] = [C.printf_core, C.fmt_fp, C.math_fmod];

/** A function counts in a local, and a loop pays when this much has come together. */
const MAX_UNPAID = 4000;
const LOOKUP_FUEL = 12;
/** What 0/0 gives on x86, so it prints as `-nan` as it does in Redis there. */
const NAN_BITS: bigint = -(2n ** 51n);

function tabulate(others: number, values: Readonly<Record<string, number>>): Uint8Array {
  const table = new Uint8Array(256).fill(others);
  for (const [names, value] of Object.entries(values)) {
    for (const code of assemble(names)) table[code] = value;
  }
  return table;
}

/** Instruments all functions that the module has now. */
export function instrument(module: WasmModule): void {
  const snippets = new Map<number, Snippets>();
  const functions = [...module.functions];
  const lookup = defineCacheLookup(module);
  for (const [index, edited] of functions) {
    const counter = edited.signature.params.length + edited.locals.length;
    const own = snippets.get(counter) ?? snippetsFor(counter, lookup);
    snippets.set(counter, own);
    edited.locals.push(...assemble('i32 f64 i32'), ...BARRIER_LOCALS);
    // Its path depends on how far earlier scripts have grown the memory, so it pays nothing.
    const isFree = index === C.sbrk_region;
    edited.code = isFree ? withMarks(edited.code, own.barrier) : rewrite(edited, own, index);
  }
}

type Snippets = Readonly<
  Record<'count' | 'pay' | 'payInLoop' | 'oneNan' | 'load', readonly number[]>
> & { readonly barrier: WriteBarrier };

/** `counter` is the first of the added locals. */
function snippetsFor(counter: number, lookup: number): Snippets {
  const pay = spend(`local.get ${counter}`);
  const value = counter + 1;
  const address = counter + 2;
  return {
    barrier: new WriteBarrier(counter + 3),
    load: assemble(`local.tee ${address} local.get ${address} i32.const ${FIRST_UNCACHED} i32.gt_u
      if void local.get ${address} call ${lookup}
      local.get ${counter} i32.const ${LOOKUP_FUEL} i32.add local.set ${counter} end`),
    count: assemble(`local.get ${counter} i32.add local.set ${counter}`),
    pay: assemble(pay),
    payInLoop: assemble(`local.get ${counter} i32.const ${MAX_UNPAID} i32.gt_u
      if void ${pay} i32.const 0 local.set ${counter} end`),
    oneNan: assemble(`local.tee ${value} i64.const ${NAN_BITS} f64.reinterpret_i64
      local.get ${value} local.get ${value} f64.eq select`),
  };
}

/** The old body is left through an inner block when it returns, and an outer one when it unwinds. */
function rewrite({ code, signature }: WasmFunction, snippets: Snippets, index: number): Buffer {
  const loads = modelledLoads(index);
  const weight = SLOW_FUNCTIONS.includes(index) ? 2 : 1;
  const [result = opcode('void')] = signature.results;
  const out: number[] = [BLOCK, opcode('void'), BLOCK, result];
  const reader = new Reader(code);
  let depth = 0;
  let cost = 0;
  const count = (): void => {
    if (cost > 0) out.push(I32_CONST, (cost & 0x7f) | 0x80, cost >> 7, ...snippets.count);
    cost = 0;
  };
  while (reader.at < code.length) {
    const start = reader.at;
    const op = code[reader.at++] as number;
    skipImmediates(reader, op);
    cost += weight * (COSTS[op] as number);
    if (op >= LOOP && op <= RETURN) count();
    else if (READS_BITS.includes(op)) out.push(...snippets.oneNan);
    else if (
      reader.at - start === LOAD_BYTES &&
      loads.includes(code.readUIntBE(start, LOAD_BYTES))
    ) {
      out.push(...snippets.load);
    }
    if (op === RETURN) out.push(BR, ...unsigned(depth));
    else if (isWrite(op)) out.push(...snippets.barrier.around(code.subarray(start, reader.at)));
    else for (let at = start; at < reader.at; at++) out.push(code[at] as number);
    if (op >= BLOCK && op <= IF) depth++;
    else if (op === END) depth--;
    if (op === LOOP) out.push(...snippets.payInLoop);
    else if (op === CALL || op === CALL_INDIRECT) {
      out.push(...IS_UNWINDING, BR_IF, ...unsigned(depth + 1));
    }
  }
  count();
  out.push(END, ...snippets.pay, RETURN, END, ...snippets.pay, ...zeroOf(result));
  return Buffer.from(out);
}

function withMarks(code: Buffer, barrier: WriteBarrier): Buffer {
  const out: number[] = [];
  for (const reader = new Reader(code); reader.at < code.length; ) {
    const start = reader.at;
    const op = code[reader.at++] as number;
    skipImmediates(reader, op);
    const instruction = code.subarray(start, reader.at);
    out.push(...(isWrite(op) ? barrier.around(instruction) : instruction));
  }
  return Buffer.from(out);
}

function skipImmediates(reader: Reader, op: number): void {
  if (op === F32_CONST) reader.at += 4;
  else if (op === F64_CONST) reader.at += 8;
  const numbers = op === BR_TABLE ? reader.number() + 1 : (IMMEDIATES[op] as number);
  for (let i = 0; i < numbers; i++) reader.number();
}

function zeroOf(type: number): number[] {
  const name = ['i32', 'i64', 'f32', 'f64'].find((one) => opcode(one) === type);
  return name === undefined ? [] : assemble(`${name}.const 0`);
}
