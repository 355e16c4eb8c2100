import { isError, type Reply } from '../../src/resp/reply.ts';
import { RespClient } from '../../test/support/resp-client.ts';

/** Requests whose CPU time is compared with that in Redis. */
export interface CallLoad {
  readonly name: string;
  /** In each round. */
  readonly requests: number;
  /** Once. Returns the connections that must stay open during the load. */
  setUp?(client: RespClient, port: number): Promise<readonly RespClient[]>;
  /** Before each round. */
  refill?(client: RespClient): Promise<void>;
  /** The commands of request `i`. */
  request(i: number): string[][];
}

const PIPELINE = 100;

/** Sends `count` requests in pipelines, and returns the last reply. An error reply rejects. */
export async function send(
  client: RespClient,
  count: number,
  request: (i: number) => string[][],
): Promise<Reply> {
  let last: Reply = null;
  for (let from = 0; from < count; from += PIPELINE) {
    const length = Math.min(PIPELINE, count - from);
    const commands = Array.from({ length }, (_, i) => request(from + i)).flat();
    for (last of await client.pipeline(commands)) if (isError(last)) throw new Error(last.text);
  }
  return last;
}

function list<T>(length: number, item: (i: number) => T): T[] {
  return Array.from({ length }, (_, i) => item(i));
}

function fcall(functions: number): CallLoad {
  const code = list(
    functions,
    (i) => `redis.register_function('count${i}', function(keys, args)
      local total = redis.call('INCRBY', keys[1], args[1])
      if total > ${1e9 + i} then return redis.error_reply('limit ${i} is exceeded') end
      return total
    end)`,
  );
  return {
    name: `FCALL, library of ${functions}`,
    requests: 40_000,
    async setUp(client) {
      await client.ok('FUNCTION', 'LOAD', `#!lua name=counters\n${code.join('\n')}`);
      return [];
    },
    request: (i) => [['FCALL', `count${i % functions}`, '1', `counter:${i % 1000}`, '1']],
  };
}

const BATCH = 1000;

/** The keys that are counted rotate, so that no request repeats the one before it. */
function pfcount(keys: number, elements: number): CallLoad {
  const days = 2 * keys;
  const batch = Math.min(BATCH, elements);
  return {
    name: `PFCOUNT of ${keys} keys of ${elements}`,
    requests: Math.ceil(35_000 / keys),
    async setUp(client) {
      await send(client, (days * elements) / batch, (i) => [
        ['PFADD', `day:${i % days}`, ...list(batch, (k) => `user:${i * batch + k}`)],
      ]);
      return [];
    },
    request: (i) => [['PFCOUNT', ...list(keys, (k) => `day:${(i + k) % days}`)]],
  };
}

/** Each message matches one pattern. `shape` makes a pattern, or with a word for `*` a channel. */
function publish(patterns: number, shape: (id: number | string, any: string) => string): CallLoad {
  return {
    name: `PUBLISH, ${patterns} patterns ${shape('N', '*')}`,
    requests: Math.ceil(5_000_000 / patterns),
    async setUp(_client, port) {
      const subscriber = await RespClient.connect(port);
      await subscriber.ok('HELLO', '3');
      subscriber.onPush = () => {};
      subscriber.send('PSUBSCRIBE', ...list(patterns, (i) => shape(i, '*')));
      await subscriber.ok('PING');
      return [subscriber];
    },
    request: (i) => [['PUBLISH', shape(i % patterns, 'orders'), 'x'.repeat(64)]],
  };
}

/** Scores are scattered, so ranks have nothing to do with the order of arrival. */
function zremrangebyrank(members: number): CallLoad {
  const pair = (i: number): string[] => [`${Math.imul(i, 0x9e3779b1) >>> 0}`, `member:${i}`];
  return {
    name: `ZREMRANGEBYRANK, half of ${members}`,
    requests: 1,
    async refill(client) {
      await send(client, members / BATCH, (i) => [
        ['ZADD', 'scores', ...list(BATCH, (k) => pair(i * BATCH + k)).flat()],
      ]);
    },
    request: () => [['ZREMRANGEBYRANK', 'scores', '0', `${members / 2 - 1}`]],
  };
}

export function callLoads(scale: number): readonly CallLoad[] {
  return [
    fcall(20 * scale),
    pfcount(7 * scale, 20_000),
    pfcount(7 * scale, 500),
    publish(500 * scale, (id, any) => `tenant:${id}:${any}`),
    publish(500 * scale, (id, any) => `${any}:${id}:${any}`),
    zremrangebyrank(100_000 * scale),
  ];
}

/** Every added item is new, and every item that is looked up is there. */
function bloom(command: string, items: number, capacity: number): CallLoad {
  const requests = items === 1 ? 50_000 : 2000;
  const words = (name: string, i: number): string[][] => [
    [name, 'seen', ...list(items, (k) => `visitor:${i * items + k}`)],
  ];
  return {
    name: `${command} of ${items}, capacity ${capacity}`,
    requests,
    async refill(client) {
      await client.ok('DEL', 'seen');
      await client.ok('BF.RESERVE', 'seen', '0.01', `${capacity}`);
      if (command.endsWith('EXISTS')) await send(client, requests, (i) => words('BF.MADD', i));
    },
    request: (i) => words(command, i),
  };
}

export function bloomLoads(scale: number): readonly CallLoad[] {
  return ['ADD', 'EXISTS'].flatMap((verb) => [
    bloom(`BF.${verb}`, 1, 1e6 * scale),
    bloom(`BF.M${verb}`, 100, 1e6 * scale),
  ]);
}
