import { Fragment, h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import { bytes } from './format.ts';
import { escapedText, plainText } from './values/escapes.ts';

/** Characters of a value that a row shows until it is expanded. */
const PREVIEW = 240;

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
