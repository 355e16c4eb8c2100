import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Reply } from '../../src/resp/reply.ts';
import { addressSpaceOptions } from '../../src/world/service/address-space.ts';
import { MALLOC_SETTINGS } from '../../src/world/service/malloc.ts';
import { type Exit, LaunchedProcess } from './launcher.ts';
import { RespClient } from './resp-client.ts';

/** Relative to dist/examples/support. */
const SERVER = fileURLToPath(new URL('../../../bin/balsa-server', import.meta.url));
const HOST = '127.0.0.1';

export type { Exit };

/** One balsa process of a local cluster. Its output goes to `log` in its folder. */
export class LocalNode {
  readonly number: number;
  readonly port: number;
  readonly folder: string;
  /** Folder with the certificates of the cluster; null: its connections are not encrypted. */
  readonly certificates: string | null;
  /** 0: none. */
  httpPort = 0;
  /** 0: none. */
  standalonePort = 0;
  isSharded = false;
  /** Resolves when the process started by {@link start} has ended. */
  exited: Promise<Exit> = new Promise(() => {});
  #process: LaunchedProcess | null = null;

  constructor(number: number, port: number, folder: string, certificates: string | null) {
    this.number = number;
    this.certificates = certificates;
    this.port = port;
    this.folder = folder;
  }

  get address(): string {
    return `${HOST}:${this.port}`;
  }

  /** The port for programs that know nothing of clusters. */
  get plainPort(): number {
    return this.standalonePort || this.port;
  }

  get consoleUrl(): string {
    return `${this.certificates === null ? 'http' : 'https'}://${HOST}:${this.httpPort}/`;
  }

  get log(): string {
    return path.join(this.folder, 'log');
  }

  get running(): boolean {
    return this.#process?.isRunning === true;
  }

  get pid(): number {
    return this.#process?.isRunning === true ? this.#process.pid : 0;
  }

  get #options(): string[] {
    const { port, folder, address, certificates } = this;
    const place = ['--dir', folder, '--raft.addr', address, '--raft.follower-proxy', 'yes'];
    if (this.isSharded) place.push('--cluster-enabled', 'yes');
    if (this.standalonePort > 0) place.push('--raft.standalone-port', String(this.standalonePort));
    if (this.httpPort > 0) place.push('--http-port', String(this.httpPort));
    if (certificates === null) return ['--port', String(port), ...place];
    const at = (name: string): string => path.join(certificates, name);
    const files = ['--tls-cert-file', at('node.crt'), '--tls-key-file', at('node.key')];
    const authority = ['--tls-ca-cert-file', at('ca.crt'), '--tls-cluster', 'yes'];
    return ['--port', '0', '--tls-port', String(port), ...files, ...authority, ...place];
  }

  /** What a person would type to start it. */
  get commandLine(): string {
    const relative = path.relative('', SERVER);
    return [relative.startsWith('..') ? SERVER : relative, ...this.#options].map(quoted).join(' ');
  }

  start(): void {
    mkdirSync(this.folder, { recursive: true });
    const command = [process.execPath, ...addressSpaceOptions(), SERVER, ...this.#options];
    const env = { ...MALLOC_SETTINGS, ...process.env };
    this.#process = new LaunchedProcess(command, { env, logFile: this.log, detached: true });
    this.exited = this.#process.ended;
  }

  #connect(): Promise<RespClient> {
    const { port, certificates } = this;
    if (certificates === null) return RespClient.connect(port, HOST);
    const read = (name: string): Buffer => readFileSync(path.join(certificates, name));
    const files = { ca: read('ca.crt'), cert: read('client.crt'), key: read('client.key') };
    return RespClient.connect(port, HOST, files);
  }

  /** Sends one command on a connection of its own. Rejects with the text of an error reply. */
  async call(...words: string[]): Promise<Reply> {
    const client = await this.#connect();
    try {
      return await client.ok(...words);
    } finally {
      client.close();
    }
  }

  /** The fields of INFO raft. */
  async info(): Promise<Record<string, string>> {
    const client = await this.#connect();
    try {
      return await client.info('raft');
    } finally {
      client.close();
    }
  }

  /** Whether it tells everybody how it is. Rejects if it does not answer. */
  async door(): Promise<'open' | 'closed'> {
    try {
      await this.info();
      return 'open';
    } catch (error) {
      if (isRefusal(error)) return 'closed';
      throw error;
    }
  }

  /** Whether a server on this port, whoever started it, keeps its data in this folder, or does not tell. */
  async answers(): Promise<boolean> {
    try {
      const reply = await this.call('CONFIG', 'GET', 'dir');
      return Array.isArray(reply) && String(reply[1]) === path.resolve(this.folder);
    } catch (error) {
      return isRefusal(error);
    }
  }

  signal(signal: NodeJS.Signals): void {
    this.#process?.signal(signal);
  }

  lastLines(count: number): string[] {
    if (!existsSync(this.log)) return [];
    return readFileSync(this.log, 'utf8').trimEnd().split('\n').slice(-count);
  }
}

/** It answers only those who log in, or have more rights. */
function isRefusal(error: unknown): boolean {
  return error instanceof Error && /^(NOAUTH|NOPERM) /.test(error.message);
}

/** Quoted as one word for a shell. */
function quoted(word: string): string {
  return /^[\w./:-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** Whether some process listens on this port. */
export function portIsTaken(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = net.createServer();
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(true);
      else reject(error);
    });
    server.listen(port, HOST, () => server.close(() => resolve(false)));
  });
}
