import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import {
  eventually,
  freePort,
  RealNode,
  ROOT,
  temporaryFolder,
} from '../../support/real-cluster.ts';

export const DEPLOY: string = path.join(ROOT, 'deploy');

/** The programs that the image has on its PATH. rclone reads no configuration of this machine. */
export function useImagePrograms(): void {
  const folders = ['bin', 'deploy/docker', 'deploy/backup'].map((one) => path.join(ROOT, one));
  for (const name of Object.keys(process.env)) {
    if (/^(AWS|RCLONE|BALSA_BACKUP)_/.test(name)) delete process.env[name];
  }
  process.env['PATH'] = [...folders, process.env['PATH']].join(path.delimiter);
  process.env['RCLONE_CONFIG'] = '/dev/null';
}

type Ports = Readonly<Record<'data' | 'http' | 'standalone', number>>;

/**
 * Runs the launch lines of containers as processes of this machine. Each host name becomes a loopback
 * port, and each mounted path a temporary directory.
 */
export class Stage {
  readonly folder: string = temporaryFolder('balsa-deploy-');
  readonly nodes: RealNode[] = [];
  readonly #ports: Map<string, Ports> = new Map();

  constructor(t: Test) {
    t.teardown(async () => {
      await Promise.all(this.nodes.map((node) => node.stop('SIGKILL')));
      rmSync(this.folder, { recursive: true, force: true });
    });
  }

  async addHosts(hosts: readonly string[]): Promise<void> {
    for (const host of hosts) {
      this.#ports.set(host, {
        data: await freePort(),
        http: await freePort(),
        standalone: await freePort(),
      });
    }
  }

  /** Throws on a host that the deployment does not have. */
  localize(text: string): string {
    return text
      .replace(/([\w.-]+):6379/g, (_, host) => `127.0.0.1:${this.#portsOf(host).data}`)
      .replace(/(^| )\/(tls|etc\/balsa)\//g, `$1${this.folder}/$2/`);
  }

  #portsOf(host: string): Ports {
    const ports = this.#ports.get(host);
    if (ports === undefined) throw new Error(`No container is named ${host}`);
    return ports;
  }

  start(host: string, [program = '', ...words]: readonly string[]): RealNode {
    const { data, http, standalone } = this.#portsOf(host);
    const node = new RealNode(data, path.join(this.folder, host));
    const port = words.includes('--tls-port') ? '--tls-port' : '--port';
    const place = ['--bind', '127.0.0.1', port, `${data}`, '--http-port', `${http}`];
    if (words.includes('--raft.standalone-port')) {
      node.standalonePort = standalone;
      place.push('--raft.standalone-port', `${standalone}`);
    }
    node.program = program;
    node.words = [...words.map((word) => this.localize(word)), ...place, '--dir', node.dir];
    mkdirSync(node.dir);
    node.spawn();
    this.nodes.push(node);
    return node;
  }

  /** Starts a lone node with the user that a comment of `example` creates, and writes its password file. */
  async startForGateway(host: string, example: string, passwordFile: string): Promise<RealNode> {
    const node = this.start(host, ['balsa-server', '--standalone', '--requirepass', 'of-clients']);
    node.password = 'of-clients';
    await this.probe('/readyz', [host]);
    await node.call(...(/ACL SETUSER .*/.exec(example)?.[0].split(' ') ?? []));
    mkdirSync(path.dirname(this.localize(passwordFile)), { recursive: true });
    writeFileSync(this.localize(passwordFile), 'PASSWORD\n');
    return node;
  }

  /** Waits until this probe succeeds on these hosts, by default on all. */
  async probe(target: string, hosts: Iterable<string> = this.#ports.keys()): Promise<void> {
    for (const host of hosts) {
      const { http } = this.#portsOf(host);
      const succeeds = async (): Promise<true> => {
        const response = await fetch(`http://127.0.0.1:${http}${target}`);
        if (!response.ok) throw new Error(await response.text());
        return true;
      };
      await eventually(`${target} of ${host}`, succeeds, 60_000);
    }
  }
}
