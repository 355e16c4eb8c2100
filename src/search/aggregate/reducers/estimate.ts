import { murmur64 } from '../../../base/murmur.ts';
import { logarithm } from '../../text/logarithm.ts';
import type { Row, Run } from '../row.ts';
import { type Cell, identityText, type Value } from '../values.ts';
import { type Accumulator, malformed, savedString } from './accumulator.ts';

/** With 256 registers, a typical estimate is off by 6.5 %. */
const INDEX_BITS = 8;
const REGISTERS: number = 1 << INDEX_BITS;
const RANK_BITS: number = 32 - INDEX_BITS;
const BIAS: number = 0.7213 / (1 + 1.079 / REGISTERS);
const ADD_STEPS = 300;
const RESULT_STEPS: number = 10 * REGISTERS;

/** COUNT_DISTINCTISH: a HyperLogLog (Flajolet and others, 2007). */
export class Estimate implements Accumulator {
  readonly #ranks: Buffer = Buffer.alloc(REGISTERS);

  add(value: Cell, _: Row, { meter }: Run): void {
    if (value === undefined || value === null) return;
    meter.spendSteps(ADD_STEPS);
    const bytes = Buffer.from(meter.identify(value, identityText), 'latin1');
    const hash = new Int32Array(2);
    murmur64(bytes, 0, bytes.length, hash);
    const bits = hash[0] as number;
    const zeros = bits === 0 ? RANK_BITS : 31 - Math.clz32(bits & -bits);
    this.#raise(bits >>> RANK_BITS, Math.min(zeros, RANK_BITS) + 1);
  }

  save(): Value[] {
    return [this.#ranks.latin1Slice()];
  }

  absorb([saved]: readonly Value[]): void {
    const ranks = savedString(saved);
    if (ranks.length !== REGISTERS) malformed();
    for (let at = 0; at < REGISTERS; at++) this.#raise(at, ranks.charCodeAt(at));
  }

  result({ meter }: Run): number {
    meter.spendSteps(RESULT_STEPS);
    let harmonic = 0;
    let empty = 0;
    for (const rank of this.#ranks) {
      harmonic += 1 / (1 << rank);
      if (rank === 0) empty++;
    }
    const raw = (BIAS * REGISTERS * REGISTERS) / harmonic;
    const isSparse = raw <= 2.5 * REGISTERS && empty > 0;
    return Math.floor(isSparse ? REGISTERS * logarithm(REGISTERS / empty) : raw);
  }

  #raise(register: number, rank: number): void {
    this.#ranks[register] = Math.max(this.#ranks[register] as number, rank);
  }
}
