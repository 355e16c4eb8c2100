import { addressText, parseAddress } from '../base/address.ts';
import { Connection, type ConnectionSetup, type Words } from '../client/connection.ts';
import { ConnectionError } from '../client/errors.ts';
import { IS_GATEWAY_TEXT } from '../commands/raft/gateway.ts';
import { type ErrorReply, isError, type Reply, SimpleString } from '../resp/reply.ts';
import type { Address, World } from '../world/world.ts';
import type { Login } from './login.ts';
import { type Options, required } from './options.ts';
import { AdminError, UsageError } from './tools.ts';

/** Milliseconds to connect and log in, and for a reply. */
const CONNECT_MS = 10_000;
export const ANSWER_MS = 60_000;
/** A node that does not know its users yet holds a login for ten seconds, and then says so. */
const LOGIN_MS = 12_000;

/** The server cannot be reached now, or has not answered in time. */
export class Unreachable extends AdminError {
  /** The cause, without the server's name. */
  readonly reason: string;

  constructor(message: string, reason: string = message) {
    super(message);
    this.reason = reason;
  }
}

/** A node is loading its data, or joining a group. */
export class Starting extends Unreachable {}

export class LoginRejected extends AdminError {}

export function lacksUsers(name: string): Starting {
  return new Starting(
    `${name} is loading or repairing its data, and checks no login yet: see its log`,
  );
}

function failureToOpen(name: string, error: ErrorReply): AdminError {
  if (error instanceof ConnectionError)
    return new Unreachable(`cannot connect to ${name}: ${error.text}`, error.text);
  if (error.text.startsWith('LOADING')) return lacksUsers(name);
  return new LoginRejected(`${name} rejected the login: ${error.text}`);
}

export function addressOption(options: Options, name: string): Address {
  const text = required(options, name, 'HOST:PORT');
  const address = parseAddress(text);
  if (address === null) throw new UsageError(`--${name} takes HOST:PORT, not '${text}'`);
  return address;
}

export function setupOf(login: Login, timeout: number = CONNECT_MS): ConnectionSetup {
  const { world, tls, user, password } = login;
  const words = user !== '' ? [user, password] : password !== '' ? [password] : [];
  return { world, tls, login: words, timeout, loginTimeout: Math.max(timeout, LOGIN_MS) };
}

/** The error for the user if the server called `name` has answered with `reply`. */
export function refusal({ hint }: Login, name: string, { text }: ErrorReply): AdminError {
  if (text.startsWith('NOAUTH')) return new AdminError(`${name} requires a password: ${hint}`);
  if (/^ERR unknown command .RAFT\./.test(text))
    return new AdminError(`${name} is not a balsa node, or one of an earlier release`);
  if (text.startsWith(IS_GATEWAY_TEXT))
    return new AdminError(`${name} is a gateway. Give the address of a node of its cluster`);
  return new AdminError(`${name}: ${text}`);
}

/** A connection with promises. It is logged in, and its failures name the server. */
export class Client {
  readonly name: string;
  readonly #login: Login;
  readonly #connection: Connection;
  #isFlushDue = false;

  private constructor(login: Login, name: string, connection: Connection) {
    this.#login = login;
    this.name = name;
    this.#connection = connection;
  }

  static open(login: Login, to: Address, timeout?: number): Promise<Client> {
    const name = addressText(to);
    return new Promise((resolve, reject) => {
      const connection: Connection = new Connection(setupOf(login, timeout), to, {
        ready: () => resolve(new Client(login, name, connection)),
        failed: (error) => reject(failureToOpen(name, error)),
      });
    });
  }

  /** Error replies are values. Whoever does not await the result need not catch its failure. */
  call(words: Words, timeout: number = ANSWER_MS): Promise<Reply> {
    const reply = this.#queue(words, timeout);
    this.#connection.flush();
    reply.catch(() => {});
    return reply;
  }

  /** For many small commands: those of one turn share a write. */
  callSoon(words: Words): Promise<Reply> {
    if (!this.#isFlushDue) {
      this.#isFlushDue = true;
      this.#login.world.timers.turnEnd(() => {
        this.#isFlushDue = false;
        this.#connection.flush();
      });
    }
    return this.#queue(words, ANSWER_MS);
  }

  #queue(words: Words, timeout: number): Promise<Reply> {
    return new Promise((resolve, reject) => {
      const settle = (reply: Reply): void => {
        if (reply instanceof ConnectionError)
          reject(
            new Unreachable(`the connection to ${this.name} broke: ${reply.text}`, reply.text),
          );
        else resolve(reply);
      };
      this.#connection.queue(words, settle, timeout);
    });
  }

  /** Like {@link call}, but an error reply rejects. */
  async ask(words: Words, timeout?: number): Promise<Reply> {
    return this.believe(await this.call(words, timeout));
  }

  /** Throws if the reply is an error. */
  believe(reply: Reply): Reply {
    if (isError(reply)) throw refusal(this.#login, this.name, reply);
    return reply;
  }

  /** Passes on the reply to a CLUSTER command, unless a standalone port has refused to show the cluster. */
  async requireClusterShown(reply: Reply): Promise<Reply> {
    if (!isError(reply) || !reply.text.endsWith('cluster support disabled')) return reply;
    const capa = await this.call(['CLIENT', 'CAPA', 'balsa']);
    // Redis has no such subcommand, and Valkey accepts it.
    if (!isError(capa) || /unknown subcommand/i.test(capa.text)) return reply;
    throw new AdminError(
      `${this.name} hides its cluster, because it refused CLIENT CAPA (${capa.text}): give the user +client|capa`,
    );
  }

  get isOpen(): boolean {
    return this.#connection.isOpen;
  }

  close(): void {
    this.#connection.close();
  }
}

export function listOf(reply: Reply | undefined): readonly Reply[] {
  return Array.isArray(reply) ? reply : [];
}

export function textOf(reply: Reply | undefined): string {
  return reply instanceof SimpleString ? reply.text : String(reply);
}

/** A reply of names and values. */
export function fieldsOf(reply: Reply | undefined): ReadonlyMap<string, Reply> {
  const items = listOf(reply);
  const fields = new Map<string, Reply>();
  for (let i = 0; i + 1 < items.length; i += 2) fields.set(textOf(items[i]), items[i + 1] ?? null);
  return fields;
}

export function sleep(world: World, milliseconds: number): Promise<void> {
  return new Promise((resolve) => world.timers.after(milliseconds, resolve));
}
