import { h, type VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { NodeView } from '../src/status/api-types.ts';
import { post } from './api.ts';

type Fields = Readonly<Record<string, string>>;

export interface Action {
  readonly title: string;
  readonly effect: string;
  readonly button: string;
  readonly fields?: VNode;
  readonly isDestructive?: boolean;
  /** Resolves with what to tell the user. */
  run(fields: Fields): Promise<string>;
}

export function transferTo(group: string, { id, address }: NodeView): Action {
  return {
    title: `Make ${address} the leader?`,
    effect: 'Writes wait for a moment while it takes over. No write is lost.',
    button: 'Transfer leadership',
    run: () =>
      post('transfer-leader', { group, to: id }).then(() => `${address} is the leader now.`),
  };
}

export function snapshotOf(group: string, { id, address }: NodeView): Action {
  const outcomes = {
    started: `${address} has started a snapshot. The timeline shows when it is done.`,
    running: `${address} is already taking a snapshot.`,
    current: `The snapshot of ${address} is up to date.`,
  };
  type Answer = { readonly state: keyof typeof outcomes };
  return {
    title: `Take a snapshot on ${address}?`,
    effect: 'The node keeps serving. A snapshot shortens its next start; it is not a backup.',
    button: 'Take snapshot',
    run: () => post<Answer>('snapshot', { group, node: id }).then(({ state }) => outcomes[state]),
  };
}

interface ConfirmProps {
  readonly action: Action;
  /** `outcome` is null if nothing was done. */
  readonly closed: (outcome: string | null) => void;
}

/** Asks first, and stays open if the action fails. */
export function Confirm({ action, closed }: ConfirmProps): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const [isRunning, setRunning] = useState(false);
  const [error, setError] = useState('');
  useEffect(() => dialog.current?.showModal(), []);
  const run = async (event: Event): Promise<void> => {
    setRunning(true);
    try {
      const outcome = await action.run(fieldsOf(event));
      dialog.current?.close(outcome);
    } catch (thrown) {
      setError((thrown as Error).message);
      setRunning(false);
    }
  };
  return (
    <dialog
      ref={dialog}
      aria-labelledby="confirm-title"
      onClose={() => closed(dialog.current?.returnValue || null)}
    >
      <form onSubmit={run}>
        <h2 id="confirm-title">{action.title}</h2>
        <p>{action.effect}</p>
        {action.fields}
        <p class="error" role="alert">
          {error}
        </p>
        <div class="buttons">
          <button type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button
            type="submit"
            class={action.isDestructive ? 'primary destructive' : 'primary'}
            disabled={isRunning}
          >
            {action.button}
          </button>
        </div>
      </form>
    </dialog>
  );
}

/** The fields of a submitted form, which the browser then does not send itself. */
export function fieldsOf(event: Event): Fields {
  event.preventDefault();
  const fields: Record<string, string> = {};
  new FormData(event.currentTarget as HTMLFormElement).forEach((value, name) => {
    fields[name] = String(value);
  });
  return fields;
}

interface FieldProps {
  readonly label: string;
  readonly name: string;
  readonly initial?: string;
  readonly hint?: string;
  readonly isRequired?: boolean;
}

export function Field({ label, name, initial, hint, isRequired }: FieldProps): VNode {
  return (
    <label>
      {label}
      <input
        name={name}
        defaultValue={initial}
        placeholder={hint}
        required={isRequired}
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
      />
    </label>
  );
}
