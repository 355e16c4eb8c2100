import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type LaunchedProcess, launch } from '../../test/support/launch.ts';
import { freePort, SERVER, temporaryFolder } from '../../test/support/real-cluster.ts';
import { redis8 } from '../../test/support/redis-8.ts';
import { RespClient, replyText } from '../../test/support/resp-client.ts';
import { VALKEY } from '../../test/system/migration/redis-process.ts';
import { cpuSeconds, peakResidentBytes, residentBytes, writtenBytes } from '../kit/usage.ts';

export type ServerName = 'redis' | 'valkey' | 'balsa';

const PROBE: string = new URL('./pause-probe.js', import.meta.url).href;
/** A server that has written less than this in a second has finished its work in the background. */
const QUIET_BYTES = 100_000;

/** One process that syncs every write, with what /proc knows about it. */
export class Server {
  readonly name: ServerName;
  readonly port: number;
  readonly #dir: string = temporaryFolder('datasets');
  readonly #options: readonly string[];
  readonly #pauses: string = path.join(this.#dir, 'pauses');
  #process: LaunchedProcess | null = null;
  readonly #end = (): void => {
    this.#process?.signal('SIGKILL');
    rmSync(this.#dir, { recursive: true, force: true, maxRetries: 5 });
  };

  private constructor(name: ServerName, port: number, options: readonly string[]) {
    this.name = name;
    this.port = port;
    this.#options = options;
    process.once('exit', this.#end);
  }

  /** Runs `work` on an empty server, and deletes its data afterwards. */
  static async use<T>(
    name: ServerName,
    options: readonly string[],
    work: (server: Server) => Promise<T>,
  ): Promise<T> {
    const server = new Server(name, await freePort(), options);
    try {
      server.#spawn(true);
      await server.#until(['PING'], /PONG/);
      if (name === 'balsa') await server.call('RAFT.CLUSTER', 'INIT');
      await server.#until(['DBSIZE'], /^\D{0,10}\d+$/);
      server.takePause();
      return await work(server);
    } finally {
      await server.#kill();
      process.off('exit', server.#end);
      server.#end();
    }
  }

  get cpuSeconds(): number {
    return cpuSeconds(this.#pid);
  }

  /** Bytes that it has sent to the disk. */
  get written(): number {
    return writtenBytes(this.#pid);
  }

  get resident(): number {
    return residentBytes(this.#pid);
  }

  get peakResident(): number {
    return peakResidentBytes(this.#pid);
  }

  /** The longest pause since the last call in ms; 0 for Redis, which is not watched. */
  takePause(): number {
    const lines = readFileSync(this.#pauses, { encoding: 'latin1', flag: 'a+' }).split('\n');
    writeFileSync(this.#pauses, '');
    return lines.reduce((longest, line) => Math.max(longest, Number(line)), 0);
  }

  async call(...words: string[]): Promise<string> {
    const client = await RespClient.connect(this.port);
    try {
      return replyText(await client.call(...words));
    } finally {
      client.close();
    }
  }

  /** Replaces the log with a snapshot, and waits until the disk is left alone. */
  async compact(): Promise<void> {
    if (this.name === 'balsa') {
      // The first may only wait for one that is under way.
      for (let i = 0; i < 2; i++) await this.call('RAFT.DEBUG', 'COMPACT');
    } else {
      await this.#until(['BGREWRITEAOF'], /started/);
      await this.#until(['INFO', 'persistence'], /aof_rewrite_in_progress:0/);
    }
    await this.settle();
  }

  async settle(): Promise<void> {
    for (let before = -QUIET_BYTES; this.written - before >= QUIET_BYTES; await sleep(1000)) {
      before = this.written;
    }
  }

  /** Kills and starts it. Returns the CPU seconds until it serves what it had. */
  async restart(): Promise<number> {
    const keys = await this.call('DBSIZE');
    await this.#kill();
    this.#spawn(false);
    await this.#until(['DBSIZE'], { test: (reply) => reply === keys });
    return this.cpuSeconds;
  }

  #spawn(isWatched: boolean): void {
    const words = ['--port', `${this.port}`, '--bind', '127.0.0.1', '--dir', this.#dir];
    words.push(...this.#options);
    const probe = isWatched ? { NODE_OPTIONS: `--import=${PROBE}` } : {};
    const command =
      this.name !== 'balsa'
        ? [
            this.name === 'redis' ? redis8() : VALKEY,
            ...words,
            '--save',
            '',
            '--appendonly',
            'yes',
            '--appendfsync',
            'always',
          ]
        : [process.env['BALSA_SERVER'] ?? SERVER, ...words];
    this.#process = launch(command, {
      env: { ...process.env, ...probe, PAUSES: this.#pauses },
    });
  }

  async #kill(): Promise<void> {
    // Its child would go on rewriting.
    if (this.name !== 'balsa' && this.#process?.isRunning) {
      await this.#until(['INFO', 'persistence'], /aof_rewrite_in_progress:0/);
    }
    await this.#process?.stop();
  }

  async #until(words: readonly string[], wanted: Pick<RegExp, 'test'>): Promise<void> {
    while (!wanted.test(await this.call(...words).catch(() => ''))) {
      if (!this.#process?.isRunning) throw new Error(`${this.name} has ended`);
      await sleep(100);
    }
  }

  get #pid(): number {
    return this.#process?.pid ?? 0;
  }
}
