import { inspect } from 'node:util';
import type { Ownership } from '../base/ownership.ts';
import type { Access } from '../world/service/owner.ts';
import type { ServerNode } from './api.ts';
import { BalancerProcess } from './balancer-process.ts';
import { addressesByGroup, choosePorts, commandLine } from './command-line.ts';
import { DataFolder } from './data-folder.ts';
import { Failure } from './failure.ts';
import { Janitor } from './janitor.ts';
import { type Endpoint, Member } from './member.ts';
import { NodeProcess } from './node-process.ts';
import type { Plan, Ports } from './options.ts';
import { LOOPBACK, ReservedPorts } from './ports.ts';
import { clearRealTimeout, setRealTimeout } from './timers.ts';

/** A hundred years, in ms. Scripts count the time in microseconds, which must stay exact. */
const MAX_TIME_OFFSET: number = 36_525 * 86_400_000;

/** The processes, ports and data of one `start()`. */
export class Cluster {
  /** A gateway has none. */
  readonly folder: DataFolder | null;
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
  #addresses: Ownership['groups'] = [];
  /** Null until the first node listens. */
  #access: Access | null = null;
  /** The sum of all advances of the time, in milliseconds. */
  #timeOffset = 0;

  constructor(plan: Plan) {
    this.#plan = plan;
    this.folder = plan.isGateway ? null : new DataFolder(plan.dir, plan);
    this.#janitor = this.folder?.isTemporary ? new Janitor(this.folder.path) : null;
  }

  get dir(): string {
    return this.folder?.path ?? '';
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
    this.#addresses = addressesByGroup(plan, all);
    if (all.length > 1) {
      const given = plan.ports.get(plan.urlPort);
      const port = typeof given === 'number' ? given : await this.#ports.take();
      this.#balancer = new BalancerProcess(port, () => this.#changed());
    }
    for (const [i, dir] of (this.folder?.nodes ?? ['']).entries())
      this.#add(dir, all[i] ?? {}, Math.floor(i / plan.nodes));
    const processes = this.#members.map((member) => this.#launch(member));
    let isLinking = false;
    await this.#until(
      plan.isGateway ? 'the gateway to reach its cluster' : 'the server to start',
      () => {
        for (const { failure } of processes) if (failure !== null) throw failure;
        // A gateway opens its port only once it can serve.
        if (plan.isGateway) return this.#access !== null || undefined;
        if (!processes.every(({ access, role }) => access !== null && role.isMember))
          return undefined;
        if (!isLinking) for (const process of processes) process.link();
        isLinking = true;
        if (!processes.every(({ role }) => role.serves && role.isPrepared)) return undefined;
        if (this.#access?.mayAdvanceTime !== true) return true;
        // An earlier program may have ended when only some groups had advanced their time.
        this.#timeOffset = Math.max(...processes.map(({ role }) => role.timeOffset));
        return this.#spreadTime() || undefined;
      },
    );
    this.folder?.markFormed();
  }

  leader(group = 0): Promise<ServerNode> {
    return this.#until('a leader', () => {
      this.#refuseOnGateway('leader()');
      const { groups } = this.#plan;
      if (!Number.isInteger(group) || group < 0 || group >= groups)
        throw badArgument(`leader() takes a group from 0 to ${groups - 1}`, group);
      this.#requireMajority(group);
      const termOf = ({ process }: Member): number => process?.role.leadsTerm ?? 0;
      const [newest] = this.#runningIn(group).toSorted((a, b) => termOf(b) - termOf(a));
      return newest !== undefined && termOf(newest) > 0 ? newest.handle : undefined;
    });
  }

  async advanceTime(milliseconds: number): Promise<void> {
    this.#refuseOnGateway('advanceTime()');
    if (this.#access?.mayAdvanceTime !== true)
      throw new Failure(
        'NOT_ALLOWED',
        "advanceTime() is off. Use start({ 'enable-advance-time': true })",
      );
    if (!Number.isInteger(milliseconds) || milliseconds < 0)
      throw badArgument(
        'advanceTime() takes a whole number of milliseconds, 0 or more',
        milliseconds,
      );
    await this.#flush();
    const left = MAX_TIME_OFFSET - this.#timeOffset;
    if (milliseconds > left)
      throw badArgument(
        `The time can advance by 100 years in all, so now by ${left} ms`,
        milliseconds,
      );
    if (this.#running.some(({ process }) => process?.role.leadsTerm && process.role.hasOutsiders))
      throw new Failure(
        'NOT_ALLOWED',
        'advanceTime() cannot reach a primary, a replica or a node from elsewhere. Detach those first',
      );
    for (const group of this.#addresses.keys()) this.#requireMajority(group);
    this.#timeOffset += milliseconds;
    const timeOffset = this.#timeOffset;
    await this.#until('the time to advance', () => {
      const hasSpread = this.#spreadTime(timeOffset);
      for (const group of this.#addresses.keys()) this.#requireMajority(group);
      // DBSIZE counts expired keys until they are deleted.
      const isExpiring = this.#running.some(({ process }) => process?.role.isExpiring);
      return (hasSpread && !isExpiring) || undefined;
    });
  }

  #refuseOnGateway(method: string): void {
    if (this.#plan.isGateway)
      throw new Failure(
        'NOT_ALLOWED',
        `${method} is not for a gateway, whose nodes run elsewhere. Call it on the server that has started them`,
      );
  }

  /** The caller cannot await a blocking command before an advance, so this waits until the nodes have it. */
  async #flush(): Promise<void> {
    await Promise.all(this.#addresses.map((_, group) => this.leader(group)));
    // Some clients write their commands in a later turn of the event loop.
    for (let turn = 0; turn < 2; turn++) await new Promise((resolve) => setRealTimeout(resolve, 0));
    this.#balancer?.flush();
    await this.#until('the load balancer', () => true);
    for (const { process } of this.#running) process?.flush();
    await this.#until(
      'the nodes to answer',
      () => this.#running.every(({ process }) => process?.flushing === 0) || undefined,
    );
  }

  /** Tells the running nodes of all advances, and returns whether they have applied those up to `wanted`. */
  #spreadTime(wanted: number = this.#timeOffset): boolean {
    for (const { process } of this.#running) process?.advanceTo(this.#timeOffset);
    return this.#running.every(({ process }) => (process?.role.timeOffset ?? 0) >= wanted);
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#end();
    this.#changed();
    return this.#stopped;
  }

  async #end(): Promise<void> {
    await Promise.all(this.#members.map(({ process }) => process?.stop()));
    try {
      this.folder?.removeIfTemporary();
    } finally {
      await Promise.all([this.#balancer?.stop(), this.#janitor?.dismiss()]);
      this.#ports.release();
    }
  }

  #add(dir: string, ports: Ports, group: number): void {
    const server = { dir: this.dir, groups: this.#addresses, group };
    const args = commandLine(this.#plan, dir, ports, server);
    const endpoint = (): Endpoint => this.#endpointAt(ports[this.#plan.urlPort] ?? 0);
    const restart = (member: Member): Promise<void> => this.#restart(member);
    this.#members.push(new Member({ args, group, dir, ports, endpoint, restart }));
  }

  #launch(member: Member): NodeProcess {
    if (this.#stopped !== null) throw stopped();
    const { log } = this.#plan;
    member.process = new NodeProcess({
      args: member.args,
      owner: {
        options: [...this.#plan.parameters.keys()],
        dir: this.dir,
        isTemporary: this.folder?.isTemporary === true,
        isNew: this.folder?.isNew === true && member.process === null,
        groups: this.#addresses,
        group: member.handle.group,
        isRestart: member.process !== null,
        timeOffset: this.#timeOffset,
      },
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
    const timeOffset = this.#timeOffset;
    await this.#until('the node to restart', () => {
      if (next?.failure) throw next.failure;
      const isBack =
        this.#plan.isGateway || (next?.role.serves === true && next.role.timeOffset >= timeOffset);
      return (next?.access && (isBack || !this.#hasMajority(member.handle.group))) || undefined;
    });
  }

  get #running(): Member[] {
    return this.#members.filter(({ process }) => process?.isRunning === true);
  }

  #runningIn(group: number): Member[] {
    return this.#running.filter(({ handle }) => handle.group === group);
  }

  #hasMajority(group: number): boolean {
    const { nodes } = this.#plan;
    const running = this.#runningIn(group).length;
    // A pair gets its third vote from a witness in a node of another group.
    const mayHaveWitness = nodes === 2 && this.#running.length > running;
    return (running + Number(mayHaveWitness)) * 2 > nodes;
  }

  #requireMajority(group: number): void {
    if (this.#hasMajority(group)) return;
    const { nodes, groups } = this.#plan;
    const running = `${this.#runningIn(group).length} of ${nodes} nodes run`;
    const where = groups > 1 ? ` in group ${group}` : '';
    throw new Failure('NO_MAJORITY', `There is no leader${where}: ${running}. Restart another`);
  }

  #changed(): void {
    this.#access ??= this.#members[0]?.process?.access ?? null;
    this.#spreadTime();
    // Followers and later groups come first, because their connections survive the death of `leader()`.
    const rank = ({ process }: Member): number =>
      process?.role.serves !== true ? 2 : Math.sign(process.role.leadsTerm);
    const targets = this.#running
      .filter(({ process }) => process?.access !== null)
      .sort((a, b) => rank(a) - rank(b) || b.handle.group - a.handle.group)
      .map(({ handle }) => handle.port);
    if (this.#access !== null) this.#balancer?.route({ targets, bind: this.#access.bind });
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
    const text = `Waited ${this.#plan.timeout} ms for ${what}. Raise startTimeout, or pass a log function to see why`;
    return new Failure('TIMEOUT', [text, ...warnings].join('\n'));
  }

  #endpointAt(port: number): Endpoint {
    const { host = LOOPBACK, password = '' } = this.#access ?? {};
    const scheme = this.#plan.ports.has('port') ? 'redis' : 'rediss';
    const login = password === '' ? '' : `default:${percentEncoded(password)}@`;
    return {
      host,
      port,
      url: `${scheme}://${login}${host.includes(':') ? `[${host}]` : host}:${port}`,
    };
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

function badArgument(rule: string, value: unknown): Failure {
  return new Failure('BAD_ARGUMENT', `${rule}, not ${inspect(value)}`);
}

function stopped(): Failure {
  return new Failure('STOPPED', 'The server has been stopped');
}

/** `bytes` has one byte per character. */
function percentEncoded(bytes: string): string {
  const encoded = (char: string): string => `%${Buffer.from(char, 'latin1').toString('hex')}`;
  return bytes.replace(/[^\w.~-]/g, (char) => encoded(char).toUpperCase());
}
