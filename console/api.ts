import { useEffect, useState } from 'preact/hooks';
import type { SessionView } from '../src/status/api-types.ts';

const TOKEN = 'balsa-token';
/** Milliseconds. An action or a login may wait for an election. */
const READ_TIMEOUT = 4000;
const ACTION_TIMEOUT = 15_000;
/** They use POST, and change no data. */
const READS =
  /^(session|indexes\/\w+|keys\/(scan|biggest|prefixes|read|groups|consumers|pending))$/;

/** `status` 0: the node has not answered. */
export class ApiError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** Emits `logout` when the node no longer accepts this page's login. */
export const sessionEvents: EventTarget = new EventTarget();

/** No cookie is used, so the browser sends no credentials on behalf of another page. */
async function send<T>(method: string, path: string, body?: object, login?: string): Promise<T> {
  const token = sessionStorage.getItem(TOKEN);
  const authorization = login ?? (token === null ? null : `Bearer ${token}`);
  let response: Response;
  let value: T & { readonly error?: string };
  try {
    response = await fetch(`api/v1/${path}`, {
      method,
      headers: {
        'x-requested-with': 'console',
        ...(authorization !== null && { authorization }),
        ...(method === 'POST' && { 'content-type': 'application/json' }),
      },
      body: body === undefined ? null : JSON.stringify(body),
      signal: AbortSignal.timeout(method === 'GET' ? READ_TIMEOUT : ACTION_TIMEOUT),
    });
    value = await response.json();
  } catch {
    const mayChange = method === 'POST' && !READS.test(path);
    throw new ApiError(
      0,
      `This node does not answer${mayChange ? '. The request may still take effect' : ''}`,
    );
  }
  if (response.ok) return value;
  if (response.status === 401 && login === undefined) forgetSession();
  throw new ApiError(response.status, value.error ?? response.statusText);
}

export function get<T>(path: string): Promise<T> {
  return send('GET', path);
}

export function post<T>(path: string, body: object): Promise<T> {
  return send('POST', path, body);
}

export async function logIn(user: string, password: string): Promise<SessionView> {
  const bytes = new TextEncoder().encode(`${user}:${password}`);
  const basic = `Basic ${btoa(String.fromCharCode(...bytes))}`;
  const session = await send<SessionView & { token: string }>('POST', 'session', {}, basic);
  sessionStorage.setItem(TOKEN, session.token);
  return session;
}

export function hasSession(): boolean {
  return sessionStorage.getItem(TOKEN) !== null;
}

export async function logOut(): Promise<void> {
  await send('DELETE', 'session').catch(() => {});
  forgetSession();
}

function forgetSession(): void {
  sessionStorage.removeItem(TOKEN);
  sessionEvents.dispatchEvent(new Event('logout'));
}

export interface Polled<T> {
  /** The last good one, also after an error. */
  readonly value: T | null;
  readonly error: ApiError | null;
}

/**
 * Loads again and again while the page is visible, and starts over when `key` changes. With a pause of
 * null it loads only once.
 */
export function usePolling<T>(
  key: string,
  load: (last: T | null) => Promise<T>,
  pause: (last: T | null) => number | null,
): Polled<T> {
  const [polled, setPolled] = useState<Polled<T>>({ value: null, error: null });
  useEffect(() => {
    let isOver = false;
    let value: T | null = null;
    let timer = 0;
    const poll = async (): Promise<void> => {
      if (!document.hidden || value === null) {
        let error: ApiError | null = null;
        try {
          value = await load(value);
        } catch (thrown) {
          error = thrown instanceof ApiError ? thrown : new ApiError(0, String(thrown));
        }
        if (!isOver) setPolled({ value, error });
      }
      const ms = pause(value);
      if (!isOver && ms !== null) timer = setTimeout(poll, ms);
    };
    void poll();
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [key]);
  return polled;
}
