import { assert, fail } from '../../base/assert.ts';
import { assemble, unsigned } from './assembler.ts';

const HEADER_BYTES = 8;
const TYPES = 1;
const IMPORTS = 2;
const FUNCTIONS = 3;
const MEMORIES = 5;
const EXPORTS = 7;
const CODE = 10;
const FUNCTION_TYPE = 0x60;
const MEMORY_EXPORT = 2;

/** Value types of parameters and results. */
export interface Signature {
  readonly params: readonly number[];
  readonly results: readonly number[];
}

/** A function that the module defines. */
export interface WasmFunction {
  readonly signature: Signature;
  /** The type of each local that is not a parameter. */
  readonly locals: number[];
  /** Without the final `end`. */
  code: Buffer;
}

/** A cursor in WebAssembly's binary format. */
export class Reader {
  readonly #bytes: Buffer;
  at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** An unsigned LEB128 number. Also skips a signed one. */
  number(): number {
    let value = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.#bytes[this.at++] as number;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
  }

  /** Bytes that are preceded by their count. */
  bytes(): Buffer {
    const length = this.number();
    this.at += length;
    return this.#bytes.subarray(this.at - length, this.at);
  }

  list<T>(read: (reader: Reader, index: number) => T): T[] {
    return Array.from({ length: this.number() }, (_, i) => read(this, i));
  }
}

/** An editable WebAssembly module whose imports are all functions. */
export class WasmModule {
  /** By function index. */
  readonly functions: Map<number, WasmFunction> = new Map();
  readonly exports: Map<string, { readonly kind: number; readonly index: number }>;
  readonly #header: Buffer;
  readonly #sections: Map<number, Buffer> = new Map();
  readonly #types: Signature[];
  readonly #imports: number;

  constructor(program: Uint8Array) {
    const bytes = Buffer.from(program);
    this.#header = bytes.subarray(0, HEADER_BYTES);
    const file = new Reader(bytes);
    file.at = HEADER_BYTES;
    while (file.at < bytes.length) this.#sections.set(file.number(), file.bytes());
    this.#imports = this.#section(IMPORTS).number();
    this.#types = this.#section(TYPES).list((reader) => {
      reader.at++;
      return { params: [...reader.bytes()], results: [...reader.bytes()] };
    });
    this.exports = new Map(
      this.#section(EXPORTS).list((reader) => [
        reader.bytes().toString(),
        { kind: reader.number(), index: reader.number() },
      ]),
    );
    const types = this.#section(FUNCTIONS).list((reader) => this.#types[reader.number()]);
    this.#section(CODE).list((reader, i) =>
      this.#add(readFunction(reader.bytes(), types[i] as Signature)),
    );
  }

  /** A module without functions, which exports one page as `memory`. */
  static empty(maxPages = 1): WasmModule {
    const sections: [id: number, items: Buffer[]][] = [
      [TYPES, []],
      [IMPORTS, []],
      [FUNCTIONS, []],
      [MEMORIES, [join([1, 1], unsigned(maxPages))]],
      [EXPORTS, [join(sized(Buffer.from('memory')), [MEMORY_EXPORT, 0])]],
      [CODE, []],
    ];
    const parts = sections.map(([id, items]) => join([id], sized(list(items))));
    return new WasmModule(join(Buffer.from('\0asm'), [1, 0, 0, 0], ...parts));
  }

  /** V8 reserves addresses for the largest size that a memory declares. */
  limitMemory(maxPages: number): void {
    const memories = this.#section(MEMORIES).list((reader) => {
      reader.at++;
      return join([1], unsigned(reader.number()), unsigned(maxPages));
    });
    this.#sections.set(MEMORIES, list(memories));
  }

  #section(id: number): Reader {
    return new Reader(this.#sections.get(id) ?? fail(`the module has section ${id}`));
  }

  #add(added: WasmFunction): number {
    const index = this.#imports + this.functions.size;
    this.functions.set(index, added);
    return index;
  }

  function(index: number): WasmFunction {
    return this.functions.get(index) ?? fail(`the module defines function ${index}`);
  }

  /** Adds a function and returns its index. `type` reads like `i32 i32 -> f64`. */
  define(type: string | Signature, code: string, locals = ''): number {
    const signature = typeof type === 'string' ? signatureOf(type) : type;
    return this.#add({ signature, locals: assemble(locals), code: Buffer.from(assemble(code)) });
  }

  /** Gives a function a new body, which may call the old one by the index that it is told. */
  wrap(index: number, code: (original: number) => string, locals = ''): void {
    const original = this.function(index);
    const body = Buffer.from(assemble(code(this.#add(original))));
    this.functions.set(index, { ...original, locals: assemble(locals), code: body });
  }

  prepend(index: number, code: string): void {
    const edited = this.function(index);
    edited.code = Buffer.concat([Buffer.from(assemble(code)), edited.code]);
  }

  /** Replaces instructions that occur exactly `times` times in a function. */
  replace(index: number, before: string, after: string, times = 1): void {
    const edited = this.function(index);
    const parts = edited.code.latin1Slice().split(String.fromCharCode(...assemble(before)));
    assert(parts.length === times + 1, `function ${index} has ${times} of: ${before}`);
    edited.code = Buffer.from(parts.join(String.fromCharCode(...assemble(after))), 'latin1');
  }

  #typeIndex(signature: Signature): number {
    const known = this.#types.indexOf(signature);
    return known >= 0 ? known : this.#types.push(signature) - 1;
  }

  encode(): Uint8Array {
    const functions = [...this.functions.values()];
    const types = functions.map(({ signature }) => join(unsigned(this.#typeIndex(signature))));
    const signatures = this.#types.map(({ params, results }) =>
      join([FUNCTION_TYPE], sized(params), sized(results)),
    );
    const exports = [...this.exports].map(([name, { kind, index }]) =>
      join(sized(Buffer.from(name)), [kind], unsigned(index)),
    );
    const sections = new Map(this.#sections)
      .set(TYPES, list(signatures))
      .set(FUNCTIONS, list(types))
      .set(EXPORTS, list(exports))
      .set(CODE, list(functions.map(encodeFunction)));
    return join(this.#header, ...[...sections].map(([id, bytes]) => join([id], sized(bytes))));
  }
}

function signatureOf(type: string): Signature {
  const [params = '', results = ''] = type.split('->');
  return { params: assemble(params), results: assemble(results) };
}

function readFunction(bytes: Buffer, signature: Signature): WasmFunction {
  const reader = new Reader(bytes);
  const locals = reader.list(() => new Array<number>(reader.number()).fill(reader.number())).flat();
  return { signature, locals, code: bytes.subarray(reader.at, -1) };
}

function encodeFunction({ locals, code }: WasmFunction): Buffer {
  const groups = locals.flatMap((type) => [1, type]);
  return sized(join(unsigned(locals.length), groups, code, assemble('end')));
}

type Bytes = Uint8Array | readonly number[];

function join(...parts: Bytes[]): Buffer {
  return Buffer.concat(parts.map((part) => Buffer.from(part)));
}

function sized(bytes: Bytes): Buffer {
  return join(unsigned(bytes.length), bytes);
}

function list(items: readonly Buffer[]): Buffer {
  return join(unsigned(items.length), Buffer.concat(items));
}
