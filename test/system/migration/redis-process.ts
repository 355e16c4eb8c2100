import { existsSync } from 'node:fs';
import { inCheckout } from '../../checkout.ts';
import { type LaunchedProcess, launchRedis } from '../../support/launch.ts';
import { freePort, temporaryFolder } from '../../support/real-cluster.ts';
import { redis8, skipWithoutRedis8 } from '../../support/redis-8.ts';
import { skipWithout } from '../../support/redis-tools.ts';
import { RespClient, replyText } from '../../support/resp-client.ts';

export const VALKEY: string =
  process.env['VALKEY_SERVER'] ?? inCheckout('.valkey/bin/valkey-server');

/** A real server to exchange data with. */
export interface Peer {
  readonly name: string;
  /** For `t.test`: why it cannot be run, or false. */
  readonly skip: string | false;
  readonly program: () => string;
  /** The form of field deadlines that it has, if any. */
  readonly fieldTtls: 'redis' | 'valkey' | null;
}

export const REDIS_7: Peer = {
  name: 'Redis 7.0',
  skip: skipWithout('redis-server'),
  program: () => 'redis-server',
  fieldTtls: null,
};

export const PEERS: readonly Peer[] = [
  REDIS_7,
  { name: 'Redis 8', skip: skipWithoutRedis8(), program: redis8, fieldTtls: 'redis' },
  {
    name: 'Valkey 9',
    skip: skipWithoutValkey(),
    program: () => VALKEY,
    fieldTtls: 'valkey',
  },
];

/** Writes that a server logs in another form. */
export const REWRITTEN: readonly (readonly string[])[] = [
  ...[
    ['SPOP', 'set', '3'],
    ['INCRBYFLOAT', 'float', '1.5'],
    ['EXPIRE', 'list', '100000'],
  ],
  ...[
    ['SETEX', 'brief', '100000', 'v'],
    ['BLMOVE', 'list', 'moved', 'LEFT', 'RIGHT', '0'],
  ],
  ['XADD', 'stream', 'MAXLEN', '~', '500', 'LIMIT', '200', '*', 'f', 'v'],
  ['XREADGROUP', 'GROUP', 'group', 'second', 'COUNT', '2', 'STREAMS', 'stream', '>'],
  ['EVAL', "redis.call('SET', 'a', math.random()) redis.call('PFADD', 'b', 'x')", '0'],
];

/** Redis or Valkey on a free local port, with a folder of its own. */
export class RedisProcess {
  readonly port: number;
  readonly dir: string;
  readonly client: RespClient;
  readonly #process: LaunchedProcess;

  private constructor(port: number, dir: string, client: RespClient, process: LaunchedProcess) {
    this.port = port;
    this.dir = dir;
    this.client = client;
    this.#process = process;
  }

  /** Resolves once it has loaded what `dir` holds. */
  static async start(
    peer: Peer,
    options: readonly string[] = [],
    dir: string = temporaryFolder('redis'),
    fixedPort?: number,
  ): Promise<RedisProcess> {
    const port = fixedPort ?? (await freePort());
    const child = await launchRedis({ program: peer.program(), port, dir, options });
    try {
      const client = await child.until(`${peer.name} serves from ${dir}`, async () => {
        const tried = await RespClient.connect(port).catch(() => null);
        if (tried !== null && !/LOADING/.test(replyText(await tried.call('DBSIZE')))) return tried;
        tried?.close();
        return undefined;
      });
      return new RedisProcess(port, dir, client, child);
    } catch (error) {
      await child.stop();
      throw error;
    }
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  async run(commands: readonly (readonly string[])[]): Promise<string[]> {
    return (await Promise.all(commands.map((words) => this.client.call(...words)))).map(replyText);
  }

  async stop(): Promise<void> {
    this.client.close();
    await this.#process.stop();
  }
}

export function skipWithoutValkey(): string | false {
  return existsSync(VALKEY) ? false : 'Valkey 9 is not installed: set VALKEY_SERVER';
}
