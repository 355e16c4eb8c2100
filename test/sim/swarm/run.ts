import { Prng } from '../../../src/base/prng.ts';
import type { SimMachine } from '../machine/sim-machine.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Availability } from './checks/availability.ts';
import { checkHolders } from './checks/holders.ts';
import { Needs } from './checks/needs.ts';
import { Observer } from './checks/observer.ts';
import { Reached } from './checks/reached.ts';
import { Conditions } from './conditions.ts';
import { Connection, type Result, shown } from './connection.ts';
import type { Scenario } from './feature.ts';
import { Fleet, type Node, type Settings } from './fleet.ts';
import type { Gateway } from './gateways/gateway.ts';
import { Probes } from './invariants/probes.ts';
import type { Applied } from './invariants/transactions.ts';
import { Keys } from './keys.ts';
import { Report } from './report.ts';
import { clockOffset } from './shapes.ts';
import { Tasks } from './tasks.ts';

/** Which promise was broken. `harness`: the search itself is at fault. */
export type Check =
  | 'invariant'
  | 'history'
  | 'holder'
  | 'ttl'
  | 'exit'
  | 'files'
  | 'recovery'
  | 'status'
  | 'error'
  | 'divergence'
  | 'log'
  | 'harness';

export interface Problem {
  readonly check: Check;
  readonly text: string;
  readonly at: number;
}

export interface RunOptions {
  /** Gets what the servers log and the operators do. */
  readonly log?: (line: string) => void;
  /** Called for each server before it starts, to plant a bug. */
  readonly plant?: (node: Node) => void;
  /** False: the invariants are not checked, which lets a test see what the other checks find. */
  readonly hasProbes?: boolean;
}

/** How far a run has come. All its sites share this. */
interface Progress {
  problem: Problem | null;
  quiet: { until: number; keepsFaults: boolean };
  isCalming: boolean;
  isEnding: boolean;
  machines: number;
}

/**
 * What the features of one run share. A further *site* is a run too, so that every fault can be aimed at it:
 * it has its own servers, conditions and checks, in the simulation of the first.
 */
export class Run {
  readonly scenario: Scenario;
  readonly simulation: Simulation;
  readonly tasks: Tasks;
  readonly fleet: Fleet;
  readonly conditions: Conditions;
  readonly availability: Availability = new Availability(this);
  readonly needs: Needs = new Needs(this);
  readonly reached: Reached;
  readonly report: Report;
  readonly observer: Observer;
  readonly keys: Keys = new Keys();
  readonly clientMachine: SimMachine;
  /** What has happened how often, to show that a search has done its work. */
  readonly counts: Record<string, number>;
  /** Called when an operator's command has been answered with OK. */
  readonly afterChange: (() => void)[] = [];
  /** Called for each new server, before it starts. */
  readonly beforeStart: ((node: Node) => void)[] = [];
  /** They get each line that a server logs. */
  readonly logReaders: ((line: string, server: string) => void)[] = [];
  /** They get each log entry, when the first member of its group has applied it. */
  readonly entryReaders: ((run: Run, entry: Applied) => void)[] = [];
  /** Called when the run is over, to undo what would outlast it. */
  readonly cleanups: (() => void)[] = [];
  /** The node that clients prefer. */
  home: Node | null = null;
  /** See {@link stir}. */
  stirredAt = 0;
  /** A member has been told to leave, so it may exit. */
  hasRemovals = false;
  /** Some files are damaged, perhaps unnoticed, so that no further copy may be lost. */
  isDamaged = false;
  /** The nodes whose files a fault has ever damaged. */
  readonly harmed: Set<Node> = new Set();
  readonly #options: RunOptions;
  readonly #random: Prng;
  readonly #states: Map<() => unknown, unknown> = new Map();
  readonly #resting: Set<() => void> = new Set();
  readonly #progress: Progress;
  readonly #probes: Probes | null;
  readonly #sites: Run[] = [];

  constructor(scenario: Scenario, options: RunOptions, site?: { of: Run; name: string }) {
    const first = site?.of;
    this.scenario = scenario;
    this.#options = options;
    this.#random = new Prng(1, scenario.seed);
    const log = (name: string, line: string): void => {
      this.say(`${name} ${line.trim()}`);
      const owner = this.#sites.find(({ fleet }) => fleet.at(name)) ?? this;
      for (const read of owner.logReaders) read(line, name);
    };
    this.#progress = first === undefined ? newProgress() : first.#progress;
    this.reached = first?.reached ?? new Reached(this);
    this.report = first?.report ?? new Report();
    this.counts = first?.counts ?? {};
    this.simulation =
      first?.simulation ?? new Simulation({ seed: scenario.seed, traceLines: 1, log });
    this.tasks =
      first?.tasks ?? new Tasks(this.simulation, (error) => this.fail('harness', stackOf(error)));
    this.conditions = new Conditions(() => this.now);
    this.clientMachine = first?.clientMachine ?? this.simulation.machine('clients');
    const probes = options.hasProbes === false ? null : new Probes(this);
    this.#probes = probes;
    this.fleet = new Fleet(this.simulation, site ? `${site.name}-` : '', {
      memberFound: (node, member, group) => probes?.attach(node, member, group),
      rewound: (group) => probes?.forget(group),
      slotsChanged: (group) => checkHolders(this, group),
      loadBegan: () => this.conditions.mark('load'),
      dataReplaced: (group) => this.keys.destroy((slot) => group.serves(slot)),
      followingBegan: () => this.conditions.mark('following'),
      diverged: (report) => this.fail('divergence', report),
    });
    this.observer = new Observer(this);
    if (scenario.clocks !== 'right') this.conditions.begin('wrong-clock');
    // Only `start()` accepts this setting, and its nodes share one machine.
    if ('enable-advance-time' in scenario.settings)
      this.beforeStart.push(({ machine }) => machine.useExactClock());
  }

  get nodesOfAllSites(): Node[] {
    return [this, ...this.#sites].flatMap(({ fleet }) => [...fleet.all, ...fleet.allGateways]);
  }

  get now(): number {
    return this.simulation.now;
  }

  /** The first one ends the run. */
  get problem(): Problem | null {
    return this.#progress.problem;
  }

  /** Until then clients and steps wait. With `keepsFaults`, the faults under way last as long. */
  get quiet(): Progress['quiet'] {
    return this.#progress.quiet;
  }

  set quiet(quiet: Progress['quiet']) {
    this.#progress.quiet = quiet;
  }

  /** Faults end, and no action begins. */
  get isCalming(): boolean {
    return this.#progress.isCalming;
  }

  set isCalming(isCalming: boolean) {
    this.#progress.isCalming = isCalming;
  }

  /** Clients end too. */
  get isEnding(): boolean {
    return this.#progress.isEnding;
  }

  set isEnding(isEnding: boolean) {
    this.#progress.isEnding = isEnding;
  }

  /** Another site, without servers yet. `kind` begins their names. */
  addSite(kind: string, own: Pick<Scenario, 'seed' | 'shape' | 'clocks' | 'settings'>): Run {
    const scenario = { ...own, hasHome: false, clients: [], steps: [] };
    const name = `${kind}${this.#sites.length + 1}`;
    const site = new Run(scenario, this.#options, { of: this, name });
    this.#sites.push(site);
    return site;
  }

  sleep(milliseconds: number): Promise<void> {
    return this.tasks.sleep(milliseconds);
  }

  /** Like {@link sleep}, but not beyond the end of the faults. */
  async hold(milliseconds: number): Promise<void> {
    const end = this.now + milliseconds;
    while (this.now < end && !this.isCalming)
      await this.sleep(Math.min(250, end - this.now + 1e-6));
    if (this.quiet.keepsFaults) await this.awaitActivity();
  }

  /** Waits for the end of a quiet stretch, if there is one. Returns how many ms that took. */
  async awaitActivity(): Promise<number> {
    const left = Math.max(0, this.quiet.until - this.now);
    if (left > 0) await this.sleep(left);
    return left;
  }

  /** Like {@link sleep}, but only until the next {@link stir}. */
  rest(milliseconds: number): Promise<void> {
    return this.tasks.wait((done) => {
      const wake = (): void => void (this.#resting.delete(wake) && done());
      this.#resting.add(wake);
      this.simulation.after(milliseconds, wake);
    });
  }

  /** Something is about to happen: wakes the clients, so that their commands meet it. */
  stir(): void {
    this.stirredAt = this.now;
    for (const wake of this.#resting) wake();
  }

  fail(check: Check, text: string): void {
    this.#progress.problem ??= { check, text, at: this.now };
  }

  say(text: string): void {
    this.#options.log?.(`${this.now.toFixed(1).padStart(9)} ${text}`);
  }

  count(what: string, more = 1): void {
    this.counts[what] = (this.counts[what] ?? 0) + more;
  }

  /** What all uses of a feature share in this run. `make` is called once. */
  state<T>(make: () => T): T {
    if (!this.#states.has(make)) this.#states.set(make, make());
    return this.#states.get(make) as T;
  }

  newMachine(kind: string): SimMachine {
    return this.simulation.machine(`${kind}${++this.#progress.machines}`);
  }

  /** A server with the scenario's settings. It has yet to be booted. */
  addNode(settings: Settings = {}, offset?: number): Node {
    const { scenario } = this;
    const clock =
      offset ?? (scenario.clocks === 'machines' ? clockOffset(this.#random) : undefined);
    const all = { 'cluster-enabled': 'yes', ...scenario.settings, ...settings };
    const node = this.fleet.add(all, clock === undefined ? {} : { clockOffset: clock });
    for (const call of this.beforeStart) call(node);
    this.#options.plant?.(node);
    return node;
  }

  /** It has yet to be booted. */
  addGateway(gateway: Gateway): void {
    this.fleet.allGateways.push(gateway);
    gateway.onServer = () => this.#probes?.attachGateway(gateway);
    this.#options.plant?.(gateway);
  }

  /** An operator's command over a new connection. The caller judges its errors. */
  async ask(node: Node, ...words: string[]): Promise<Result> {
    const connection = new Connection(this, this.#random, { node, client: 'operator' });
    const result = await connection.call(...words);
    connection.close();
    const said = result.error || JSON.stringify(result.value)?.slice(0, 100);
    this.say(`${node.name}> ${shown(words)}, since ${result.start.toFixed(0)}: ${said}`);
    if (/^ERR (internal|unknown command|syntax|wrong number)/.test(result.error))
      this.fail('error', `${result.error}, for ${shown(words)}`);
    if (result.value === 'OK' && !node.isForeign) for (const call of this.afterChange) call();
    return result;
  }
}

function newProgress(): Progress {
  const quiet = { until: 0, keepsFaults: false };
  return { problem: null, quiet, isCalming: false, isEnding: false, machines: 0 };
}

export function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
