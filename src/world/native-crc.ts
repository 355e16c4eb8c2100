import { createRequire } from 'node:module';
import { accelerateCrc32c, type Crc32c } from '../../raftlog/index.ts';

/**
 * Checksums large entries and records with the processor's CRC instruction. Returns false where the
 * optional package is missing or has no binary: the results are the same, only slower.
 */
export function useNativeCrc(): boolean {
  try {
    const { crc32c } = createRequire(import.meta.url)('@node-rs/crc32') as { crc32c: Crc32c };
    return accelerateCrc32c(crc32c);
  } catch {
    return false;
  }
}
