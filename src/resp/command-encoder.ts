import { putText } from '../base/bytes.ts';
import { Args } from './args.ts';
import { CR, digitsOf, LF, putBytes, putHeader } from './put.ts';

const STAR = 42;
const DOLLAR = 36;

/** Number of bytes that {@link writeCommand} writes. */
export function commandBytes(args: Args, from: number): number {
  return 1 + digitsOf(args.count - from) + 2 + argumentBytes(args, from);
}

function argumentBytes(args: Args, from: number): number {
  let bytes = 0;
  for (let i = from; i < args.count; i++) bytes += bulkBytes(args.size(i));
  return bytes;
}

function bulkBytes(size: number): number {
  return 1 + digitsOf(size) + 2 + size + 2;
}

/** Writes the arguments from `from` on as `*n CRLF $len CRLF …` at `at`. Returns the end. */
export function writeCommand(args: Args, from: number, target: Buffer, at: number): number {
  return writeArguments(args, from, target, putHeader(target, at, STAR, args.count - from));
}

function writeArguments(args: Args, from: number, target: Buffer, at: number): number {
  let end = at;
  for (let i = from; i < args.count; i++) {
    end = putHeader(target, end, DOLLAR, args.size(i));
    putBytes(target, end, args.buffer, args.start(i), args.end(i));
    end += args.size(i);
    target[end] = CR;
    target[end + 1] = LF;
    end += 2;
  }
  return end;
}

/** The arguments as an encoded command, in its own memory. */
export function encodeArgs(args: Args): Buffer {
  if (args.rawStart >= 0) return copyOf(args.buffer, args.rawStart, args.rawEnd);
  const encoded = Buffer.allocUnsafe(commandBytes(args, 0));
  writeCommand(args, 0, encoded, 0);
  return encoded;
}

function copyOf(from: Buffer, start: number, end: number): Buffer {
  const copy = Buffer.allocUnsafe(end - start);
  putBytes(copy, 0, from, start, end);
  return copy;
}

/**
 * A command as clients send it. Strings are latin1; pass any other text as bytes. An `Args` stands for
 * all its arguments.
 */
export function encodeCommand(words: readonly (string | Uint8Array | Args)[]): Buffer {
  let count = 0;
  let bytes = 0;
  for (const word of words) {
    count += word instanceof Args ? word.count : 1;
    bytes += word instanceof Args ? argumentBytes(word, 0) : bulkBytes(word.length);
  }
  const encoded = Buffer.allocUnsafe(1 + digitsOf(count) + 2 + bytes);
  let at = putHeader(encoded, 0, STAR, count);
  for (const word of words) {
    if (word instanceof Args) {
      at = writeArguments(word, 0, encoded, at);
      continue;
    }
    at = putHeader(encoded, at, DOLLAR, word.length);
    if (typeof word === 'string') putText(encoded, at, word);
    else encoded.set(word, at);
    at += word.length;
    encoded[at] = CR;
    encoded[at + 1] = LF;
    at += 2;
  }
  return encoded;
}
