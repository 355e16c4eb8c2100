const PLAIN: Readonly<Record<string, string>> = { '\\': '\\', n: '\n', t: '\t' };

/** The API's text without its escapes; null if it needs them. A text area would change a carriage return. */
export function plainText(escaped: string): string | null {
  let isPlain = true;
  const text = escaped.replace(/\\(.?)/gs, (_, letter: string) => {
    isPlain &&= letter in PLAIN;
    return PLAIN[letter] ?? '';
  });
  return isPlain ? text : null;
}

export const escapedText = (plain: string): string =>
  plain.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('\t', '\\t');
