import { existsSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { compiled } from '../checkout.ts';
import type { Fault, SystemName } from './faults/fault.ts';
import { FAULTS, faultsNamed } from './faults/faults.ts';
import { WORKLOADS } from './workloads/workloads.ts';

export interface Options {
  /** Seconds of each run. */
  readonly time: number;
  /** Seconds of a second run of each workload whose first has proved nothing; null: none. */
  readonly retry: number | null;
  readonly workloads: readonly string[];
  readonly faults: readonly Fault[];
  readonly seed: number;
  readonly nodes: number;
  readonly groups: number;
  readonly hosts: 'auto' | 'namespaces' | 'proxies';
  readonly system: SystemName;
  /** `host:port` of servers that run already; null: start some. */
  readonly servers: readonly string[] | null;
  readonly clients: number;
  /** Seconds between the beginnings of two faults; null: at random. */
  readonly every: number | null;
  readonly report: string;
  readonly planted: string | null;
  readonly proxy: 'some' | 'all' | 'reads';
  /** Clients use the standalone ports or gateways, and transactions span slots. */
  readonly isStandalone: boolean;
  readonly hasGateways: boolean;
  readonly hasRegions: boolean;
  readonly log: 'small' | 'default';
  /** What to type to repeat the run of one workload. */
  command(workload: string): string;
}

const HELP = `make jepsen [NAME=value ...]

Real servers, real partitions, and a verdict: whether what clients saw can be true of a
strongly consistent system. Writes a page for each run, and ends with 1 if one found a
violation, or 3 if one proved nothing.

  TIME=60              seconds of each run
  RETRY=180            seconds of a second run, if one proves nothing; without it there is none
  WORKLOAD=appends     what clients do; several with commas, or all:
                       ${WORKLOADS.join(', ')}
  FAULTS=all           by name or first word, with commas; none
  SEED=1               repeats the choice of faults and operations
  NODES=5 CLIENTS=10   how many
  GROUPS=1             a sharded cluster; NODES= is the total, by default three for each group
  EVERY=10             seconds from one fault to the next; without it as chance has it
  HOSTS=auto           namespaces (root, Linux) or proxies
  PROXY=some           every other node proxies; all; reads: all, and followers answer reads
  STANDALONE=no        yes: clients use the standalone ports, and appends, banks and leases span slots
  GATEWAYS=no          yes: the same through two gateways, which reach all nodes as clients do
  REGIONS=no           yes: three regions 20, 70 and 140 ms apart, through proxies. Groups have
                       preferred zones and lease reads; their members beyond the third are readers
  LOG=small            1 MB, so that every run has snapshots; default: the server's own limit
  SERVERS=host:port,…  tests servers that run already; faults are up to you
  SYSTEM=balsa         redis: a primary with replicas, and a promotion
  REPORT=.jepsen       folder for the pages
  PLANTED=name         balsa with a fault that a run should find; see docs/jepsen.md

Faults:
${FAULTS.map(({ name, about }) => `  ${name.padEnd(19)}  ${about}`).join('\n')}
`;

/** The addresses of a network. */
const MAX_NODES = 250;

function whole(name: string, text: string, least: number, most = 1e9): number {
  const value = Number(text);
  if (Number.isInteger(value) && value >= least && value <= most) return value;
  throw new Error(`${name} must be a whole number from ${least} to ${most}, not '${text}'`);
}

function oneOf<T extends string>(name: string, text: string, values: readonly T[]): T {
  const found = values.find((value) => value === text);
  if (found !== undefined) return found;
  throw new Error(`${name} is one of ${values.join(', ')}, not '${text}'`);
}

function isYes(name: string, text: string): boolean {
  return oneOf(name, text || 'no', ['yes', 'no']) === 'yes';
}

function words(text: string): string[] {
  return text.split(',').filter((word) => word !== '');
}

/** The compiled module with this fault; see the folder. */
function plantedFile(name: string): string {
  const file = compiled(`test/jepsen/planted/${name}.ts`);
  if (!existsSync(file)) throw new Error(`there is no planted fault '${name}'`);
  return file;
}

const TEXT = { type: 'string' } as const;

const FLAGS = {
  help: { type: 'boolean' },
  time: { ...TEXT, default: '60' },
  retry: { ...TEXT, default: '' },
  workload: { ...TEXT, default: 'appends' },
  faults: { ...TEXT, default: 'all' },
  seed: { ...TEXT, default: '1' },
  nodes: { ...TEXT, default: '' },
  groups: { ...TEXT, default: '' },
  clients: { ...TEXT, default: '10' },
  every: { ...TEXT, default: '' },
  hosts: { ...TEXT, default: 'auto' },
  system: { ...TEXT, default: 'balsa' },
  servers: { ...TEXT, default: '' },
  report: { ...TEXT, default: '.jepsen' },
  proxy: { ...TEXT, default: '' },
  standalone: { ...TEXT, default: '' },
  gateways: { ...TEXT, default: '' },
  regions: { ...TEXT, default: '' },
  log: { ...TEXT, default: '' },
  planted: { ...TEXT, default: '' },
} as const;

/** Null: help was asked for, and is printed. Throws errors that name the wrong value. */
export function readOptions(args: readonly string[]): Options | null {
  const { values } = parseArgs({
    args: [...args],
    options: FLAGS,
  });
  if (values.help === true) {
    console.log(HELP);
    return null;
  }
  const workloads = values.workload === 'all' ? WORKLOADS : words(values.workload);
  const unknown = workloads.find((name) => !WORKLOADS.includes(name));
  if (unknown !== undefined) {
    throw new Error(`there is no workload '${unknown}'; there are ${WORKLOADS.join(', ')}`);
  }
  if (workloads.length === 0) throw new Error('WORKLOAD names none');
  const servers = words(values.servers);
  const system = oneOf('SYSTEM', values.system, ['balsa', 'redis']);
  const groups = whole('GROUPS', values.groups || '1', 1, system === 'balsa' ? MAX_NODES : 1);
  values.nodes ||= groups === 1 ? '5' : String(3 * groups);
  const hasRegions = isYes('REGIONS', values.regions);
  if (hasRegions && (system !== 'balsa' || servers.length > 0 || values.hosts === 'namespaces'))
    throw new Error('REGIONS=yes starts balsa behind proxies: leave out SYSTEM, SERVERS and HOSTS');
  if (hasRegions && values.hosts === 'auto') values.hosts = 'proxies';
  const hasGateways = isYes('GATEWAYS', values.gateways);
  if (hasGateways && (system !== 'balsa' || servers.length > 0))
    throw new Error('GATEWAYS=yes starts balsa with its gateways: leave out SYSTEM and SERVERS');
  return {
    hasRegions,
    hasGateways,
    groups,
    time: whole('TIME', values.time, 1),
    retry: values.retry === '' ? null : whole('RETRY', values.retry, 1),
    workloads,
    faults: faultsNamed(servers.length > 0 ? ['none'] : words(values.faults), system, groups),
    seed: whole('SEED', values.seed, 0),
    nodes: whole('NODES', values.nodes, groups, MAX_NODES),
    clients: whole('CLIENTS', values.clients, 1),
    every: values.every === '' ? null : whole('EVERY', values.every, 1),
    hosts: oneOf('HOSTS', values.hosts, ['auto', 'namespaces', 'proxies']),
    system,
    servers: servers.length > 0 ? servers : null,
    report: values.report,
    planted: values.planted === '' ? null : plantedFile(values.planted),
    proxy: oneOf('PROXY', values.proxy || 'some', ['some', 'all', 'reads']),
    isStandalone: isYes('STANDALONE', values.standalone) || hasGateways,
    log: oneOf('LOG', values.log || 'small', ['small', 'default']),
    command: (workload) => {
      const given = Object.entries({ ...values, workload }).filter(
        ([name, value]) => value !== '' && name !== 'report',
      );
      const settings = given.map(([name, value]) => `${name.toUpperCase()}=${value}`);
      return ['make jepsen', ...settings].join(' ');
    },
  };
}
