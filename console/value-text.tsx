import { Fragment, h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import { bytes } from './format.ts';

const PLAIN: Readonly<Record<string, string>> = { '\\': '\\', n: '\n', t: '\t' };
/** Characters of a value that a row shows until it is expanded. */
const PREVIEW = 240;

/** The API's text without its escapes; null if it needs them. A text area would change a carriage return. */
export function plainText(escaped: string): string | null {
  let isPlain = true;
  const text = escaped.replace(/\\(.?)/gs, (_, letter: string) => {
    isPlain &&= letter in PLAIN;
    return PLAIN[letter] ?? '';
  });
  return isPlain ? text : null;
}

const escapedText = (plain: string): string =>
  plain.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('\t', '\\t');

/** A string, perhaps cut short; an empty object or array; or punctuation. */
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"?|\{\}|\[\]|[{}[\],:]/g;
/** A longer text might not fit into the request that saves it. */
const MAX_INDENTED = 128 * 1024;

/** Compact JSON on several lines, if it is plain text. `JSON.parse` would round 64-bit integers. */
export function indented(escaped: string): string {
  let depth = 0;
  const newLine = (change: number): string => {
    depth += change;
    return `\n${'  '.repeat(depth)}`;
  };
  const text = plainText(escaped)?.replace(JSON_TOKEN, (token) => {
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    if (token === ',') return token + newLine(0);
    return token === ':' ? ': ' : token;
  });
  return text === undefined || text.length > MAX_INDENTED ? escaped : escapedText(text);
}

export function preview(text: string): string {
  return text.length > PREVIEW ? `${text.slice(0, PREVIEW)}…` : text || '""';
}

export function ValueText({
  text,
  omitted,
}: {
  readonly text: string;
  readonly omitted: number;
}): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <Fragment>
      <code class={text === '' ? 'muted' : 'value'}>{isOpen ? text : preview(text)}</code>
      {text.length > PREVIEW && (
        <button type="button" class="link" onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Less' : 'More'}
        </button>
      )}
      {omitted > 0 && <small>Truncated: {bytes(omitted)} not loaded</small>}
    </Fragment>
  );
}

/** The form's field `value`. It is sent with escapes, and typed with them only if that is needed or chosen. */
export function ValueField({
  label,
  initial = '',
}: {
  readonly label: string;
  readonly initial?: string;
}): VNode {
  const [value, setValue] = useState(initial);
  const plain = plainText(value);
  const [hasEscapes, setEscapes] = useState(plain === null);
  return (
    <Fragment>
      <label>
        {label}
        <textarea
          rows={7}
          spellcheck={false}
          autocapitalize="off"
          value={hasEscapes ? value : (plain ?? '')}
          onInput={({ currentTarget: { value } }) =>
            setValue(hasEscapes ? value : escapedText(value))
          }
        />
      </label>
      <input type="hidden" name="value" value={value} />
      <label class="check">
        <input
          type="checkbox"
          checked={hasEscapes}
          disabled={plain === null}
          onChange={() => setEscapes(!hasEscapes)}
        />
        Escapes: <code>\xNN \n \r \t \\</code>
      </label>
    </Fragment>
  );
}
