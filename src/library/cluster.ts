import type { Exit, ServerNode } from './api.ts';
import { BalancerProcess } from './balancer-process.ts';
import { DataFolder } from './data-folder.ts';
import { Failure } from './failure.ts';
import { Janitor } from './janitor.ts';
import { NodeProcess } from './node-process.ts';
import { choosePorts, commandLine, type Plan, type Ports } from './options.ts';
import { LOOPBACK, ReservedPorts } from './ports.ts';
import { clearRealTimeout, setRealTimeout } from './timers.ts';

/** A node across its restarts. */
interface Member {
  readonly handle: ServerNode;
  readonly args: readonly string[];
  process: NodeProcess | null;
}

/** Where clients connect. */
interface Endpoint {
  readonly url: string;
  readonly host: string;
  readonly port: number;
}

/** The processes, ports and data of one `start()`. */
export class Cluster {
  readonly folder: DataFolder;
  readonly #plan: Plan;
  /** The host may change its working directory before a restart. */
  readonly #cwd: string = workingDirectory();
  readonly #ports = new ReservedPorts();
  readonly #members: Member[] = [];
  /** Conditions that are checked whenever a process reports or ends. */
  readonly #waits = new Set<() => void>();
  #balancer: BalancerProcess | null = null;
  readonly #janitor: Janitor | null;
  #stopped: Promise<void> | null = null;
  /** Of every URL: the scheme and the login. */
  #prefix = '';
  #host = LOOPBACK;

  constructor(plan: Plan) {
    this.#plan = plan;
    this.folder = new DataFolder(plan.dir, plan.count);
    this.#janitor = this.folder.isTemporary ? new Janitor(this.folder.path) : null;
  }

  get nodes(): readonly ServerNode[] {
    return this.#members.map(({ handle }) => handle);
  }

  get endpoint(): Endpoint {
    return this.#endpointAt(this.#balancer?.port ?? this.nodes[0]?.port ?? 0);
  }

  /** Resolves when every node serves. */
  async start(): Promise<void> {
    const plan = this.#plan;
    const all = await choosePorts(plan, this.#ports);
    if (plan.count > 1) {
      const given = plan.ports.get(plan.urlPort);
      const port = typeof given === 'number' ? given : await this.#ports.take();
      this.#balancer = new BalancerProcess(port, () => this.#changed());
    }
    for (const [i, dir] of this.folder.nodes.entries()) this.#add(dir, all[i] ?? {}, all);
    const processes = this.#members.map((member) => this.#launch(member));
    const access = await this.#until('the server to start', () => {
      for (const { failure } of processes) if (failure !== null) throw failure;
      if (plan.count > 1 && (processes[0]?.access?.host ?? LOOPBACK) !== LOOPBACK)
        throw new Failure('BAD_CONFIG', `Several nodes meet at ${LOOPBACK}. Add it to bind`);
      return (processes.every(({ role }) => role.serves) && processes[0]?.access) || undefined;
    });
    const isTls = all[0]?.port === undefined;
    const login = access.password === '' ? '' : `default:${percentEncoded(access.password)}@`;
    this.#prefix = `${isTls ? 'rediss' : 'redis'}://${login}`;
    this.#host = access.host;
  }

  leader(): Promise<ServerNode> {
    return this.#until('a leader', () => {
      if (!this.#hasMajority) {
        const running = `${this.#running.length} of ${this.#members.length} nodes run`;
        throw new Failure('NO_MAJORITY', `There is no leader: ${running}. Restart another`);
      }
      const termOf = ({ process }: Member): number => process?.role.leadsTerm ?? 0;
      const [newest] = this.#running.toSorted((a, b) => termOf(b) - termOf(a));
      return newest !== undefined && termOf(newest) > 0 ? newest.handle : undefined;
    });
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#end();
    this.#changed();
    return this.#stopped;
  }

  async #end(): Promise<void> {
    await Promise.all(this.#members.map(({ process }) => process?.stop()));
    try {
      this.folder.removeIfTemporary();
    } finally {
      await Promise.all([this.#balancer?.stop(), this.#janitor?.dismiss()]);
      this.#ports.release();
    }
  }

  #add(dir: string, ports: Ports, all: readonly Ports[]): void {
    const port = ports[this.#plan.urlPort] ?? 0;
    const endpoint = (): Endpoint => this.#endpointAt(port);
    const member: Member = {
      args: commandLine(this.#plan, dir, ports, all),
      process: null,
      handle: {
        get url(): string {
          return endpoint().url;
        },
        get host(): string {
          return endpoint().host;
        },
        get pid(): number | undefined {
          return member.process?.pid;
        },
        port,
        ports,
        dir,
        kill: async () => member.process?.kill(),
        restart: () => this.#restart(member),
        exited: async (): Promise<Exit> => member.process?.exited() ?? { code: null, signal: null },
      },
    };
    this.#members.push(member);
  }

  #launch(member: Member): NodeProcess {
    if (this.#stopped !== null) throw stopped();
    const { log } = this.#plan;
    member.process = new NodeProcess({
      args: member.args,
      cwd: this.#cwd,
      lifeline: this.#janitor?.lifeline ?? null,
      log: log === undefined ? null : (line) => log(line, member.handle),
      changed: () => this.#changed(),
    });
    return member.process;
  }

  async #restart(member: Member): Promise<void> {
    const old = member.process;
    await old?.kill();
    // Of two calls at once, the second waits for the process of the first.
    const next = member.process === old ? this.#launch(member) : member.process;
    await this.#until('the node to restart', () => {
      if (next?.failure) throw next.failure;
      return (next?.access && (next.role.serves || !this.#hasMajority)) || undefined;
    });
  }

  get #running(): Member[] {
    return this.#members.filter(({ process }) => process?.isRunning === true);
  }

  get #hasMajority(): boolean {
    return this.#running.length * 2 > this.#members.length;
  }

  #changed(): void {
    // Followers come first, because their connections survive the leader's death.
    const rank = ({ process }: Member): number =>
      process?.role.serves !== true ? 2 : Math.sign(process.role.leadsTerm);
    const listening = this.#running.filter(({ process }) => process?.access !== null);
    this.#balancer?.route(
      listening.sort((a, b) => rank(a) - rank(b)).map(({ handle }) => handle.port),
    );
    for (const check of [...this.#waits]) check();
  }

  /** Waits until `probe` returns something or throws. The timer keeps the host alive meanwhile. */
  #until<T>(what: string, probe: () => T | undefined): Promise<T> {
    return new Promise((resolve, reject) => {
      const settle = (how: () => void): void => {
        clearRealTimeout(timer);
        this.#waits.delete(check);
        how();
      };
      const check = (): void => {
        try {
          if (this.#stopped !== null) throw stopped();
          if (this.#balancer?.failure) throw this.#balancer.failure;
          const value = probe();
          if (value !== undefined && this.#balancer?.isCurrent !== false)
            settle(() => resolve(value));
        } catch (error) {
          settle(() => reject(error));
        }
      };
      const timer = setRealTimeout(
        () => settle(() => reject(this.#timedOut(what))),
        this.#plan.timeout,
      );
      this.#waits.add(check);
      check();
    });
  }

  #timedOut(what: string): Failure {
    const warnings = new Set(this.#members.flatMap(({ process }) => process?.warning || []));
    const text = `Waited ${this.#plan.timeout} ms (startTimeout) for ${what}`;
    return new Failure('TIMEOUT', [text, ...warnings].join('\n'));
  }

  #endpointAt(port: number): Endpoint {
    const host = this.#host;
    return { host, port, url: `${this.#prefix}${host.includes(':') ? `[${host}]` : host}:${port}` };
  }
}

/** Empty if it has been deleted. */
function workingDirectory(): string {
  try {
    return process.cwd();
  } catch {
    return '';
  }
}

function stopped(): Failure {
  return new Failure('STOPPED', 'The server has been stopped');
}

/** `bytes` has one byte per character. */
function percentEncoded(bytes: string): string {
  const encoded = (char: string): string => `%${Buffer.from(char, 'latin1').toString('hex')}`;
  return bytes.replace(/[^\w.~-]/g, (char) => encoded(char).toUpperCase());
}
