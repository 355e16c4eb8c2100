import { encodeCommand } from '../../../src/resp/command-encoder.ts';

/** Stands in a request for a number of as many digits. */
export const ID = '############';

export interface RequestKind {
  /** Its share of the requests, as a whole number. */
  readonly weight: number;
  /** The number that replaces {@link ID} is below this one. */
  readonly ids: number;
  readonly words: readonly string[];
}

interface Template {
  readonly bytes: Buffer;
  readonly ids: number;
  /** The offset of {@link ID}, or -1. */
  readonly idAt: number;
}

/** A hash of 30 bits, which V8 keeps unboxed. */
function hash(n: number): number {
  const a = Math.imul(n ^ (n >>> 16), 0x21f0aaad);
  const b = Math.imul(a ^ (a >>> 15), 0x735a2d97);
  return (b ^ (b >>> 15)) >>> 2;
}

/** An endless sequence of requests. Each depends only on its number, so all servers get the same ones. */
export class Mix {
  readonly #templates: readonly Template[];

  constructor(kinds: readonly RequestKind[]) {
    this.#templates = kinds.flatMap(({ weight, ids, words }) => {
      const bytes = encodeCommand(words);
      return new Array<Template>(weight).fill({ bytes, ids, idAt: bytes.indexOf(ID) });
    });
  }

  /** Copies request `n` to `target` at `offset`, and returns where it ends. */
  write(n: number, target: Buffer, offset: number): number {
    const { bytes, ids, idAt } = this.#templates[hash(2 * n) % this.#templates.length] as Template;
    target.set(bytes, offset);
    let id = hash(2 * n + 1) % ids;
    for (let i = ID.length - 1; idAt >= 0 && i >= 0; i--) {
      target[offset + idAt + i] = 0x30 + (id % 10);
      id = Math.floor(id / 10);
    }
    return offset + bytes.length;
  }
}
