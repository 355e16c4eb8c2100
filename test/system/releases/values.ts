import { plain } from '../../commands/harness.ts';
import type { Words } from '../../conformance/generator.ts';
import type { RealNode } from '../../support/real-node.ts';
import type { RespClient } from '../../support/resp-client.ts';

const DATABASES = 16;

/** All that clients can read from a node. */
export interface Values {
  /** By database and key, as in `db0 name`. */
  readonly keys: Readonly<Record<string, unknown>>;
  /** Commands about scripts, functions and users, with their replies. */
  readonly probes: readonly { readonly words: Words; readonly reply: unknown }[];
}

/** The contents of `expected.json`. */
export interface Expected {
  /** At the snapshot, which is also the backup. */
  readonly snapshot: Values;
  /** At the end of the log. */
  readonly end: Values;
  /** The last entry of the snapshot, and of the log. */
  readonly indexes: readonly [number, number];
  /** The feature level of the release. Archives from before 0.4 lack it. */
  readonly level?: number;
}

/** Sends a command whose arguments are latin1. */
export async function ask(client: RespClient, ...words: Words): Promise<unknown> {
  return plain(await client.call(...words.map((word) => Buffer.from(word, 'latin1'))));
}

async function sorted(client: RespClient, ...words: Words): Promise<string[]> {
  const reply = await ask(client, ...words);
  if (!Array.isArray(reply)) throw new Error(`${words.join(' ')}: ${JSON.stringify(reply)}`);
  return reply.map(String).sort();
}

/** JSON has none. */
function withoutBigInts(reply: unknown): unknown {
  return JSON.parse(
    JSON.stringify(reply, (_, part) => (typeof part === 'bigint' ? `${part}` : part)),
  );
}

async function filterChunks(client: RespClient, key: string, cursor = '0'): Promise<string[]> {
  const [next, bytes] = (await ask(client, 'BF.SCANDUMP', key, cursor)) as [number, string];
  return Number(next) === 0 ? [] : [bytes, ...(await filterChunks(client, key, `${next}`))];
}

async function content(client: RespClient, key: string, type: unknown): Promise<unknown> {
  switch (type) {
    case 'string':
      return ask(client, 'GET', key);
    case 'list':
      return ask(client, 'LRANGE', key, '0', '-1');
    case 'set':
      return sorted(client, 'SMEMBERS', key);
    case 'zset':
      return ask(client, 'ZRANGE', key, '0', '-1', 'WITHSCORES');
    case 'stream':
      return withoutBigInts(await ask(client, 'XINFO', 'STREAM', key, 'FULL', 'COUNT', '0'));
    case 'ReJSON-RL':
      return ask(client, 'JSON.GET', key);
    case 'MBbloom--':
      return filterChunks(client, key);
    case 'hash': {
      const fields = await sorted(client, 'HKEYS', key);
      const [values, deadlines] = (await Promise.all([
        ask(client, 'HMGET', key, ...fields),
        ask(client, 'HPEXPIRETIME', key, 'FIELDS', `${fields.length}`, ...fields),
      ])) as unknown[][];
      return Object.fromEntries(fields.map((field, i) => [field, [values[i], [deadlines[i]]]]));
    }
    default:
      throw new Error(`${key} has the unknown type ${JSON.stringify(type)}`);
  }
}

async function readKey(client: RespClient, key: string): Promise<unknown> {
  const [type, encoding, deadline] = await Promise.all([
    ask(client, 'TYPE', key),
    ask(client, 'OBJECT', 'ENCODING', key),
    ask(client, 'PEXPIRETIME', key),
  ]);
  return { type, encoding, deadline, value: await content(client, key, type) };
}

/** Reads every key of every database, and then runs `commands` on the same connection. */
export async function readValues(node: RealNode, commands: readonly Words[]): Promise<Values> {
  const client = await node.client();
  const keys: Record<string, unknown> = {};
  const probes: Values['probes'][number][] = [];
  try {
    for (let db = 0; db < DATABASES; db++) {
      await client.ok('SELECT', String(db));
      const names = await sorted(client, 'KEYS', '*');
      const found = await Promise.all(names.map((key) => readKey(client, key)));
      for (const [i, key] of names.entries()) keys[`db${db} ${key}`] = found[i];
    }
    await client.ok('SELECT', '0');
    for (const words of commands)
      probes.push({
        words,
        reply: withoutTime(withoutKeptRights(words, await ask(client, ...words))),
      });
  } finally {
    client.close();
  }
  return { keys, probes };
}

/**
 * These commands leave `@read` at feature level 5, so the rise adds them to the users who had them.
 * A cluster may be read before or after it.
 */
const KEPT_RIGHTS = /(?<= -@all \+@read \+set -keys) \+ft\.info \+ft\._list( \+ft\.aliaslist)?$/;

function withoutKeptRights(words: Words, reply: unknown): unknown {
  if (words.join(' ') !== 'ACL LIST') return reply;
  return (reply as string[]).map((line) => line.replace(KEPT_RIGHTS, ''));
}

/** How long an FT.HYBRID took is no stored value. Release 0.4 always said 0. */
function withoutTime(reply: unknown): unknown {
  return Array.isArray(reply) && reply.at(-2) === 'execution_time' ? reply.with(-1, '0') : reply;
}
