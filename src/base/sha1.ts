import { createHash } from 'node:crypto';

/** SHA-1 of some bytes, or of those of a latin1 string, as 40 hexadecimal digits. */
export function sha1(data: string | Uint8Array): string {
  const hash = createHash('sha1');
  return (typeof data === 'string' ? hash.update(data, 'latin1') : hash.update(data)).digest('hex');
}
