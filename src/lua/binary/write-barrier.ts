/**
 * Lua's memory is divided into *cards*, and each write marks the card in which it begins. So the
 * memory can be put back after a script by copying only what that has changed. Marks cost no fuel.
 */
import { assemble, opcode } from './assembler.ts';
import { CARD_BITS, CARD_MARKS } from './layout.ts';
import { Reader } from './module.ts';

/** The types of the locals that {@link WriteBarrier} needs. */
export const BARRIER_LOCALS: readonly number[] = assemble('i32 i32 i32 i64 f32 f64');
/** For each store from `i32.store` on, which of these locals holds its value. */
const VALUE_LOCALS: readonly number[] = [2, 3, 4, 5, 2, 2, 3, 3, 3];
const FIRST_STORE: number = opcode('i32.store');
const [BULK]: number[] = assemble('memory.copy');
const TO_CARD = `i32.const ${CARD_BITS} i32.shr_u`;

export function isWrite(op: number): boolean {
  return op === BULK || (op >= FIRST_STORE && op < FIRST_STORE + VALUE_LOCALS.length);
}

/** Rewrites the writes of functions whose {@link BARRIER_LOCALS} begin at the same index. */
export class WriteBarrier {
  readonly #first: number;
  readonly #rewritten: Map<string, readonly number[]> = new Map();

  constructor(firstLocal: number) {
    this.#first = firstLocal;
  }

  /** A store or `memory.copy`, followed by its mark. One that traps marks nothing. */
  around(instruction: Buffer): readonly number[] {
    const key = instruction.latin1Slice();
    let code = this.#rewritten.get(key);
    if (code === undefined) {
      const [before, after] = instruction[0] === BULK ? this.#copy() : this.#store(instruction);
      code = [...assemble(before), ...instruction, ...assemble(after)];
      this.#rewritten.set(key, code);
    }
    return code;
  }

  #store(instruction: Buffer): readonly [string, string] {
    const reader = new Reader(instruction.subarray(1));
    const [, offset] = [reader.number(), reader.number()];
    const address = this.#first;
    const value = address + (VALUE_LOCALS[(instruction[0] as number) - FIRST_STORE] as number);
    return [
      `local.set ${value} local.tee ${address} local.get ${value}`,
      `local.get ${address} ${offset === 0 ? '' : `i32.const ${offset} i32.add`} ${TO_CARD}
      i32.const 1 i32.store8 ${CARD_MARKS}`,
    ];
  }

  #copy(): readonly [string, string] {
    const [to, from, bytes] = [this.#first, this.#first + 1, this.#first + 2];
    return [
      `local.set ${bytes} local.set ${from} local.tee ${to} local.get ${from} local.get ${bytes}`,
      `local.get ${to} ${TO_CARD} i32.const ${CARD_MARKS} i32.add i32.const 1
      local.get ${bytes} ${TO_CARD} i32.const 2 i32.add memory.fill`,
    ];
  }
}
