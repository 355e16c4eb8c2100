import type { ChildProcess } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { SecureContextOptions } from 'node:tls';
import type { Reply } from '../../src/resp/reply.ts';
import { inCheckout } from '../checkout.ts';
import { type LaunchedProcess, launch } from './launch.ts';
import { RespClient } from './resp-client.ts';

export const SERVER: string = inCheckout('bin/balsa-server');

const EXIT_TIMEOUT = 60_000;

/** One balsa process. */
export class RealNode {
  /** How many nodes are in {@link start}, and do not answer yet. */
  static starting = 0;
  readonly port: number;
  /** 0: it has none. */
  standalonePort = 0;
  readonly dir: string;
  /** The server to run; may be that of another release. */
  program: string = SERVER;
  /** The arguments after the program's name. */
  words: readonly string[];
  /** The password {@link client} logs in with. */
  password: string | null = null;
  /** The user whose password that is; null: the default user. */
  user: string | null = null;
  /** What {@link client} encrypts its connection with; null: it does not. */
  certificates: SecureContextOptions | null = null;
  /** Both output streams of all its runs. */
  log = '';
  #launched: LaunchedProcess | null = null;
  #endExpected = false;

  constructor(port: number, dir: string, extra: readonly string[] = []) {
    this.port = port;
    this.dir = dir;
    this.words = ['--port', `${port}`, '--dir', dir, '--raft.addr', `127.0.0.1:${port}`, ...extra];
  }

  /** Null unless it runs. */
  get process(): ChildProcess | null {
    return this.#launched?.isRunning ? this.#launched.process : null;
  }

  get pid(): number {
    return this.process?.pid ?? 0;
  }

  /** Stopped by SIGSTOP: it keeps its connections and says nothing. */
  get paused(): boolean {
    return this.#launched?.isPaused === true;
  }

  /** Null until it has ended, and -1 if a signal has ended it. */
  get exitCode(): number | null {
    const exit = this.#launched?.exit;
    return exit ? (exit.code ?? -1) : null;
  }

  /** Starts the process without waiting for anything. */
  spawn(): ChildProcess {
    mkdirSync(this.dir, { recursive: true });
    const onOutput = (text: string): void => {
      this.log += text;
    };
    const launched = launch([this.program, ...this.words], { cwd: this.dir, onOutput });
    this.#launched = launched;
    this.#endExpected = false;
    void launched.ended.then(() => {
      if (this.#launched !== launched || this.#endExpected) return;
      console.error(`The node on port ${this.port} ended with ${this.exitCode}, nobody knows why:`);
      console.error(this.log.slice(-3000));
    });
    return launched.process;
  }

  /** Starts the process and waits until it answers PING. */
  async start(): Promise<void> {
    this.spawn();
    RealNode.starting++;
    try {
      await this.#launched?.until(`an answer on port ${this.port}`, () => this.call('PING'));
    } finally {
      RealNode.starting--;
    }
  }

  async client(): Promise<RespClient> {
    const client = await RespClient.connect(this.port, '127.0.0.1', this.certificates);
    const user = this.user === null ? [] : [this.user];
    if (this.password !== null) await client.ok('AUTH', ...user, this.password);
    return client;
  }

  /** One command on a connection of its own; an error reply rejects. */
  async call(...words: string[]): Promise<Reply> {
    const client = await this.client();
    try {
      return await client.ok(...words);
    } finally {
      client.close();
      // What the node logged before its reply is read in this turn, but perhaps after the reply.
      await nextTurn();
    }
  }

  /** One command on a connection of its own; an error reply is returned as its text. */
  async say(...words: string[]): Promise<Reply> {
    return this.call(...words).catch((error: Error) => error.message);
  }

  async info(section: string): Promise<Record<string, string>> {
    const client = await this.client();
    try {
      return await client.info(section);
    } finally {
      client.close();
    }
  }

  /** Its node id. */
  async id(): Promise<number> {
    const info = await this.info('raft_general');
    return Number(info['raft_node_id']);
  }

  async lastIndex(): Promise<number> {
    const info = await this.info('raft_log');
    return Number(info['raft_current_index']);
  }

  /** Returns once the process has stopped: data sent from then on is not read. */
  pause(): void {
    this.#launched?.pause();
  }

  proceed(): void {
    this.#launched?.resume();
  }

  /** Waits for the process to end for another reason; null: it still runs. */
  async exited(timeoutMs = EXIT_TIMEOUT): Promise<number | null> {
    this.#endExpected = true;
    await Promise.race([this.#launched?.ended, sleep(timeoutMs, null, { ref: false })]);
    return this.exitCode;
  }

  /** Sends a signal and waits for the end of the process. */
  async stop(signal: 'SIGKILL' | 'SIGTERM' = 'SIGTERM'): Promise<number | null> {
    this.#endExpected = true;
    await this.#launched?.stop(signal);
    return this.exitCode;
  }
}
