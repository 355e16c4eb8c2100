import { h, render, type VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { SessionView } from '../src/status/api-types.ts';
import { type ApiError, get, sessionEvents } from './api.ts';
import { Login } from './login.tsx';
import { Shell } from './shell.tsx';

const RETRY_PAUSE = 1000;

function App(): VNode {
  const [session, setSession] = useState<SessionView | 'none' | null>(null);
  const [problem, setProblem] = useState('');
  useEffect(() => {
    sessionEvents.addEventListener('logout', () => setSession('none'));
    const ask = (): void => {
      get<SessionView>('session').then(setSession, ({ status, message }: ApiError) => {
        setProblem(message);
        if (status !== 401) setTimeout(ask, RETRY_PAUSE);
      });
    };
    ask();
  }, []);
  if (session === 'none') return <Login entered={setSession} />;
  if (session !== null) return <Shell session={session} switchUser={() => setSession('none')} />;
  return (
    <main>
      <p class="error">{problem}</p>
    </main>
  );
}

render(<App />, document.getElementById('app') as HTMLElement);
