import crypto, { createHash, createHmac, timingSafeEqual } from 'node:crypto';

/** Proves knowledge of `key`: HMAC-SHA-256 of `text`, as 64 hexadecimal digits. */
export function proofOf(key: string, text: string): string {
  return createHmac('sha256', key).update(text).digest('hex');
}

/** Takes the same time for wrong and right proofs. */
export function isSameProof(given: string, right: string): boolean {
  const bytes = Buffer.from(given, 'latin1');
  const expected = Buffer.from(right, 'latin1');
  return bytes.length === expected.length && timingSafeEqual(bytes, expected);
}

/** SHA-256, as 64 hexadecimal digits: the form in which ACL keeps passwords. */
export function hashOfPassword(password: string): string {
  // Node.js has this since 20.12. It saves a stream and a native object on every login.
  if (crypto.hash !== undefined) return crypto.hash('sha256', Buffer.from(password, 'latin1'));
  return createHash('sha256').update(password, 'latin1').digest('hex');
}
