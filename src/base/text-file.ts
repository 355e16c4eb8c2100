/**
 * The contents of a text file as a byte string with LF line ends and without byte order marks, which
 * concatenated files have in the middle too. UTF-16 becomes UTF-8; all other bytes stay as they are.
 */
export function normalizeTextFile(bytes: string): string {
  const text = fromUtf16(bytes) ?? bytes;
  return text.replace(text.includes('\n') ? /\r\n/g : /\r/g, '\n').replace(/^\xef\xbb\xbf/gm, '');
}

function fromUtf16(bytes: string): string | null {
  const isBigEndian = bytes.startsWith('\xfe\xff');
  if (!(isBigEndian || bytes.startsWith('\xff\xfe')) || bytes.length % 2 !== 0) return null;
  const buffer = Buffer.from(bytes, 'latin1');
  return Buffer.from((isBigEndian ? buffer.swap16() : buffer).toString('utf16le')).latin1Slice();
}
