/** Reads the characters of UTF-8 in a text of bytes. Any other byte counts as a character of its own. */

const MAX_CHARACTER_BYTES = 4;

/** Returns the offset behind the character that begins at `start`. */
export function characterEnd(text: string, start: number): number {
  let end = start + 1;
  if (text.charCodeAt(start) < 0xc0) return end;
  const limit = Math.min(text.length, start + MAX_CHARACTER_BYTES);
  while (end < limit && (text.charCodeAt(end) & 0xc0) === 0x80) end++;
  return end;
}

/** Returns a number from 0 on that identifies the character between these offsets, and sorts like it. */
export function characterCode(text: string, start: number, end: number): number {
  let code = text.charCodeAt(start) << 21;
  for (let at = start + 1, shift = 14; at < end; at++, shift -= 7)
    code |= (text.charCodeAt(at) - 0x7f) << shift;
  return code;
}
