import { createHash } from 'node:crypto';

/** SHA-1 of the bytes of a latin1 string, as 40 hexadecimal digits. */
export function sha1(text: string): string {
  return createHash('sha1').update(text, 'latin1').digest('hex');
}
