import { createRequire } from 'node:module';
import type * as HashWasm from 'hash-wasm';

// The package's main file holds every algorithm, and would slow down each start.
const library: Pick<typeof HashWasm, 'createXXHash3'> = createRequire(import.meta.url)(
  'hash-wasm/dist/xxhash3.umd.min.js',
);
const wideLibrary: Pick<typeof HashWasm, 'createXXHash128'> = createRequire(import.meta.url)(
  'hash-wasm/dist/xxhash128.umd.min.js',
);
const hasher: HashWasm.IHasher = await library.createXXHash3();
const wideHasher: HashWasm.IHasher = await wideLibrary.createXXHash128();

/** XXH3 with 64 bits, seed 0 and the default secret. */
export function xxh3(bytes: Uint8Array): bigint {
  return BigInt(`0x${hasher.init().update(bytes).digest('hex')}`);
}

/** The same with 128 bits, of the pieces together: the low half, then the high one. */
export function xxh3Wide(pieces: readonly Uint8Array[]): [low: bigint, high: bigint] {
  wideHasher.init();
  for (const piece of pieces) wideHasher.update(piece);
  const digest = Buffer.from(wideHasher.digest('binary'));
  return [digest.readBigUInt64BE(8), digest.readBigUInt64BE(0)];
}
