import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Prng } from '../../src/base/prng.ts';
import { checkErrors, type Mode } from './checkers/errors.ts';
import type { Ground } from './faults/fault.ts';
import type { Violation } from './history.ts';
import type { Hosts } from './hosts/hosts.ts';
import { makeFolder } from './leftovers.ts';
import { LinkTroubles } from './links.ts';
import { Load } from './load.ts';
import { Nemesis } from './nemesis.ts';
import type { Options } from './options.ts';
import { type Preparation, prepare } from './preparation.ts';
import { doubtsAbout } from './proof.ts';
import type { RunRecord } from './record.ts';
import { REGIONS } from './regions.ts';
import { Balsa } from './systems/balsa.ts';
import { gatewaysOf } from './systems/gateways.ts';
import { Given } from './systems/given.ts';
import type { Node } from './systems/node.ts';
import { Redis } from './systems/redis.ts';
import { Sharded } from './systems/sharded.ts';
import type { System } from './systems/system.ts';
import type { Workload } from './workload.ts';
import { makeWorkload, WORKLOADS } from './workloads/workloads.ts';

/** Ms that a worker rests: enough operations to find what is wrong, and few enough to check. */
const PACE = 4;
/** Small, so that snapshots and cut logs are part of every run. */
const LOG_BYTES = '1000000';

/** Servers that are not ours may have a fault at any time. */
const UNKNOWN_FAULTS = { name: 'unknown', start: 0, end: Number.POSITIVE_INFINITY };

/** What a run has around it. `hosts`: null for servers that run already. */
export interface Surroundings {
  readonly options: Options;
  readonly hosts: Hosts | null;
  isInterrupted(): boolean;
}

/** One workload against a fresh system, with faults, and the verdict. */
export async function run(name: string, around: Surroundings): Promise<RunRecord> {
  // The process that watches over this one removes it if this one cannot.
  const folder = makeFolder(process.ppid);
  const { options, hosts } = around;
  const preparation = prepare(options.faults, hosts?.hosts ?? [], folder);
  const system = systemFor(around, folder, preparation);
  const gateways = options.hasGateways ? await gatewaysOf(system.nodes, folder) : [];
  try {
    await start(system, gateways);
    return await new Run(name, around, { folder, system, gateways, preparation }).go();
  } finally {
    await Promise.all([...gateways, ...system.nodes].map((node) => node.stop('SIGKILL')));
    preparation.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Nodes that end at their start say why. */
async function start(system: System, gateways: readonly Node[]): Promise<void> {
  try {
    await system.start();
    await Promise.all(gateways.map((gateway) => gateway.start().then(() => gateway.order('PING'))));
  } catch (error) {
    const last = [...system.nodes, ...gateways].flatMap((node) => node.surprises);
    throw new Error([`the run cannot begin: ${error}`, ...last].join('\n'));
  }
}

function systemFor(
  { options, hosts }: Surroundings,
  folder: string,
  { environment }: Preparation,
): System {
  if (hosts === null) return new Given(options.servers ?? []);
  if (options.system === 'redis') return new Redis(hosts, folder);
  const words = options.log === 'small' ? ['--raft.log-max-file-size', LOG_BYTES] : [];
  if (options.proxy !== 'some') words.push('--raft.follower-proxy', 'yes');
  if (options.proxy === 'reads') words.push('--raft.follower-reads', 'yes');
  const { planted, isStandalone } = options;
  const leaderZone = options.hasRegions ? REGIONS[0] : undefined;
  const setup = { hosts, folder, words, environment, planted, isStandalone, leaderZone };
  return options.groups === 1 ? new Balsa(setup) : new Sharded(setup, options.groups);
}

interface Stage {
  readonly folder: string;
  readonly system: System;
  /** If there are any, clients use only these. */
  readonly gateways: readonly Node[];
  readonly preparation: Preparation;
}

class Run {
  readonly #around: Surroundings;
  readonly #stage: Stage;
  readonly #workload: Workload<unknown>;
  readonly #load: Load;
  readonly #nemesis: Nemesis;
  readonly #startedAt = new Date();

  constructor(name: string, around: Surroundings, stage: Stage) {
    this.#around = around;
    this.#stage = stage;
    const { system, gateways, preparation } = stage;
    const addresses = gateways.length > 0 ? gateways.map(({ host }) => host) : system.addresses;
    const { seed, clients: workers, time, every, isStandalone } = around.options;
    this.#workload = makeWorkload(name, addresses, isStandalone);
    this.#load = new Load({ workload: this.#workload, addresses, workers, pace: PACE, seed });
    this.#nemesis = new Nemesis(
      this.#ground(new Prng(seed, WORKLOADS.indexOf(name))),
      preparation.faults,
      () => this.#load.now(),
      { time: time * 1000, every: every === null ? null : every * 1000 },
    );
  }

  get #servers(): readonly Node[] {
    return [...this.#stage.system.nodes, ...this.#stage.gateways];
  }

  #ground(random: Prng): Ground {
    const { system, folder } = this.#stage;
    const { hosts } = this.#around;
    return {
      random,
      folder,
      nodes: system.nodes,
      links: hosts === null ? { trouble: () => () => {} } : new LinkTroubles(hosts),
      leader: async () => {
        const { node } = await system.leader();
        const leader = system.nodes.find((one) => one.name === node) ?? system.nodes[0];
        if (leader === undefined) throw new Error('there are no nodes');
        return leader;
      },
      coordinators: () => this.#servers.filter(({ name }) => this.#load.hasClientAt(name)),
      loseClients: () => this.#load.loseClients(random),
      promote: () => system.promote(),
      move: () => system.move?.(random) ?? Promise.reject(new Error('there is one group')),
      recover: () => system.recover(),
      expel: (node) => system.expel(node),
      join: (node) => system.join(node),
      wipe: (node) => system.wipe?.(node) ?? Promise.reject(new Error('nodes cannot be replaced')),
      readmit: async () => system.readmit?.(),
    };
  }

  async go(): Promise<RunRecord> {
    const { system } = this.#stage;
    const load = this.#load;
    await load.start();
    const end = this.#around.options.time * 1000;
    const isOver = (): boolean => this.#around.isInterrupted() || load.now() >= end;
    const watching = load.watch(() => system.leader());
    await Promise.all([this.#nemesis.rage(isOver), until(isOver)]);
    const duration = load.now();
    const wrong: string[] = [];
    await system.recover().catch((error: Error) => wrong.push(error.message));
    await load.stop();
    await watching;
    const unread = await load.finish();
    if (wrong.length === 0) {
      wrong.push(...(await system.inspect().catch((error: Error) => [error.message])));
    }
    wrong.push(...this.#servers.flatMap((node) => node.surprises));
    const record = this.#record(duration, wrong);
    const doubts = doubtsAbout(record, this.#around.options.faults.length, unread);
    return { ...record, violations: [...record.violations, ...doubts] };
  }

  #record(duration: number, wrong: readonly string[]): RunRecord {
    const { options, hosts } = this.#around;
    const { system, gateways, preparation } = this.#stage;
    const workload = this.#workload;
    const { operations, leaders } = this.#load;
    const { disturbances } = this.#nemesis;
    const workers = Array.from({ length: options.clients }, (_, i) => i);
    const readsLocally = workers.some((i) => workload.readsLocally?.(i));
    const mode: Mode = {
      system: hosts === null ? 'unknown' : options.system,
      // READONLY asks for redirects.
      isProxied: options.isStandalone || (options.proxy !== 'some' && !readsLocally),
      hasBoundedReads: options.hasRegions && readsLocally,
      isStandalone: options.isStandalone,
    };
    const ofNodes = wrong.map((text): Violation => ({ name: 'nodes', text, operations: [] }));
    return {
      workload: workload.name,
      faults: preparation.faults.map((fault) => fault.name),
      seed: options.seed,
      command: options.command(workload.name),
      startedAt: this.#startedAt,
      duration,
      electionTimeout: system.electionTimeout,
      nodes: [...system.addresses, ...gateways].map(({ name }) => name),
      operations,
      describe: ({ action }) => workload.describe(action),
      isWrite: ({ action }) => workload.writes(action),
      spans: this.#nemesis.spans,
      leaders,
      violations: [
        ...workload.check(operations, hosts === null ? [UNKNOWN_FAULTS] : disturbances),
        ...checkErrors(operations, disturbances, mode),
        ...ofNodes,
      ],
      notes: [
        hosts?.about ?? 'servers that ran already',
        ...preparation.notes,
        ...this.#nemesis.problems,
      ],
    };
  }
}

async function until(isOver: () => boolean): Promise<void> {
  while (!isOver()) await sleep(100);
}
