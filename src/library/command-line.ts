/** Turns the plan of a server into the ports and parameters of each node. */
import { addressText } from '../base/address.ts';
import type { Ownership } from '../base/ownership.ts';
import { LINES, type Plan, PORT_NAMES, type Ports, type Value } from './options.ts';
import { LOOPBACK, type ReservedPorts } from './ports.ts';

/** What an included file may say of its one server. It does not apply to several nodes. */
const UNSET: readonly (readonly [string, string])[] = [
  ['pidfile', ''],
  ['raft.id', '0'],
  ['raft.init', 'no'],
  ['raft.witness', 'no'],
  ['cluster-announce-tls-port', '0'],
  ['replica-announce-port', '0'],
];

/**
 * Each node's ports. With several nodes, the number given for the URL's port is the load balancer's,
 * and any other number counts up from node to node.
 */
export async function choosePorts(plan: Plan, reserved: ReservedPorts): Promise<Ports[]> {
  const count = plan.groups * plan.nodes;
  const all: Ports[] = [];
  for (let i = 0; i < count; i++) {
    const ports: Ports = {};
    for (const [name, given] of plan.ports) {
      const isFree = given === 'auto' || (count > 1 && name === plan.urlPort);
      ports[name] = isFree ? await reserved.take() : given + i;
    }
    all.push(ports);
  }
  return all;
}

export function addressesByGroup(
  { groups, nodes }: Plan,
  all: readonly Ports[],
): Ownership['groups'] {
  return Array.from({ length: groups }, (_, i) =>
    all.slice(i * nodes, (i + 1) * nodes).map(addressOf),
  );
}

function addressOf(ports: Ports): Ownership['groups'][number][number] {
  return { host: LOOPBACK, port: ports.port ?? ports['tls-port'] ?? 0 };
}

/** The command line of the node with this `dir` and the ports `own`. */
export function commandLine(
  plan: Plan,
  dir: string,
  own: Ports,
  server: Pick<Ownership, 'dir' | 'groups' | 'group'>,
): string[] {
  // Later lines win.
  const lines = new Map<string, Value>([['include', []], ...plan.parameters]);
  if (!plan.isGateway) lines.set('standalone', 'yes').set('dir', dir);
  if (plan.log !== undefined && !lines.has('logfile')) lines.set('logfile', '');
  for (const name of PORT_NAMES) lines.set(name, String(own[name] ?? 0));
  if (!plan.isGateway) lines.set('raft.standalone-port', String(own[plan.urlPort]));
  if (plan.groups * plan.nodes > 1) {
    for (const [name, value] of UNSET) lines.set(name, value);
    const peers = server.groups[server.group]?.map((address) => addressText(address)) ?? [];
    lines.set('raft.addr', addressText(addressOf(own))).set('raft.peers', peers.join(','));
  }
  if (plan.groups > 1) {
    lines.set('raft.slot-config', '');
    if (!lines.has('cluster-enabled')) lines.set('cluster-enabled', 'yes');
  }
  // Included files are looked up in the `dir` that precedes them.
  const first = plan.isGateway ? [] : [['dir', server.dir] as const];
  return [...first, ...plan.defaults, ...lines].flatMap(([name, value]) => {
    const values = [value].flat();
    if (LINES.includes(name)) return values.map((line) => `--${name} ${line}`);
    const joined = name === 'include' ? values : [values.join(' ')];
    return joined.map((text) => `--${name} ${quoted(text)}`);
  });
}

/** One word of redis.conf, whatever it holds. */
function quoted(text: string): string {
  const escaped = (char: string): string =>
    `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`;
  return `"${text.replace(/["\\]|[^ -\uffff]/g, escaped)}"`;
}
