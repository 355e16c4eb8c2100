import type { Answer, Question } from '../../../server/status/questions.ts';
import type { HttpHost } from '../host.ts';
import { readable } from '../permissions.ts';
import { unescaped } from './escapes.ts';
import { type Excerpt, excerpt } from './excerpts.ts';
import type { UserConnection, Words } from './user-connection.ts';

/** The commands behind one request: it yields pipelines, and is resumed with their replies. */
export type Dialogue<T> = Generator<readonly Words[], T, readonly Excerpt[]>;

export const NIL: Excerpt = excerpt('nil');
const UNAVAILABLE = /^(TIMEOUT|TRYAGAIN|LOADING|CLUSTERDOWN|NOCLUSTER|BUSY)\b/;

/** Ends a dialogue with an error response. */
export class RequestError extends Error {
  readonly code: Exclude<Answer['status'], 200>;

  constructor(code: RequestError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

/** Throws if the reply is an error. */
export function checked(reply: Excerpt): Excerpt {
  if (reply.kind !== 'error') return reply;
  const code = reply.text.startsWith('NOPERM') ? 403 : UNAVAILABLE.test(reply.text) ? 503 : 409;
  throw new RequestError(code, readable(reply.text));
}

export function numberIn(reply: Excerpt | undefined): number | null {
  return reply?.kind === 'integer' ? Number(reply.text) : null;
}

/** The items of a flat array, two at a time. */
export function pairsIn({ items }: Excerpt): (readonly [Excerpt, Excerpt])[] {
  return items.flatMap((item, i) => (i % 2 === 0 ? [[item, items[i + 1] ?? NIL] as const] : []));
}

/** Returns a look-up by name in a flat array of names and values. It gives nil for a missing name. */
export function lookupIn(reply: Excerpt): (name: string) => Excerpt {
  const values = new Map(pairsIn(reply).map(([name, value]) => [name.text, value]));
  return (name) => values.get(name) ?? NIL;
}

/** A request's parameters, and the steps that its dialogue is made of. */
export class DataRequest {
  readonly server: HttpHost;
  readonly connection: UserConnection;
  readonly parameters: Question['parameters'];
  readonly #user: string;

  constructor(server: HttpHost, connection: UserConnection, call: Omit<Question, 'kind'>) {
    this.server = server;
    this.connection = connection;
    this.parameters = call.parameters;
    this.#user = call.user;
  }

  text(name: string): string {
    const text = this.parameters[name];
    if (text === undefined) throw new RequestError(400, `The parameter '${name}' is missing`);
    return text;
  }

  bytes(name: string): string {
    const bytes = unescaped(this.text(name));
    if (bytes !== null) return bytes;
    throw new RequestError(
      400,
      `The ${name} has an invalid escape. Use \\\\ for a backslash, \\n, \\r, \\t or \\xNN`,
    );
  }

  choice<T extends string>(name: string, choices: readonly T[]): T {
    const chosen = choices.find((choice) => choice === this.parameters[name]);
    if (chosen !== undefined) return chosen;
    throw new RequestError(400, `${name} must be one of ${choices.join(', ')}`);
  }

  #isRenamed([name = '']: Words): boolean {
    return this.server.config.renames.canonical(name) !== name;
  }

  /** Only spares ACL LOG the commands that nobody has asked for. The server checks those that are sent. */
  allows(words: Words): boolean {
    return !this.#isRenamed(words) && this.server.access.allows(this.#user, words);
  }

  requireEnabled(commands: readonly Words[]): void {
    const [name] = commands.find((words) => this.#isRenamed(words)) ?? [];
    if (name !== undefined)
      throw new RequestError(403, `The '${name}' command is renamed or disabled`);
  }

  /** A pipeline that must succeed. Command names are in lower case. */
  *all(commands: readonly Words[]): Dialogue<readonly Excerpt[]> {
    this.requireEnabled(commands);
    return (yield commands).map(checked);
  }

  *one(...words: Words): Dialogue<Excerpt> {
    return (yield* this.all([words]))[0] ?? NIL;
  }

  /** Nil stands for a command that is null or not allowed, or whose key has changed its type meanwhile. */
  *optional(commands: readonly (Words | null)[]): Dialogue<Excerpt[]> {
    const allowed = commands.map((words) => (words !== null && this.allows(words) ? words : null));
    const replies = yield allowed.filter((words) => words !== null);
    let next = 0;
    return allowed.map((words) => {
      const reply = words === null ? NIL : (replies[next++] ?? NIL);
      return reply.kind === 'error' && reply.text.startsWith('WRONGTYPE') ? NIL : checked(reply);
    });
  }
}
