import { h, type VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { NodeView } from '../src/status/api-types.ts';
import { post } from './api.ts';

export interface Action {
  readonly title: string;
  readonly effect: string;
  readonly button: string;
  /** Resolves with what to tell the user. */
  run(): Promise<string>;
}

export function transferTo({ id, address }: NodeView): Action {
  return {
    title: `Make ${address} the leader?`,
    effect: 'Writes wait for a moment while it takes over. No write is lost.',
    button: 'Transfer leadership',
    run: () => post('transfer-leader', { to: id }).then(() => `${address} is the leader now.`),
  };
}

export function snapshotOf({ id, address }: NodeView): Action {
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
    run: () => post<Answer>('snapshot', { node: id }).then(({ state }) => outcomes[state]),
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
  const run = async (): Promise<void> => {
    setRunning(true);
    try {
      const outcome = await action.run();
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
      <h2 id="confirm-title">{action.title}</h2>
      <p>{action.effect}</p>
      <p class="error" role="alert">
        {error}
      </p>
      <div class="buttons">
        <button type="button" onClick={() => dialog.current?.close()}>
          Cancel
        </button>
        <button type="button" class="primary" disabled={isRunning} onClick={run}>
          {action.button}
        </button>
      </div>
    </dialog>
  );
}
