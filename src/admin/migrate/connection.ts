import { addressText, parseAddress } from '../../base/address.ts';
import { messageOf } from '../../base/message-of.ts';
import { toByteString } from '../../config/words.ts';
import { isError, type Reply, SimpleString } from '../../resp/reply.ts';
import type { Address, World } from '../../world/world.ts';
import { PASSWORD_VARIABLE } from '../backup.ts';
import { AdminClient } from '../client.ts';
import { CERTIFICATE_OPTIONS, useEncryption } from '../encryption.ts';
import { type Options, required } from '../options.ts';
import { AdminError, type AdminTools, UsageError } from '../tools.ts';

const CONNECT_MS = 10_000;
const ANSWER_MS = 60_000;

export const LOGIN_OPTIONS: readonly string[] = ['user', 'password', ...CERTIFICATE_OPTIONS];
export const LOGIN_HELP: string = `  --user NAME           ACL user; default: default
  --password WORD       password; prefer the environment variable ${PASSWORD_VARIABLE}
  --tls                 connect with TLS
  --cacert FILE         CA certificate to verify the servers with
  --cert FILE           client certificate
  --key FILE            private key of the client certificate`;

export type Words = readonly (string | Uint8Array)[];

/** How to get into the servers of one deployment. */
export interface Login {
  readonly world: World;
  readonly tls: boolean;
  /** Empty: the default user. */
  readonly user: string;
  readonly password: string;
  /** Says how to give a password. */
  readonly hint: string;
}

/** The server cannot be reached now. */
export class Unreachable extends AdminError {}

export function loginOf(tools: AdminTools, options: Options): Login {
  const { world } = tools;
  return {
    world,
    tls: useEncryption(world.network, options),
    user: options.values.get('user') ?? '',
    password: options.values.get('password') ?? tools.environment(PASSWORD_VARIABLE) ?? '',
    hint: `set ${PASSWORD_VARIABLE} or use --password`,
  };
}

export function addressOption(options: Options, name: string): Address {
  const text = required(options, name, 'HOST:PORT');
  const address = parseAddress(text);
  if (address === null) throw new UsageError(`--${name} takes HOST:PORT, not '${text}'`);
  return address;
}

/** A connection that is logged in, and whose failures name the server. */
export class Connection {
  readonly name: string;
  readonly #client: AdminClient;
  readonly #hint: string;

  private constructor(client: AdminClient, name: string, hint: string) {
    this.#client = client;
    this.name = name;
    this.#hint = hint;
  }

  static async open({ world, tls, user, password, hint }: Login, to: Address): Promise<Connection> {
    const name = addressText(to);
    const client = await AdminClient.connect(world, { ...to, tls }, CONNECT_MS).catch((error) => {
      throw new Unreachable(`cannot connect to ${name}: ${messageOf(error)}`);
    });
    const connection = new Connection(client, name, hint);
    if (password === '' && user === '') return connection;
    const words = [...(user === '' ? [] : [user]), password].map(toByteString);
    const reply = await connection.call(['AUTH', ...words]);
    if (!isError(reply)) return connection;
    connection.close();
    throw new AdminError(`${name} rejected the login: ${reply.text}`);
  }

  /** Error replies are values. Whoever does not await the result need not catch its failure. */
  call(words: Words, limitMs: number | null = ANSWER_MS): Promise<Reply> {
    const reply = this.#client.call(words, limitMs).catch(this.#broke);
    reply.catch(() => {});
    return reply;
  }

  /** For many small commands: those of one turn share a write. */
  callSoon(words: readonly string[]): Promise<Reply> {
    return this.#client.callSoon(words, ANSWER_MS).catch(this.#broke);
  }

  readonly #broke = (error: unknown): never => {
    throw new Unreachable(`the connection to ${this.name} broke: ${messageOf(error)}`);
  };

  /** Like {@link call}, but an error reply rejects. */
  async ask(words: Words, limitMs: number | null = ANSWER_MS): Promise<Reply> {
    return this.believe(await this.call(words, limitMs));
  }

  /** Throws if the reply is an error. */
  believe(reply: Reply): Reply {
    if (!isError(reply)) return reply;
    const { text } = reply;
    if (text.startsWith('NOAUTH'))
      throw new AdminError(`${this.name} requires a password: ${this.#hint}`);
    if (/^ERR unknown command .RAFT\./.test(text)) {
      throw new AdminError(`${this.name} is not a balsa node, or one of an earlier release`);
    }
    throw new AdminError(`${this.name}: ${text}`);
  }

  close(): void {
    this.#client.close();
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
