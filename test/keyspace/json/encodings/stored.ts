/** Writes documents as Redis's JSON module stores them, and random ones with their expected text. */
import type { Prng } from '../../../../src/base/prng.ts';
import { crc64 } from '../../../../src/keyspace/rdb/crc64.ts';
import { moduleId } from '../../../../src/keyspace/rdb/module.ts';
import { Writer } from '../../../../src/keyspace/rdb/writer.ts';

/** An item of a module: an integer, a string, or a double. */
export type Item = number | bigint | Buffer | { readonly double: number };

export function hex(digits: string): Buffer {
  return Buffer.from(digits.replaceAll(' ', ''), 'hex');
}

/** What follows the key in a file. */
export function moduleValue(version: number, items: readonly Item[]): Buffer {
  const writer = new Writer();
  writer.length(moduleId('ReJSON-RL', version));
  for (const item of items) {
    if (Buffer.isBuffer(item)) {
      writer.length(5);
      writer.length(item.length);
      writer.rawBytes(item);
    } else if (typeof item === 'object') {
      writer.length(4);
      writer.double(item.double);
    } else {
      writer.length(2);
      writer.length(typeof item === 'bigint' ? BigInt.asUintN(64, item) : item);
    }
  }
  writer.length(0);
  return Buffer.from(writer.written());
}

export function payload(version: number, items: readonly Item[]): Buffer {
  const bytes = Buffer.concat([
    hex('07'),
    moduleValue(version, items),
    hex('0e00'),
    Buffer.alloc(8),
  ]);
  const { low, high } = crc64(bytes, 0, bytes.length - 8);
  bytes.writeInt32LE(low, bytes.length - 8);
  bytes.writeInt32LE(high, bytes.length - 4);
  return bytes;
}

/** One value in three forms. The text is UTF-8, not latin1. */
export interface Sample {
  readonly text: string;
  readonly cbor: Buffer;
  readonly tree: readonly Item[];
}

/** The head of a CBOR item, with an argument of any width that holds it. */
function head(random: Prng, major: number, argument: number | bigint): Buffer {
  const value = BigInt(argument);
  if (value < 24 && random.chance(0.7)) return Buffer.of((major << 5) | Number(value));
  const forms = [0, 1, 2, 3].filter((form) => value < 1n << (8n << BigInt(form)));
  const form = forms[random.below(forms.length)];
  const digits = value.toString(16).padStart(2 << form, '0');
  return Buffer.concat([Buffer.of((major << 5) | (24 + form)), hex(digits)]);
}

function enclosed(random: Prng, major: number, parts: readonly Buffer[]): Buffer {
  return random.chance(0.2)
    ? Buffer.concat([Buffer.of((major << 5) | 31), ...parts, hex('ff')])
    : Buffer.concat([head(random, major, parts.length), ...parts]);
}

function string(random: Prng, suffix = ''): Sample {
  const chars = ['a', '1', '"', '\\', '/', '\n', '\0', '\x7f', 'é', '😀'];
  const drawn = Array.from({ length: random.below(5) }, () => chars[random.below(chars.length)]);
  const value = drawn.join('') + suffix;
  const bytes = Buffer.from(value);
  const cbor = Buffer.concat([head(random, 3, bytes.length), bytes]);
  return { text: JSON.stringify(value), cbor, tree: [2, bytes] };
}

function integer(random: Prng): Sample {
  const bits = (BigInt(random.below(2 ** 32)) << 32n) | BigInt(random.below(2 ** 32));
  const value = BigInt.asIntN(1 + random.below(64), bits);
  const cbor = value < 0 ? head(random, 1, -1n - value) : head(random, 0, value);
  return { text: String(value), cbor, tree: [8, value] };
}

function float(random: Prng): Sample {
  const double = (random.below(2000) - 1000) / [1, 8, 10][random.below(3)];
  const cbor = Buffer.alloc(9, 0xfb);
  cbor.writeDoubleBE(double, 1);
  const text = Number.isInteger(double) ? `${double}.0` : String(double);
  return { text, cbor, tree: [4, { double }] };
}

function typedArray(random: Prng): Sample {
  const values = Array.from({ length: random.below(5) }, () => random.below(65536) - 32768);
  const bytes = Buffer.alloc(2 * values.length);
  for (const [i, value] of values.entries()) bytes.writeInt16LE(value, 2 * i);
  return {
    text: `[${values}]`,
    cbor: Buffer.concat([head(random, 6, 77), head(random, 2, bytes.length), bytes]),
    tree: [64, values.length, ...values.flatMap((value) => [8, BigInt(value)])],
  };
}

const WORDS: readonly Sample[] = [
  { text: 'null', cbor: hex('f6'), tree: [1] },
  { text: 'true', cbor: hex('f5'), tree: [16, Buffer.from('1')] },
  { text: 'false', cbor: hex('f4'), tree: [16, Buffer.from('0')] },
];

export function sample(random: Prng, depth = 3): Sample {
  if (depth === 0 || random.chance(0.3)) {
    const word = (): Sample => WORDS[random.below(WORDS.length)];
    return [string, integer, float, typedArray, word][random.below(5)](random);
  }
  const isObject = random.chance(0.5);
  const parts = Array.from({ length: random.below(5) }, (_, i): Sample => {
    const value = sample(random, depth - 1);
    if (!isObject) return value;
    // Falling digits make names distinct, in an order that a JavaScript object would not keep.
    const name = string(random, String(9 - i));
    return {
      text: `${name.text}:${value.text}`,
      cbor: Buffer.concat([name.cbor, value.cbor]),
      tree: [128, name.tree[1], ...value.tree],
    };
  });
  const texts = parts.map(({ text }) => text).join();
  const items = parts.map(({ cbor }) => cbor);
  return {
    text: isObject ? `{${texts}}` : `[${texts}]`,
    cbor: enclosed(random, isObject ? 5 : 4, items),
    tree: [isObject ? 32 : 64, parts.length, ...parts.flatMap(({ tree }) => tree)],
  };
}
