import { addressText } from '../../base/address.ts';
import type { LoginOutcome, NamedLogin } from '../../commands/local.ts';
import type { Session, Transport } from '../../server/session/session.ts';
import type { HttpRequest } from '../../world/http/http.ts';
import { hashOfPassword } from '../../world/proof.ts';
import { randomDigits } from '../../world/random-digits.ts';
import type { PortHost } from './host.ts';

const DEFAULT_USER = 'default';
/** For one more, the session that was unused for longest ends. */
const MAX_SESSIONS = 256;
export const SESSION_IDLE_MS: number = 30 * 60_000;
/** For so many ms a session relies on the LDAP server's last answer. */
const DIRECTORY_TRUST_MS = 60_000;

/** `user` is a byte string. */
export type Identity =
  | { readonly user: string }
  | { readonly status: 401 | 503; readonly error: string };

const NO_LOGIN: Identity = { status: 401, error: 'Authentication required' };
const WRONG: Identity = {
  status: 401,
  error: 'Wrong user name or password, or the user is disabled',
};
const EXPIRED: Identity = { status: 401, error: 'The session has ended. Log in again' };

/** It keeps the password, so that it ends when that is changed. */
interface ConsoleSession {
  readonly login: NamedLogin;
  usedAt: number;
  trustedUntil: number;
}

/** Finds out which ACL user sends a request: by password, session token or certificate. */
export class Logins {
  readonly #server: PortHost;
  /** By the hash of the token; the most recently used is last. */
  readonly #sessions: Map<string, ConsoleSession> = new Map();

  constructor(server: PortHost) {
    this.#server = server;
  }

  identify(request: HttpRequest, done: (identity: Identity) => void): void {
    const token = credentials(request, 'bearer');
    const login = basicLogin(request);
    if (token !== null) this.#resume(request, hashOfPassword(token), done);
    else if (login !== null) this.#logIn(request, login, done);
    else if (request.headers['authorization'] !== undefined) done(NO_LOGIN);
    else done(this.#withoutPassword(request));
  }

  #withoutPassword(request: HttpRequest): Identity {
    const { access, settings } = this.#server;
    if (request.certificateName && settings.tlsAuthClientsUser !== 'off') {
      const session = this.#standIn(request);
      access.identify(session, request.certificateName);
      // The nodes' certificate is for links, and names no user.
      if (session.authenticated && !session.isNode) return { user: session.user };
    }
    return access.isOpen ? { user: DEFAULT_USER } : NO_LOGIN;
  }

  #logIn(request: HttpRequest, login: NamedLogin, done: (identity: Identity) => void): void {
    const { access } = this.#server;
    const { name, password } = login;
    if (access.accepts(name, password)) {
      done({ user: name });
      return;
    }
    const session = this.#standIn(request);
    const decided = (outcome: LoginOutcome): void => {
      if (outcome === 'refused') access.refusedLogin(session, name);
      if (typeof outcome !== 'string') done({ status: 503, error: outcome.text });
      else done(outcome === 'accepted' ? { user: name } : WRONG);
    };
    if (!access.mayKnowLater(name)) decided('refused');
    else access.logInLater(session, { ...login, address: request.remote.host }, decided);
  }

  #resume(request: HttpRequest, key: string, done: (identity: Identity) => void): void {
    const now = this.#server.now();
    const session = this.#sessions.get(key);
    this.#sessions.delete(key);
    if (session === undefined || now - session.usedAt > SESSION_IDLE_MS) {
      done(EXPIRED);
      return;
    }
    session.usedAt = now;
    this.#sessions.set(key, session);
    if (now < session.trustedUntil) {
      done({ user: session.login.name });
      return;
    }
    this.#logIn(request, session.login, (identity) => {
      if ('user' in identity) session.trustedUntil = this.#trust(session.login);
      if (identity === WRONG) this.#sessions.delete(key);
      done(identity === WRONG ? EXPIRED : identity);
    });
  }

  /** Until when an accepted login need not be checked again. A local user is checked every time. */
  #trust({ name, password }: NamedLogin): number {
    const server = this.#server;
    return server.access.accepts(name, password) ? 0 : server.now() + DIRECTORY_TRUST_MS;
  }

  /** For a request that {@link identify} has accepted. Returns the token; null: it has no password. */
  open(request: HttpRequest): string | null {
    const login = basicLogin(request);
    if (login === null) return null;
    const [oldest] = this.#sessions.keys();
    if (oldest !== undefined && this.#sessions.size >= MAX_SESSIONS) this.#sessions.delete(oldest);
    const token = randomDigits(this.#server.world.random, 8);
    const session = { login, usedAt: this.#server.now(), trustedUntil: this.#trust(login) };
    this.#sessions.set(hashOfPassword(token), session);
    return token;
  }

  close(request: HttpRequest): void {
    this.#sessions.delete(hashOfPassword(credentials(request, 'bearer') ?? ''));
  }

  /** Logins and ACL LOG are about sessions. This one runs no command. */
  #standIn({ remote }: HttpRequest): Session {
    const nothing = (): void => {};
    const transport: Transport & { readonly clientAddress: string } = {
      kind: 'own',
      clientAddress: addressText(remote),
      hold: nothing,
      release: nothing,
      flush: nothing,
      close: nothing,
    };
    const session = this.#server.sessions.newSession(transport);
    session.authenticated = false;
    return session;
  }
}

function credentials({ headers }: HttpRequest, scheme: 'basic' | 'bearer'): string | null {
  const [given, value] = headers['authorization']?.split(/ +/) ?? [];
  return given?.toLowerCase() === scheme ? (value ?? '') : null;
}

function basicLogin(request: HttpRequest): NamedLogin | null {
  const text = Buffer.from(credentials(request, 'basic') ?? '', 'base64').toString('latin1');
  const colon = text.indexOf(':');
  if (colon < 0) return null;
  return { name: text.slice(0, colon) || DEFAULT_USER, password: text.slice(colon + 1) };
}
