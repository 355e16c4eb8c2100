import { randomUUID } from 'node:crypto';
import path from 'node:path';
import type { PortName, StartOptions } from './api.ts';
import { Failure } from './failure.ts';
import { LOOPBACK, type ReservedPorts } from './ports.ts';

const MAX_NODES = 9;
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
const LINES: readonly string[] = ['user', 'rename-command', 'loadmodule'];
/** What makes several nodes one cluster, or must differ between them. */
const OF_ONE_NODE = ['raft.peers', 'raft.addr', 'raft.id', 'raft.init', 'raft.witness'];
const FILES_OF_ONE_NODE = ['unixsocket', 'pidfile', 'raft.log-filename'];

export type Ports = Partial<Record<PortName, number>>;
type Value = string | readonly string[];

/** The options of `start()`, checked as far as the server does not check them itself. */
export interface Plan {
  readonly count: number;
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
  const { nodes: count = 1, dir, log, startTimeout: timeout = START_TIMEOUT, ...others } = options;
  if (!isBetween(count, 1, MAX_NODES)) throw bad(`nodes must be an integer from 1 to ${MAX_NODES}`);
  if (!isBetween(timeout, 1, MAX_TIMEOUT))
    throw bad(`startTimeout must be an integer from 1 to ${MAX_TIMEOUT}`);
  if (dir !== undefined && (typeof dir !== 'string' || dir === ''))
    throw bad('dir must be a path. Leave it out for temporary data');
  if (log !== undefined && typeof log !== 'function') throw bad('log must be a function');
  const parameters = new Map<string, Value>();
  for (const [name, value] of Object.entries(others)) {
    if (value === undefined) continue;
    if (!/^[a-z][a-z0-9._-]*$/.test(name))
      throw bad(`Unknown option '${name}'. Parameters are in lower case, as in 'maxmemory-policy'`);
    parameters.set(name, Array.isArray(value) ? value.map(textOf(name)) : textOf(name)(value));
  }
  checkFixed(parameters);
  if (count > 1) checkShared(parameters);
  const ports = takePorts(parameters);
  const urlPort = (['raft.standalone-port', 'port'] as const).find((name) => ports.has(name));
  const defaults = new Map<string, Value>();
  // With ACL users, nodes cannot log in to each other by `requirepass`.
  if (count > 1 && ['user', 'aclfile', 'include'].some((name) => parameters.has(name)))
    defaults.set('raft.cluster-password', randomUUID());
  if (!mayBeKnown({ parameters, ports, dir }))
    defaults.set('raft.founding-delay', '0').set('raft.address-change-delay', '0');
  return { count, dir, log, timeout, ports, urlPort: urlPort ?? 'tls-port', defaults, parameters };
}

function checkFixed(parameters: ReadonlyMap<string, Value>): void {
  if ((parameters.get('standalone') ?? 'yes') !== 'yes')
    throw bad('standalone cannot be turned off: url is a standalone port');
  if (Number(parameters.get('raft.standalone-port')) === 0)
    throw bad('raft.standalone-port cannot be 0: url is a standalone port');
  if ((parameters.get('daemonize') ?? 'no') !== 'no')
    throw bad('daemonize cannot be turned on: the server ends with this program. Use balsa-server');
}

function checkShared(parameters: ReadonlyMap<string, Value>): void {
  for (const name of OF_ONE_NODE)
    if (parameters.has(name)) throw bad(`${name} cannot be set for several nodes. Use nodes: 1`);
  for (const name of FILES_OF_ONE_NODE) {
    const file = String(parameters.get(name) ?? '');
    // A relative pidfile is in the working directory, and the other two are in each node's dir.
    if (name === 'pidfile' ? file !== '' : path.isAbsolute(file))
      throw bad(`Several nodes cannot share the ${name} ${file}`);
  }
}

/** Moves the ports that are in use out of `parameters`. */
function takePorts(parameters: Map<string, Value>): Plan['ports'] {
  const ports = new Map<PortName, number | 'auto'>();
  for (const name of PORT_NAMES) {
    const text = String(parameters.get(name) ?? (name === 'port' ? 'auto' : 0));
    parameters.delete(name);
    if (text !== 'auto' && !(/^\d+$/.test(text) && Number(text) <= 65535))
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

/**
 * Each node's ports. With several nodes, the number given for the URL's port is the load balancer's,
 * and any other number counts up from node to node.
 */
export async function choosePorts(plan: Plan, reserved: ReservedPorts): Promise<Ports[]> {
  const all: Ports[] = [];
  for (let i = 0; i < plan.count; i++) {
    const ports: Ports = {};
    for (const [name, given] of plan.ports) {
      const isFree = given === 'auto' || (plan.count > 1 && name === plan.urlPort);
      ports[name] = isFree ? await reserved.take() : given + i;
    }
    all.push(ports);
  }
  return all;
}

/** The command line of the node with the ports `own`, in a cluster with the ports `all`. */
export function commandLine(plan: Plan, dir: string, own: Ports, all: readonly Ports[]): string[] {
  const { parameters } = plan;
  const addressOf = (ports: Ports): string => `${LOOPBACK}:${ports.port ?? ports['tls-port']}`;
  // Later lines win.
  const lines = new Map<string, Value>([['include', []], ...parameters]);
  lines.set('standalone', 'yes').set('dir', dir);
  for (const name of PORT_NAMES) lines.set(name, String(own[name] ?? 0));
  lines.set('raft.standalone-port', String(own[plan.urlPort]));
  if (all.length > 1)
    lines.set('raft.addr', addressOf(own)).set('raft.peers', all.map(addressOf).join(','));
  return [...plan.defaults, ...lines].flatMap(([name, value]) => {
    const values = [value].flat();
    if (LINES.includes(name)) return values.map((line) => `--${name} ${line}`);
    const joined = name === 'include' ? values : [values.join(' ')];
    return joined.map((text) => `--${name} ${quoted(text)}`);
  });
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

/** One word of redis.conf, whatever it holds. */
function quoted(text: string): string {
  const escaped = (char: string): string =>
    `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`;
  return `"${text.replace(/["\\]|[^ -\uffff]/g, escaped)}"`;
}

function textOf(name: string): (value: unknown) => string {
  return (value) => {
    if (typeof value === 'boolean') return value ? 'yes' : 'no';
    if (['string', 'number', 'bigint'].includes(typeof value)) return String(value);
    throw bad(`${name} must be a string, a number, a boolean or an array of these`);
  };
}

function isBetween(value: number, min: number, max: number): boolean {
  return Number.isInteger(value) && value >= min && value <= max;
}

function bad(text: string): Failure {
  return new Failure('BAD_CONFIG', text);
}
