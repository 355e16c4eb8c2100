/** What applications do with their connections, each with the replies that one Redis would give. */
import assert from 'node:assert/strict';
import { eventually } from '../../../support/real-cluster.ts';
import { PATIENCE } from '../faults.ts';
import { type Client, type Clients, LOGIN } from './clients.ts';

/** Something that is repeated. Both methods reject if they see what one Redis would not do. */
export interface Habit {
  /** Runs round `n`, counted from 1. */
  round(n: number): Promise<void>;
  /** Checks the outcome of all rounds. */
  end?(rounds: number): Promise<void>;
}

/** `name` begins the names of its keys. */
export type HabitMaker = (clients: Clients, name: string) => Promise<Habit>;

/** With three groups, each of these keys is in another one. */
export function spreadKeys(name: string): string[] {
  return ['a', 'b', 'c'].map((tag) => `${name}:{${tag}}`);
}

function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}

export const pipelines: HabitMaker = async (clients, name) => {
  const client = await clients.connect();
  const keys = spreadKeys(name);
  const steps = keys.flatMap((key) => ['INCR', 'GET', 'INCR'].map((command) => [command, key]));
  return {
    async round(n) {
      const wanted = keys.flatMap(() => [2 * n - 1, `${2 * n - 1}`, 2 * n]);
      assert.deepEqual(await client.send(...steps), wanted);
    },
  };
};

const INCREMENT_ALL = `
local values = {}
for i, key in ipairs(KEYS) do values[i] = redis.call('INCR', key) end
return values`;

/** The script is loaded only once, so every later leader must know it. */
export const scripts: HabitMaker = async (clients, name) => {
  const client = await clients.connect();
  const sha = String(await client.last(['SCRIPT', 'LOAD', INCREMENT_ALL]));
  return {
    async round(n) {
      assert.deepEqual(await client.last(['EVALSHA', sha, '3', ...spreadKeys(name)]), [n, n, n]);
    },
  };
};

/** Two clients watch the same keys, and then race to write them. Exactly one must win. */
export const transactions: HabitMaker = async (clients, name) => {
  const rivals = [await clients.connect(), await clients.connect()];
  const keys = spreadKeys(name);
  const onAll = (task: (client: Client) => Promise<unknown>) => Promise.all(rivals.map(task));
  const watch = async (n: number): Promise<void> => {
    const seen = await onAll((client) => client.last(['WATCH', ...keys], ['MGET', ...keys]));
    assert.deepEqual(seen.flat(), Array(6).fill(`${n}`));
  };
  await rivals[0].last(['MSET', ...keys.flatMap((key) => [key, '0'])]);
  await watch(0);
  return {
    async round(n) {
      const steps = [['MULTI'], ...keys.map((key) => ['INCR', key]), ['EXEC']];
      const outcomes = await onAll((client) => client.last(...steps));
      assert.deepEqual(
        outcomes.filter((outcome) => outcome !== null),
        [[n, n, n]],
      );
      await watch(n);
    },
  };
};

/** A subscriber at the publisher's gateway listens to the channel, and one at the other to a pattern. */
export const messages: HabitMaker = async (clients, name) => {
  const publisher = await clients.connect();
  const [far, near] = [await clients.connect(), await clients.connect({ protocol: 2 })];
  const heard: number[][] = [[], []];
  near.redis.on('message', (_, text) => heard[0].push(Number(text)));
  far.redis.on('pmessage', (_, __, text) => heard[1].push(Number(text)));
  await near.redis.subscribe(`${name}:news`);
  await far.redis.psubscribe(`${name}:*`);
  return {
    async round(n) {
      await publisher.last(['PUBLISH', `${name}:news`, `${n}`]);
    },
    async end(rounds) {
      const haveLast = () => heard.every((numbers) => numbers.includes(rounds)) || undefined;
      await eventually('the last message', haveLast, PATIENCE);
      for (const numbers of heard) assert.deepEqual(numbers, upTo(rounds));
    },
  };
};

/**
 * A client keeps values until it is told to drop them, and a client of another gateway changes them. As
 * ioredis ignores invalidations in RESP3, they go to a second connection.
 */
export const caching: HabitMaker = async (clients, name) => {
  const [reader, writer] = [await clients.connect({ protocol: 2 }), await clients.connect()];
  const listener = await clients.connect({ protocol: 2, port: reader.port });
  const keys = spreadKeys(name);
  const cached = new Set<string>();
  listener.redis.on('messageBuffer', (_, dropped: Buffer[] | null) => {
    for (const key of dropped ?? keys) cached.delete(String(key));
  });
  const id = String(await listener.last(['CLIENT', 'ID']));
  await listener.redis.subscribe('__redis__:invalidate');
  await reader.last(['CLIENT', 'TRACKING', 'ON', 'REDIRECT', id]);
  const fill = async (n: number): Promise<void> => {
    for (const key of keys) cached.add(key);
    const values = await reader.send(...keys.map((key) => ['GET', key]));
    assert.deepEqual(values?.map(Number), [n, n, n]);
  };
  await fill(0);
  return {
    async round(n) {
      await writer.last(...keys.map((key) => ['INCR', key]));
      await eventually(
        'the old values to be dropped',
        () => cached.size === 0 || undefined,
        PATIENCE,
      );
      await fill(n);
    },
  };
};

/** Each round has new connections, one of them with a wrong password. */
export const logins: HabitMaker = async (clients, name) => ({
  async round(n) {
    await assert.rejects(clients.connect({ password: 'wrong' }), /WRONGPASS/);
    const client = await clients.connect();
    const replies = await client.send(['ACL', 'WHOAMI'], ['INCR', name]);
    client.close();
    assert.deepEqual(replies, [LOGIN.username, n]);
  },
});
