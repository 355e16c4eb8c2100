import { Redis, type RedisOptions } from 'ioredis';
import type { Reply } from '../../../../src/resp/reply.ts';
import type { Connection } from '../plain-connection.ts';

export const LOGIN = { username: 'shop', password: 'secret' } as const;

/** A client that neither reconnects nor resends hides nothing of what the gateway does. */
const WITHOUT_RETRIES: RedisOptions = {
  retryStrategy: null,
  reconnectOnError: null,
  maxRetriesPerRequest: 0,
  autoResendUnfulfilledCommands: false,
  autoResubscribe: false,
  enableOfflineQueue: false,
  lazyConnect: true,
};

const BLOCKING = /^(B[LRZ]|XREAD)/;

/** Hands out ioredis clients of some gateways in turn, and collects what goes wrong on them. */
export class Clients {
  readonly problems: string[] = [];
  readonly open: Set<Client> = new Set();
  /** The longest time in milliseconds that a login or a pipeline without a blocking command has taken. */
  longestWait = 0;
  readonly #ports: readonly number[];
  #count = 0;

  constructor(ports: readonly number[]) {
    this.#ports = ports;
  }

  /** Logs in at the next gateway, unless the options name a port. It rejects if the login is refused. */
  async connect(options: RedisOptions = {}): Promise<Client> {
    const port = this.#ports[this.#count++ % this.#ports.length];
    const redis = new Redis({ host: '127.0.0.1', port, ...LOGIN, ...WITHOUT_RETRIES, ...options });
    // The promise only says that the connection is closed, and this event says why.
    const ready = new Promise((resolve, reject) => {
      redis.on('error', reject);
      redis.connect().then(resolve, reject);
    });
    await this.timed(ready).catch((error) => {
      redis.disconnect();
      throw error;
    });
    return new Client(this, redis);
  }

  async timed<T>(promise: Promise<T>): Promise<T> {
    const start = performance.now();
    const result = await promise;
    this.longestWait = Math.max(this.longestWait, performance.now() - start);
    return result;
  }

  close(): void {
    for (const client of this.open) client.close();
  }
}

/** For this client, every error and every end of its connection is a problem. */
export class Client implements Connection {
  readonly redis: Redis;
  closed = false;
  readonly #all: Clients;

  constructor(all: Clients, redis: Redis) {
    this.#all = all;
    this.redis = redis;
    all.open.add(this);
    redis.on('error', (error) => this.complain(String(error)));
    redis.on('close', () => {
      if (!this.closed) this.complain('the connection broke');
      this.closed = true;
    });
  }

  get port(): number {
    return this.redis.options.port;
  }

  async send(...commands: string[][]): Promise<Reply[] | null> {
    const pipeline = this.redis.pipeline();
    for (const [name, ...args] of commands) pipeline.call(name, ...args);
    const [[first]] = commands;
    const sent = pipeline.exec();
    const results = await (BLOCKING.test(first) ? sent : this.#all.timed(sent));
    const error = results.flat(2).find((part) => part instanceof Error);
    if (error === undefined) return results.map(([, reply]) => reply as Reply);
    if (!this.closed) this.complain(`${first}: ${error}`);
    return null;
  }

  /** Sends a pipeline, and returns its last reply. It rejects after an error. */
  async last(...commands: string[][]): Promise<Reply> {
    const replies = await this.send(...commands);
    if (replies === null) throw new Error(`${commands[0]?.[0]} has failed`);
    return replies.at(-1);
  }

  complain(text: string): void {
    this.#all.problems.push(`port ${this.port}: ${text}`);
  }

  close(): void {
    this.closed = true;
    this.#all.open.delete(this);
    this.redis.disconnect();
  }
}
