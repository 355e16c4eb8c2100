/**
 * Values of Redis modules. One is the id of its type, then items up to an end mark. Each item follows
 * an opcode, so a value can be skipped without knowing its type.
 */
import type { FeatureLevel } from '../../base/feature-level.ts';
import type { Costs } from '../types/costs.ts';
import type { Value } from '../value.ts';
import {
  type BuildContext,
  type Built,
  type RdbCodec,
  type Slices,
  stringSlices,
} from './codec.ts';
import { Allowance, demand, Malformed } from './malformed.ts';
import { RDB_MODULE, RDB_VERSION_7_0 } from './rdb-type.ts';
import type { RdbModule } from './rdb-value.ts';
import { Reader } from './reader.ts';
import type { Writer } from './writer.ts';

export const ITEM_END = 0;
export const ITEM_UNSIGNED = 2;
export const ITEM_FLOAT = 3;
export const ITEM_DOUBLE = 4;
export const ITEM_STRING = 5;

/** An id has nine of these, six bits each, then the encoding version. */
const NAME_CHARS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
const VERSION_BITS = 10n;

/** A type that Redis has in a module. */
export interface ModuleType<V> {
  /** Nine characters. */
  readonly name: string;
  /** The encoding version that {@link save} writes. */
  readonly version: number;
  save(value: V, into: ModuleWriter): Slices;
  /** Reads all items. Throws `Malformed`, also for an encoding version that it does not know. */
  load(from: ModuleReader, version: number, context: BuildContext): V;
  /** The first feature level that loads an encoding version. Absent or undefined: that of the type. */
  levelOfEncoding?(version: number): FeatureLevel | undefined;
  /** Charges for {@link load}. The items take `bytes` when they are unpacked. */
  spendLoad(costs: Costs, bytes: number): void;
}

export class ModuleWriter {
  readonly #writer: Writer;

  constructor(writer: Writer) {
    this.#writer = writer;
  }

  unsigned(value: number | bigint): void {
    this.#writer.length(ITEM_UNSIGNED);
    this.#writer.length(value);
  }

  double(value: number): void {
    this.#writer.length(ITEM_DOUBLE);
    this.#writer.double(value);
  }

  /** One string of `length` bytes, from latin1 texts or buffers. */
  *string(length: number, pieces: Iterable<string | Buffer>): Slices {
    this.#writer.length(ITEM_STRING);
    yield* stringSlices(this.#writer, length, pieces);
  }
}

/** Every method throws `Malformed` if the next item is of another kind. */
export class ModuleReader {
  readonly #reader: Reader;

  constructor(items: Buffer) {
    this.#reader = new Reader(items, 0, items.length, new Allowance());
  }

  /** It must be a safe integer. */
  unsigned(): number {
    return this.#item(ITEM_UNSIGNED).length();
  }

  /** Redis saves a signed integer of 64 bits as an unsigned one. */
  signed(): bigint {
    return BigInt.asIntN(64, BigInt(this.#item(ITEM_UNSIGNED).unsigned()));
  }

  /** Of any size. Redis saves a signed one as unsigned. */
  skipIntegers(count: number): void {
    for (let left = count; left > 0; left--) this.#item(ITEM_UNSIGNED).unsigned();
  }

  double(): number {
    return this.#item(ITEM_DOUBLE).double();
  }

  /** A string, as flat latin1 text. */
  text(): string {
    return this.#item(ITEM_STRING).text();
  }

  /** A string, as bytes that are valid until the value is loaded. */
  bytes(): Buffer {
    return this.#item(ITEM_STRING).lastingBytes();
  }

  end(): void {
    this.#item(ITEM_END);
  }

  #item(opcode: number): Reader {
    demand(this.#reader.length() === opcode, 'an unexpected item in the value of a module');
    return this.#reader;
  }
}

/** The RDB codec of such a type. */
export function moduleCodec<V extends Value>(type: ModuleType<V>): RdbCodec<V, RdbModule> {
  let id: bigint | undefined;
  function* record(value: V, writer: Writer): Slices {
    id ??= moduleId(type.name, type.version);
    writer.length(id);
    yield* type.save(value, new ModuleWriter(writer));
    writer.length(ITEM_END);
  }
  return {
    module: type.name,
    decoders: {},
    levelOf: ({ version }) => type.levelOfEncoding?.(version),
    spendBuilding: (costs, { bytes }) => type.spendLoad(costs, bytes),
    build: (decoded, context) => build(type, decoded, context),
    dump(value, writer) {
      writer.byte(RDB_MODULE);
      for (const _ of record(value, writer));
      return RDB_VERSION_7_0;
    },
    recordType: () => RDB_MODULE,
    record,
  };
}

function build(type: ModuleType<Value>, decoded: RdbModule, context: BuildContext): Built {
  try {
    const from = new ModuleReader(decoded.items);
    const value = type.load(from, decoded.version, context);
    from.end();
    return { kind: 'value', value };
  } catch (error) {
    if (error instanceof Malformed) return { kind: 'malformed', problem: error.message };
    throw error;
  }
}

export function moduleId(name: string, version: number): bigint {
  let id = 0n;
  for (const char of name) id = (id << 6n) | BigInt(NAME_CHARS.indexOf(char));
  return (id << VERSION_BITS) | BigInt(version);
}

export function moduleName(id: bigint): string {
  let name = '';
  for (let shift = 58n; shift >= VERSION_BITS; shift -= 6n) {
    name += NAME_CHARS.charAt(Number((id >> shift) & 63n));
  }
  return name;
}

/** Finds the end of a module's value, and unpacks nothing. The result refers to the reader's bytes. */
export function decodeModule(reader: Reader): RdbModule {
  const id = BigInt(reader.unsigned());
  const rest = reader.rest();
  let bytes = 0;
  for (let opcode = reader.length(); opcode !== ITEM_END; opcode = reader.length()) {
    demand(opcode <= ITEM_STRING, 'an unknown item among the data of a module');
    if (opcode <= ITEM_UNSIGNED) reader.unsigned();
    else if (opcode === ITEM_STRING) bytes += reader.skipString();
    else reader.raw(opcode === ITEM_FLOAT ? 4 : 8);
    bytes += 8;
  }
  const items = rest.subarray(0, rest.length - reader.remaining);
  const version = Number(id % (1n << VERSION_BITS));
  return { type: 'module', name: moduleName(id), version, items, bytes };
}
