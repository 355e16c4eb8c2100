const HEADER_BYTES = 16;
const WORD_BYTES = 8;

/** Heap bytes of a flat latin1 string. V8 shares all strings of up to one character. */
export function stringMemory({ length }: string): number {
  return length <= 1 ? 0 : HEADER_BYTES + ((length + WORD_BYTES - 1) & -WORD_BYTES);
}

export function stringsMemory(strings: readonly string[]): number {
  let bytes = 0;
  for (const string of strings) bytes += stringMemory(string);
  return bytes;
}
