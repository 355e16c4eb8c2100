import { crc32c } from '../../raftlog/index.ts';

/** LevelDB's log consists of blocks; no record crosses the end of its block, long ones are split. */
export const BLOCK: number = 32 * 1024;
/** Checksum (u32), length (u16), type (u8). */
export const HEADER = 7;
export const WHOLE = 1;
const FIRST_PART = 2;
export const LAST_TYPE = 4;

/**
 * Finds batches that LevelDB would skip silently. A batch is written only when the one before it is
 * safe, so a power failure can damage only the last one: if a batch begins after something
 * unreadable, what was lost there had been acknowledged.
 */
export class LogCheck {
  /** The first place that cannot be read; null: there is none so far. */
  #damage: { readonly name: string; readonly offset: number } | null = null;

  get damage(): { readonly offset: number } | null {
    return this.#damage;
  }

  /** Add logs from the oldest on. Returns where a batch was lost, or null. */
  add(name: string, bytes: Buffer): { readonly name: string; readonly offset: number } | null {
    for (let block = 0; block < bytes.length; block += BLOCK) {
      if (this.#readBlock(name, bytes, block)) return this.#damage;
    }
    return null;
  }

  /** True if a batch begins after the damage. */
  #readBlock(name: string, bytes: Buffer, block: number): boolean {
    const end = Math.min(block + BLOCK, bytes.length);
    let at = block;
    while (end - at >= HEADER) {
      const length = recordLength(bytes, at, end);
      if (length !== null) {
        if (this.#damage !== null && beginsBatch(bytes, at)) return true;
        at += length;
      } else {
        this.#damage ??= { name, offset: at };
        // The length cannot be trusted either, so search for the next record byte by byte.
        at += 1;
      }
    }
    return false;
  }
}

/** Length of the record at `at`, header included; null if there is none. */
function recordLength(bytes: Buffer, at: number, end: number): number | null {
  const type = bytes[at + 6] as number;
  const length = bytes.readUInt16LE(at + 4);
  if (type < WHOLE || type > LAST_TYPE || at + HEADER + length > end) return null;
  const sum = crc32c(bytes, at + 6, at + HEADER + length, 0);
  return masked(sum) === bytes.readUInt32LE(at) ? HEADER + length : null;
}

function beginsBatch(bytes: Buffer, at: number): boolean {
  const type = bytes[at + 6];
  return type === WHOLE || type === FIRST_PART;
}

/** Checksums are stored rotated and offset, so that checksums over checksums are sound. */
export function masked(sum: number): number {
  return (((sum >>> 15) | (sum << 17)) + 0xa282ead8) >>> 0;
}
