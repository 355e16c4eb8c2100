import { Fragment, h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ElementView } from '../../src/status/api-data-types.ts';
import { count } from '../format.ts';
import { ValueText } from '../value-text.tsx';
import { formattedJson } from './json.ts';

/** A list shows this many fields at first, and ten times as many each time that more are asked for. */
const FIRST_FIELDS = 20;

/** Whether JSON is shown indented, or as it is stored. */
export interface Formatting {
  readonly formatsJson: boolean;
}

/** Whether the switch would change how one of these elements is shown. */
export function containsJson(elements: readonly ElementView[]): boolean {
  return elements.some(
    ({ name, value, fields = [] }) =>
      [name, value].some((text) => formattedJson(text) !== null) || containsJson(fields),
  );
}

interface SwitchProps extends Formatting {
  readonly change: (formatsJson: boolean) => void;
}

export function JsonSwitch({ formatsJson, change }: SwitchProps): VNode {
  return (
    <label class="check">
      <input type="checkbox" checked={formatsJson} onChange={() => change(!formatsJson)} />
      Format JSON
    </label>
  );
}

interface TextProps extends Formatting {
  readonly text: string;
  readonly omitted: number;
}

export function ElementText({ text, omitted, formatsJson }: TextProps): VNode {
  const json = formatsJson && omitted === 0 ? formattedJson(text) : null;
  return <ValueText text={json ?? text} omitted={omitted} />;
}

interface FieldsProps extends Formatting {
  readonly fields: readonly ElementView[];
}

/** Shows fields and their values in their order. A name may occur twice. */
export function FieldList({ fields, formatsJson }: FieldsProps): VNode {
  const [shown, setShown] = useState(FIRST_FIELDS);
  return (
    <Fragment>
      <dl class="fields">
        {fields.slice(0, shown).map(({ name, nameOmitted, value, valueOmitted }, i) => (
          <div key={i}>
            <dt>
              <ValueText text={name} omitted={nameOmitted} />
            </dt>
            <dd>
              <ElementText text={value} omitted={valueOmitted} formatsJson={formatsJson} />
            </dd>
          </div>
        ))}
      </dl>
      {fields.length > shown && (
        <button type="button" class="link row" onClick={() => setShown(10 * shown)}>
          More of {count(fields.length)} fields
        </button>
      )}
    </Fragment>
  );
}
