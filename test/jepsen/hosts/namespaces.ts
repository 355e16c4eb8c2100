import { spawnSync } from 'node:child_process';
import { leftovers, PREFIX } from '../leftovers.ts';
import type { Direction, Host, Hosts, Trouble } from './hosts.ts';

/** The namespaces have a network of their own, so no real address can be meant. */
const SUBNET = '10.88.0';
const HUB_ADDRESS = `${SUBNET}.254`;
const PORT = 6379;
/** Per second, on a slow link: not every kernel can delay packets, but all can drop what is too much. */
const SLOW_BYTES = 400_000;

function run(command: string, ...words: readonly string[]): string | null {
  const { status, stderr, error } = spawnSync(command, words);
  if (error !== undefined) return error.message;
  return status === 0 ? null : stderr.toString().trim() || `${command} ended with ${status}`;
}

/** Runs a command that has to succeed. */
function must(command: string, ...words: readonly string[]): void {
  const problem = run(command, ...words);
  if (problem !== null) throw new Error(`${[command, ...words].join(' ')}: ${problem}`);
}

/** Why there can be no namespaces here; null if there can. */
export function noNamespaces(): string | null {
  if (process.platform !== 'linux') return 'namespaces exist only on Linux';
  if (process.getuid?.() !== 0) return 'namespaces need root';
  const name = `${PREFIX}-${process.pid}-probe`;
  const problem =
    run('ip', 'netns', 'add', name) ??
    run('ip', 'netns', 'exec', name, 'nft', 'add', 'table', 'inet', 'probe');
  run('ip', 'netns', 'delete', name);
  return problem;
}

/** Those of a run, and of runs that were killed. */
export function removeNamespaces(owner: number): void {
  for (const name of leftovers('/run/netns', owner)) run('ip', 'netns', 'delete', name);
}

/** Makes the namespace in which the clients live, and returns its name. */
export function makeHub(): string {
  const hub = `${PREFIX}-${process.pid}-hub`;
  must('ip', 'netns', 'add', hub);
  must('ip', '-n', hub, 'link', 'set', 'lo', 'up');
  must('ip', '-n', hub, 'link', 'add', 'bridge', 'type', 'bridge');
  must('ip', '-n', hub, 'address', 'add', `${HUB_ADDRESS}/24`, 'dev', 'bridge');
  must('ip', '-n', hub, 'link', 'set', 'bridge', 'up');
  return hub;
}

/** Each node in a network namespace, all joined by a bridge: cuts are packets that the kernel drops. */
export class Namespaces implements Hosts {
  readonly about = 'network namespaces, joined by a bridge; cut links drop packets';
  readonly hosts: readonly Host[];
  readonly #prefix: string;

  /** To be called within the `hub`. */
  constructor(hub: string, count: number) {
    this.#prefix = hub.slice(0, hub.lastIndexOf('-'));
    this.hosts = Array.from({ length: count }, (_, i) => this.#add(hub, i + 1));
  }

  #add(hub: string, number: number): Host {
    const name = `n${number}`;
    const space = this.#space(name);
    const address = `${SUBNET}.${number}`;
    const port = `port${number}`;
    must('ip', 'netns', 'add', space);
    const peer = ['type', 'veth', 'peer', 'name', 'eth0', 'netns', space];
    must('ip', '-n', hub, 'link', 'add', port, ...peer);
    must('ip', '-n', hub, 'link', 'set', port, 'master', 'bridge', 'up');
    must('ip', '-n', space, 'address', 'add', `${address}/24`, 'dev', 'eth0');
    must('ip', '-n', space, 'link', 'set', 'eth0', 'up');
    must('ip', '-n', space, 'link', 'set', 'lo', 'up');
    const listens = { address, port: PORT };
    const prefix = ['ip', 'netns', 'exec', space];
    return { name, address, port: PORT, standalonePort: PORT + 1, listens, prefix };
  }

  #space(name: string): string {
    return `${this.#prefix}-${name}`;
  }

  #addressOf(name: string): string {
    return this.hosts.find((host) => host.name === name)?.address ?? '';
  }

  shape(directions: readonly Direction[]): void {
    for (const { name } of this.hosts) {
      const rules = directions
        .filter(({ to }) => to === name)
        .map(({ from, trouble }) => `ip saddr ${this.#addressOf(from)} ${ruleOf(trouble)}`);
      this.#filter(name, rules);
    }
  }

  #filter(name: string, rules: readonly string[]): void {
    const chain = `chain input { type filter hook input priority 0; policy accept;\n${rules.join('\n')}\n}`;
    const script = `table inet jepsen {}\ndelete table inet jepsen\ntable inet jepsen {\n${chain}\n}\n`;
    const words = ['netns', 'exec', this.#space(name), 'nft', '-f', '-'];
    const { status, stderr } = spawnSync('ip', words, { input: script });
    if (status !== 0) throw new Error(`nft on ${name}: ${stderr}`);
  }

  reset(one: string, other: string): void {
    const address = this.#addressOf(other);
    run('ip', 'netns', 'exec', this.#space(one), 'ss', '-K', 'dst', address);
  }

  close(): void {
    this.shape([]);
  }
}

function ruleOf(trouble: Trouble): string {
  switch (trouble.kind) {
    case 'cut':
      return 'drop';
    case 'lossy':
      return `numgen random mod 100 < ${trouble.percent} drop`;
    case 'slow':
      return `limit rate over ${SLOW_BYTES} bytes/second burst 20000 bytes drop`;
  }
}
