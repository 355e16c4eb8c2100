import { execFile } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { SimpleString } from '../../src/resp/reply.ts';
import { eventually } from './eventually.ts';
import { claimFolder, readState, stateFile } from './local-folder.ts';
import { type Exit, LocalNode, portIsTaken } from './local-node.ts';
import { type LocalOptions, UserError } from './local-options.ts';

/** Relative to dist/examples/support. */
const ADMIN = fileURLToPath(new URL('../../../bin/balsa-admin', import.meta.url));
const ANSWER_MS = 20_000;
const FORM_MS = 30_000;
const LOG_LINES = 10;
/** By default they lie `offset` above the main ports; from `HIGH_PORTS` on, so far below. */
const MORE_PORTS = {
  httpPort: { option: '--http-port', offset: 3000 },
  standalonePort: { option: '--standalone-port', offset: 1000 },
} as const;
const HIGH_PORTS = 60_000;

export type Info = Readonly<Record<string, string>>;

/** Nodes on this machine, and the steps a person takes to make them a cluster. */
export class LocalCluster {
  readonly nodes: readonly LocalNode[];
  readonly #options: LocalOptions;
  readonly #print: (line: string) => void;
  #phase: 'starting' | 'up' | 'stopping' = 'starting';
  readonly #stopped = new AbortController();
  #giveUp: (error: Error) => void = () => {};

  constructor(options: LocalOptions, print: (line: string) => void) {
    this.#options = options;
    this.#print = print;
    this.nodes = nodesOf(options);
  }

  /**
   * Starts all nodes and makes them one cluster; resolves with each node's INFO raft. Rejects with
   * a {@link UserError} if that fails, or if a node ends before all is done.
   */
  start(): Promise<readonly Info[]> {
    return new Promise((resolve, reject) => {
      this.#giveUp = reject;
      this.#start().then(resolve, reject);
    });
  }

  async #start(): Promise<readonly Info[]> {
    for (const { port } of this.nodes) {
      if (await portIsTaken(port)) {
        throw new UserError(
          `Port ${port} is in use, perhaps by another cluster: choose others with --port (make: PORT=)`,
        );
      }
    }
    await this.#choosePorts('httpPort');
    await this.#choosePorts('standalonePort');
    claimFolder(this.#options);
    const [first] = this.nodes;
    if (first !== undefined && first.certificates !== null) {
      await makeCertificates(first.certificates);
      this.#print(`The certificates, for tests only, are in ${first.certificates}\n`);
    }
    this.#print(`Starting the nodes; each has its own directory for data and log\n`);
    for (const node of this.nodes) {
      this.#print(`  ${node.commandLine}`);
      node.start();
      void node.exited.then((exit) => this.#ended(node, exit));
    }
    const doors: ('open' | 'closed')[] = [];
    for (const node of this.nodes) doors.push(await this.#answering(node));
    if (doors.includes('closed')) {
      this.#print('\nClients must log in, so it is not known here what the nodes do');
      this.#phase = 'up';
      return [];
    }
    await this.#form();
    const infos = await this.#settled();
    this.#phase = 'up';
    return infos;
  }

  /** Ports that the user has named must be free. Otherwise taken ones are passed over. */
  async #choosePorts(kind: keyof typeof MORE_PORTS): Promise<void> {
    const { port, [kind]: named } = this.#options;
    const { option, offset } = MORE_PORTS[kind];
    if (named === 0) return;
    const isTaken = async (one: number): Promise<boolean> =>
      this.nodes.some((node) => [node.port, node.httpPort, node.standalonePort].includes(one)) ||
      (await portIsTaken(one));
    let next = named ?? (port < HIGH_PORTS ? port + offset : port - offset);
    for (const node of this.nodes) {
      while (await isTaken(next)) {
        if (named !== null)
          throw new UserError(`Port ${next} is in use: choose others with ${option}`);
        next++;
      }
      node[kind] = next++;
    }
  }

  #answering(node: LocalNode): Promise<'open' | 'closed'> {
    return this.#wait(`node ${node.number} to answer`, () => node.door(), ANSWER_MS);
  }

  /** INIT on the first node and JOIN on the others, unless they are already in a cluster. */
  async #form(): Promise<void> {
    const members: LocalNode[] = [];
    const strangers: LocalNode[] = [];
    for (const node of this.nodes) {
      const info = await node.info();
      (info['raft_state'] === 'uninitialized' ? strangers : members).push(node);
    }
    if (strangers.length === 0) {
      this.#print('\nThe nodes have their data of before; waiting until they have a leader');
      return;
    }
    this.#print('\nForming the cluster\n');
    if (this.#options.groups > 1) {
      await this.#formGroups(members);
      return;
    }
    if (members.length > 0) {
      await this.#wait('a leader', async () => {
        const infos = await Promise.all(members.map((node) => node.info()));
        return infos.find((info) => info['raft_role'] === 'leader');
      });
    }
    for (const node of strangers) {
      const [first] = members;
      if (first === undefined) await this.#type(node, 'RAFT.CLUSTER', 'INIT');
      else await this.#type(node, 'RAFT.CLUSTER', 'JOIN', first.address);
      members.push(node);
    }
  }

  /** Groups that are added to an existing cluster get their slots from the others. */
  async #formGroups([member]: readonly LocalNode[]): Promise<void> {
    const addresses = this.nodes.map(({ address }) => address);
    await this.#admin('create', ...addresses, '--copies', String(this.#options.nodes));
    if (member !== undefined) await this.#admin('balance', member.address);
  }

  async #admin(...words: string[]): Promise<void> {
    const folder = this.nodes[0]?.certificates ?? null;
    const files = { cacert: 'ca.crt', cert: 'client.crt', key: 'client.key' };
    const options = Object.entries(files).map(([name, file]) => `--${name}=${folder}/${file}`);
    const args = ['cluster', ...words, ...(folder === null ? [] : ['--tls', ...options])];
    this.#print(`  balsa-admin ${args.join(' ')}\n`);
    // The nodes have no password, whatever the environment holds for other clusters.
    const env = { ...process.env, BALSA_PASSWORD: '' };
    const { signal } = this.#stopped;
    await promisify(execFile)(process.execPath, [ADMIN, ...args], { env, signal }).catch(
      (cause: Error & { readonly stderr?: string }) => {
        throw new UserError(cause.stderr || cause.message, { cause });
      },
    );
  }

  /** Sends a command, and shows it and its reply as in redis-cli. */
  async #type(node: LocalNode, ...words: string[]): Promise<void> {
    const reply = await node.call(...words);
    const typed = `${redisCli(node)} ${words.join(' ')}`;
    const read = reply instanceof SimpleString ? reply.text : String(reply);
    if (this.#phase !== 'stopping') this.#print(`  ${typed.padEnd(54)}  ${read}`);
  }

  /** Waits until all nodes vote, follow their group's leader, and have applied everything there was. */
  async #settled(): Promise<readonly Info[]> {
    const goals = new Map<string | undefined, number>();
    const isSettled = (infos: readonly Info[], group: string | undefined): boolean => {
      const leaders = new Set(infos.map((info) => info['raft_leader_id']));
      if (leaders.size !== 1 || leaders.has('-1')) return false;
      if (infos.some((info) => info['raft_is_voting'] !== 'yes')) return false;
      // Later entries do not count, so that busy clients cannot keep this waiting.
      const goal =
        goals.get(group) ?? Math.max(...infos.map((info) => Number(info['raft_current_index'])));
      goals.set(group, goal);
      return infos.every((info) => Number(info['raft_last_applied_index']) >= goal);
    };
    return this.#wait('all nodes to vote and to follow one leader', async () => {
      const infos = await Promise.all(this.nodes.map((node) => node.info()));
      const groups = [...new Set(infos.map((info) => info['raft_dbid']))];
      const of = (group: string | undefined): Info[] =>
        infos.filter((info) => info['raft_dbid'] === group);
      return groups.every((group) => isSettled(of(group), group)) ? infos : undefined;
    });
  }

  #wait<T>(what: string, probe: () => Promise<T | undefined>, timeoutMs = FORM_MS): Promise<T> {
    return eventually(
      what,
      () => (this.#phase === 'stopping' ? new Promise<undefined>(() => {}) : probe()),
      timeoutMs,
    );
  }

  /** A process has ended without being stopped. */
  #ended(node: LocalNode, exit: Exit): void {
    if (this.#phase === 'stopping') return;
    const log = node.lastLines(LOG_LINES).map((line) => `  ${line}`);
    const report = [
      `Node ${node.number} (port ${node.port}) ended with ${nameOf(exit)}. Its log, ${node.log}, ends:`,
      ...log,
    ].join('\n');
    if (this.#phase === 'starting') {
      this.#giveUp(new UserError(report));
      return;
    }
    this.#print(`\n${report}`);
    this.#print(`The others go on. In another terminal, this starts it again:`);
    this.#print(`  ${node.commandLine}\n`);
  }

  /** Resolves when every node has ended. */
  async ended(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.exited));
  }

  /** Stops all nodes gracefully; true if all report success. */
  async stop(): Promise<boolean> {
    this.#phase = 'stopping';
    this.#stopped.abort();
    const running = this.nodes.filter((node) => node.running);
    if (running.length === 0) return false;
    this.#print('\nStopping the nodes; Ctrl-C again kills them\n');
    const exits = await Promise.all(
      running.map(async (node) => {
        const { pid } = node;
        node.signal('SIGTERM');
        const exit = await node.exited;
        this.#print(`  node ${node.number} (port ${node.port}, pid ${pid}): ${nameOf(exit)}`);
        return exit;
      }),
    );
    return exits.every((exit) => exit.code === 0);
  }

  kill(): void {
    for (const node of this.nodes) node.signal('SIGKILL');
  }
}

/**
 * Deletes the cluster in `folder` and says so. Rejects with a {@link UserError} while one of its
 * nodes runs, which would continue without files.
 */
export async function removeCluster(folder: string): Promise<string> {
  if (!existsSync(folder)) return `There is no ${folder}`;
  const file = stateFile(folder);
  if (!existsSync(file)) throw new UserError(`${folder} holds no cluster`);
  for (const node of nodesOf({ ...readState(file), folder })) {
    if (await node.answers()) {
      throw new UserError(
        `The cluster in ${folder} is running: port ${node.port} answers. Stop it first`,
      );
    }
  }
  rmSync(folder, { recursive: true });
  return `Removed ${folder}`;
}

type Shape = Omit<LocalOptions, 'command' | 'clean' | keyof typeof MORE_PORTS>;

function nodesOf({ port, nodes, groups, folder, tls }: Shape): LocalNode[] {
  const certificates = tls ? path.join(folder, 'tls') : null;
  return Array.from({ length: nodes * groups }, (_, i) => {
    const node = new LocalNode(i + 1, port + i, path.join(folder, `node${i + 1}`), certificates);
    node.isSharded = groups > 1;
    return node;
  });
}

/** One certificate for all nodes and one for clients; a cluster that has them keeps them. */
async function makeCertificates(folder: string): Promise<void> {
  if (existsSync(path.join(folder, 'client.key'))) return;
  const { TestAuthority } = await import('./certificates.ts').catch((cause: Error) => {
    throw new UserError(
      `Cannot create certificates: ${cause.message}. --tls needs Node 20.19, 22.12 or newer and balsa's optional dependencies`,
      { cause },
    );
  });
  const authority = await TestAuthority.create(folder);
  await authority.issue('node', 'balsa node');
  await authority.issue('client', 'balsa client');
}

/** How redis-cli reaches a node; all but the port is short, for a table of commands. */
function redisCli({ port, certificates }: LocalNode): string {
  return `redis-cli${certificates === null ? '' : ' --tls …'} -p ${port}`;
}

function nameOf(exit: Exit): string {
  return exit.signal === null ? `exit code ${exit.code}` : `signal ${exit.signal}`;
}
