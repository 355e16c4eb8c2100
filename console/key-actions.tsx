import { Fragment, h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ElementView, KeyType } from '../src/status/api-data-types.ts';
import { type Action, Field } from './actions.tsx';
import { post } from './api.ts';
import { preview, ValueField } from './value-text.tsx';
import { indented } from './values/json.ts';

/** What a type's elements, and their two parts, are called. */
export const TYPES: Readonly<Record<KeyType, { element: string; name: string; value: string }>> = {
  string: { element: 'byte', name: '', value: 'Value' },
  hash: { element: 'field', name: 'Field', value: 'Value' },
  list: { element: 'element', name: 'Index', value: 'Value' },
  set: { element: 'member', name: 'Member', value: '' },
  zset: { element: 'member', name: 'Member', value: 'Score' },
  stream: { element: 'entry', name: 'ID', value: 'Fields' },
  'ReJSON-RL': { element: '', name: '', value: 'Document' },
  'MBbloom--': { element: 'item', name: 'Property', value: 'Value' },
};

const SHORT_NAMES: Readonly<Record<string, string>> = { 'ReJSON-RL': 'json', 'MBbloom--': 'bloom' };

export function TypeBadge({ type }: { readonly type: KeyType }): VNode {
  const name = SHORT_NAMES[type] ?? type;
  return <span class={`type ${name}`}>{name}</span>;
}

export function typeOptions(): VNode[] {
  return Object.keys(TYPES).map((type) => (
    <option key={type} value={type}>
      {SHORT_NAMES[type] ?? type}
    </option>
  ));
}

/** Whether a value is shown as one text, and not as a table. */
export const isText = (type: KeyType): boolean => type === 'string' || type === 'ReJSON-RL';

export interface KeyRef {
  readonly db: string;
  readonly key: string;
  readonly type: KeyType;
}

const sends =
  (route: string, known: object, outcome: string): Action['run'] =>
  (fields) =>
    post(`keys/${route}`, { ...known, ...fields }).then(() => outcome);

function NewElement({ type }: { readonly type: KeyType }): VNode {
  if (type === 'ReJSON-RL') return <ValueField label="Document" />;
  if (type === 'MBbloom--') return <Field label="Item" name="name" />;
  if (type === 'stream')
    return <Field label="Fields" name="value" hint='field value other "two words"' />;
  return (
    <Fragment>
      {type !== 'string' && type !== 'list' && <Field label={TYPES[type].name} name="name" />}
      {type === 'zset' && <Field label="Score" name="value" initial="0" />}
      {type !== 'zset' && type !== 'set' && <ValueField label="Value" />}
    </Fragment>
  );
}

function NewKey(): VNode {
  const [type, setType] = useState<KeyType>('string');
  return (
    <Fragment>
      <Field label="Name" name="key" isRequired />
      <label>
        Type
        <select name="type" onChange={(event) => setType(event.currentTarget.value as KeyType)}>
          {typeOptions()}
        </select>
      </label>
      <NewElement type={type} />
      <Field label="TTL in seconds" name="ttl" hint="none" />
    </Fragment>
  );
}

export function createKey(db: string, created: (key: string) => void): Action {
  return {
    title: `New key in db${db}`,
    effect: 'In names, write \\\\ for a backslash and \\xNN for any byte.',
    button: 'Create',
    fields: <NewKey />,
    run: async (fields) => {
      await post('keys/create', { db, ...fields });
      created(fields['key'] ?? '');
      return '';
    },
  };
}

export function deleteKey({ db, key }: KeyRef): Action {
  return {
    title: `Delete ${preview(key)}?`,
    effect: 'This cannot be undone.',
    button: 'Delete',
    isDestructive: true,
    run: sends('delete', { db, key }, 'Deleted.'),
  };
}

export function expireKey({ db, key }: KeyRef, ttl: number): Action {
  return {
    title: `TTL of ${preview(key)}`,
    effect: 'Leave it empty for a key that does not expire.',
    button: 'Save',
    fields: (
      <Field
        label="Seconds from now"
        name="ttl"
        initial={ttl < 0 ? '' : `${Math.ceil(ttl / 1000)}`}
      />
    ),
    run: sends('expire', { db, key }, 'Saved.'),
  };
}

export function addElement(ref: KeyRef): Action {
  return {
    title: `New ${TYPES[ref.type].element} in ${preview(ref.key)}`,
    effect: ref.type === 'list' ? 'It goes to the end of the list.' : '',
    button: 'Add',
    fields: <NewElement type={ref.type} />,
    run: sends('add', ref, 'Added.'),
  };
}

export function updateElement(ref: KeyRef, { name, value }: ElementView): Action {
  const { type, key } = ref;
  const old = type === 'set' ? name : value;
  return {
    title: isText(type) ? `Edit ${preview(key)}` : `Edit ${TYPES[type].element} ${preview(name)}`,
    effect: 'The TTL is kept. Nothing is saved if the value has changed meanwhile.',
    button: 'Save',
    fields:
      type === 'zset' ? (
        <Field label="Score" name="value" initial={old} />
      ) : (
        <ValueField
          label={TYPES[type].value || 'Member'}
          initial={type === 'ReJSON-RL' ? indented(old) : old}
        />
      ),
    run: sends('update', { ...ref, name, old }, 'Saved.'),
  };
}

export function removeElement(ref: KeyRef, { name, value }: ElementView): Action {
  return {
    title: `Remove ${TYPES[ref.type].element} ${preview(name)}?`,
    effect: 'This cannot be undone.',
    button: 'Remove',
    isDestructive: true,
    run: sends('remove', { ...ref, name, ...(ref.type === 'list' && { old: value }) }, 'Removed.'),
  };
}
