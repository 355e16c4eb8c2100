import { randomUUID } from 'node:crypto';
import { splitLine } from '../config/words.ts';
import type { PortName, StartOptions } from './api.ts';
import { Failure } from './failure.ts';

const MAX_NODES = 9;
const MAX_GROUPS = 16;
const MAX_PORT = 65_535;
const START_TIMEOUT = 60_000;
/** The longest delay of Node's timers. */
const MAX_TIMEOUT = 2 ** 31 - 1;

export const PORT_NAMES: readonly PortName[] = [
  'port',
  'tls-port',
  'http-port',
  'raft.sentinel-port',
  'raft.standalone-port',
];
/** Directives of several words, which may be repeated. */
export const LINES: readonly string[] = ['user', 'rename-command', 'loadmodule'];
/** What makes several nodes one cluster, or must differ between them. */
const OF_ONE_NODE = ['raft.peers', 'raft.addr', 'raft.id', 'raft.init', 'raft.witness'];
const OFF_FOR_SEVERAL = [
  'pidfile',
  'cluster-announce-ip',
  'cluster-announce-hostname',
  'cluster-announce-port',
  'cluster-announce-tls-port',
  'replica-announce-port',
  'slave-announce-port',
];
/** With these, nodes may be unable to log in to each other by `requirepass`. */
const OTHER_LOGINS = ['user', 'aclfile', 'include', 'masterauth', 'primaryauth', 'masterauth-file'];
/** URLs name the first of these that is open. */
const URL_PORTS: readonly PortName[] = ['raft.standalone-port', 'port', 'tls-port'];

/** What clients and other libraries call an option, and its name here. */
const MISTAKEN_NAMES: ReadonlyMap<string, string> = new Map([
  ['host', 'bind'],
  ['password', 'requirepass'],
  ['node', 'nodes'],
  ['replicas', 'nodes'],
  ['group', 'groups'],
  ['shards', 'groups'],
]);

export type Ports = Partial<Record<PortName, number>>;
export type Value = string | readonly string[];

/** The options of `start()`, checked as far as the server does not check them itself. */
export interface Plan {
  /** The one process is a gateway of a cluster that runs elsewhere. */
  readonly isGateway: boolean;
  readonly groups: number;
  /** How many nodes each group has. */
  readonly nodes: number;
  readonly dir: string | undefined;
  readonly log: StartOptions['log'];
  readonly timeout: number;
  readonly ports: ReadonlyMap<PortName, number | 'auto'>;
  /** The port that URLs name. */
  readonly urlPort: PortName;
  /** Parameters that an included file may override. */
  readonly defaults: ReadonlyMap<string, Value>;
  /** All other parameters, as in redis.conf. */
  readonly parameters: ReadonlyMap<string, Value>;
}

export function readOptions(options: StartOptions): Plan {
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    throw bad('start() takes an object of options, such as { dir }');
  const {
    nodes = 1,
    groups = 1,
    dir,
    log,
    startTimeout: timeout = START_TIMEOUT,
    ...others
  } = options;
  if (!isBetween(nodes, 1, MAX_NODES)) throw bad(`nodes must be an integer from 1 to ${MAX_NODES}`);
  if (!isBetween(groups, 1, MAX_GROUPS))
    throw bad(`groups must be an integer from 1 to ${MAX_GROUPS}`);
  if (!isBetween(timeout, 1, MAX_TIMEOUT))
    throw bad(`startTimeout must be an integer from 1 to ${MAX_TIMEOUT}`);
  if (dir !== undefined && (typeof dir !== 'string' || dir === ''))
    throw bad('dir must be a path. Leave it out for temporary data');
  if (log !== undefined && typeof log !== 'function') throw bad('log must be a function');
  const parameters = readParameters(others);
  checkFixed(parameters);
  const isGateway = parameters.has('gateway');
  if (isGateway) checkGateway(options, parameters);
  for (const name of LINES)
    if ([parameters.get(name) ?? []].flat().some((line) => splitLine(line) === null))
      throw bad(`${name} has unbalanced quotes. Write it as a line of redis.conf`);
  const count = groups * nodes;
  if (count > 1) checkShared(parameters, groups);
  const ports = takePorts(parameters);
  const urlPort = URL_PORTS.find((name) => ports.has(name)) ?? 'port';
  checkRanges(ports, urlPort, count);
  // Cluster clients need main ports, where each node answers for its own group.
  if (groups > 1 && urlPort !== 'raft.standalone-port')
    ports.set('raft.standalone-port', ports.get(urlPort) ?? 'auto').set(urlPort, 'auto');
  const defaults = new Map<string, Value>();
  // Groups log in to each other all the time, also after a client has changed the users.
  if (groups > 1 || (nodes > 1 && OTHER_LOGINS.some((name) => parameters.has(name))))
    defaults.set('raft.cluster-password', randomUUID());
  if (!isGateway && !mayBeKnown({ parameters, ports, dir }))
    defaults.set('raft.founding-delay', '0').set('raft.address-change-delay', '0');
  return {
    isGateway,
    groups,
    nodes,
    dir,
    log,
    timeout,
    ports,
    urlPort: groups > 1 ? 'raft.standalone-port' : urlPort,
    defaults,
    parameters,
  };
}

function readParameters(options: object): Map<string, Value> {
  const parameters = new Map<string, Value>();
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined) continue;
    const meant = MISTAKEN_NAMES.get(name);
    if (meant !== undefined) throw bad(`Unknown option '${name}'. Use ${meant}`);
    if (!/^[a-z][a-z0-9._-]*$/.test(name))
      throw bad(`Unknown option '${name}'. Parameters are in lower case, as in 'maxmemory-policy'`);
    parameters.set(name, Array.isArray(value) ? value.map(textOf(name)) : textOf(name)(value));
  }
  return parameters;
}

function checkFixed(parameters: ReadonlyMap<string, Value>): void {
  if ((parameters.get('standalone') ?? 'yes') !== 'yes')
    throw bad('standalone cannot be turned off: url is a standalone port');
  if (Number(parameters.get('raft.standalone-port')) === 0)
    throw bad('raft.standalone-port cannot be 0: url is a standalone port');
  if ((parameters.get('daemonize') ?? 'no') !== 'no')
    throw bad('daemonize cannot be turned on: the server ends with this program. Use balsa-server');
  if (['systemd', 'upstart'].includes(String(parameters.get('supervised'))))
    throw bad('supervised cannot be set: this program supervises the nodes. Use balsa-server');
}

function checkGateway(options: StartOptions, parameters: ReadonlyMap<string, Value>): void {
  // To the server an empty list means that it is a node, with a new and empty dataset.
  if (!/[^\s,]/.test(String(parameters.get('gateway'))))
    throw bad("gateway needs the address of a node, as in { gateway: ['10.0.0.1:5001'] }");
  for (const name of ['dir', 'nodes', 'groups'] as const)
    if (options[name] !== undefined)
      throw bad(
        `${name} cannot be set for a gateway, which is one process without data. Leave it out`,
      );
}

function checkShared(parameters: ReadonlyMap<string, Value>, groups: number): void {
  for (const name of OF_ONE_NODE)
    if (parameters.has(name))
      throw bad(`${name} cannot be set for several nodes. Leave it out, or start one node`);
  if (groups > 1 && parameters.has('raft.slot-config'))
    throw bad('raft.slot-config cannot be set for several groups: they share the slots evenly');
  for (const name of OFF_FOR_SEVERAL) {
    const value = String(parameters.get(name) ?? '');
    if (value !== '' && value !== '0')
      throw bad(`Several nodes cannot share the ${name} ${value}. Leave it out`);
  }
}

/** Moves the ports that are in use out of `parameters`. */
function takePorts(parameters: Map<string, Value>): Map<PortName, number | 'auto'> {
  const ports = new Map<PortName, number | 'auto'>();
  for (const name of PORT_NAMES) {
    const text = String(parameters.get(name) ?? (name === 'port' ? 'auto' : 0));
    parameters.delete(name);
    if (text !== 'auto' && !(/^\d+$/.test(text) && Number(text) <= MAX_PORT))
      throw bad(`${name} must be an integer from 0 to 65535 or 'auto', not '${text}'`);
    if (Number(text) !== 0) ports.set(name, text === 'auto' ? text : Number(text));
  }
  const standalone = ports.get('raft.standalone-port');
  if (standalone !== 'auto' && [ports.get('port'), ports.get('tls-port')].includes(standalone))
    ports.delete('raft.standalone-port');
  // To Redis port 0 means none, and to Node.js any. A server needs one.
  if (!ports.has('port') && !ports.has('tls-port')) ports.set('port', 'auto');
  return ports;
}

/** With several nodes, a number stands for as many ports, except that of the URL. */
function checkRanges(ports: Plan['ports'], urlPort: PortName, count: number): void {
  const users = new Map<number, PortName>();
  const why = count > 1 ? `, because ports count up for ${count} nodes` : '';
  for (const [name, given] of ports) {
    for (let i = 0; given !== 'auto' && i < (name === urlPort ? 1 : count); i++) {
      const other = users.get(given + i);
      if (given + i > MAX_PORT)
        throw bad(`${name} ${given} is too high${why}. Use a lower one, or 'auto'`);
      if (other !== undefined)
        throw bad(
          `${other} and ${name} both need port ${given + i}${why}. Change one, or use 'auto'`,
        );
      users.set(given + i, name);
    }
  }
}

/**
 * A new node waits a second for calls from a cluster whose member it was before it lost its files. That
 * is needed only if it has an address that nodes elsewhere may know.
 */
function mayBeKnown({
  parameters,
  ports,
  dir,
}: Pick<Plan, 'parameters' | 'ports' | 'dir'>): boolean {
  const isLasting = dir !== undefined && (ports.get('port') ?? ports.get('tls-port')) !== 'auto';
  return parameters.has('raft.peers') || (isLasting && parameters.has('bind'));
}

function textOf(name: string): (value: unknown) => string {
  return (value) => {
    if (typeof value === 'boolean') return value ? 'yes' : 'no';
    if (['string', 'number', 'bigint'].includes(typeof value)) return String(value);
    if (value?.constructor === Object)
      throw bad(`${name} cannot be an object. Options are not nested, as in { port: 6380 }`);
    throw bad(`${name} must be a string, a number, a boolean or an array of these`);
  };
}

function isBetween(value: number, min: number, max: number): boolean {
  return Number.isInteger(value) && value >= min && value <= max;
}

function bad(text: string): Failure {
  return new Failure('BAD_CONFIG', text);
}
