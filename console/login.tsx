import { h, type VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { SessionView } from '../src/status/api-types.ts';
import { logIn } from './api.ts';

export function Login({ entered }: { readonly entered: (session: SessionView) => void }): VNode {
  const user = useRef<HTMLInputElement>(null);
  const password = useRef<HTMLInputElement>(null);
  const [error, setError] = useState('');
  useEffect(() => user.current?.focus(), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    setError('');
    logIn(user.current?.value ?? '', password.current?.value ?? '').then(entered, (thrown: Error) =>
      setError(thrown.message),
    );
  };
  return (
    <main>
      <form class="card login" onSubmit={submit}>
        <h1 class="brand">balsa</h1>
        <p class="muted">Log in to {location.host} as an ACL user.</p>
        <label>
          User
          <input ref={user} placeholder="default" autocomplete="username" autocapitalize="none" />
        </label>
        <label>
          Password
          <input ref={password} type="password" autocomplete="current-password" />
        </label>
        <p class="error" role="alert">
          {error}
        </p>
        <button type="submit" class="primary">
          Log in
        </button>
      </form>
    </main>
  );
}
