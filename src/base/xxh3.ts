import { createRequire } from 'node:module';
import type * as HashWasm from 'hash-wasm';

// The package's main file holds every algorithm, and would slow down each start.
const library: Pick<typeof HashWasm, 'createXXHash3'> = createRequire(import.meta.url)(
  'hash-wasm/dist/xxhash3.umd.min.js',
);
const hasher: HashWasm.IHasher = await library.createXXHash3();

/** XXH3 with 64 bits, seed 0 and the default secret. */
export function xxh3(bytes: Uint8Array): bigint {
  return BigInt(`0x${hasher.init().update(bytes).digest('hex')}`);
}
