import { readdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ROOT } from '../../checkout.ts';
import { SERVER } from '../../support/real-node.ts';
import type { Host, Hosts } from '../hosts/hosts.ts';
import type { LeaderChange } from '../record.ts';
import { REGIONS, regionOf } from '../regions.ts';
import { type Fields, infoOf, type Launch, Node } from './node.ts';
import { cannot, type System } from './system.ts';

const RECOVERY_PATIENCE = 90_000;

export interface BalsaOptions {
  readonly hosts: Hosts;
  readonly folder: string;
  /** More words for the command line of every node. */
  readonly words: readonly string[];
  /** Environment of a node, asked for at each start. */
  readonly environment: (host: Host) => Readonly<Record<string, string>>;
  /** A module that spoils the server, to see whether the run finds it. */
  readonly planted: string | null;
  /** Clients use the standalone ports. */
  readonly isStandalone?: boolean;
  /** With it the nodes are in regions. The first one in each votes, and the others are readers. */
  readonly leaderZone?: string;
}

/** What the leader had applied when all nodes first followed it. Under load, distant ones always lag. */
interface Goal {
  index?: number;
}

async function erase(node: Node): Promise<void> {
  await node.stop('SIGKILL');
  // The folder itself may be a disk of its own.
  for (const file of readdirSync(node.folder)) {
    rmSync(path.join(node.folder, file), { recursive: true, force: true });
  }
}

/** A cluster of balsa nodes. Every other node relays commands; the rest answer MOVED. */
export class Balsa implements System {
  readonly electionTimeout = 1000;
  readonly nodes: readonly Node[];
  readonly addresses: readonly Host[];
  readonly #options: BalsaOptions;
  /** Who led when {@link leader} was last asked. */
  #leads: string | null = null;

  constructor(options: BalsaOptions) {
    this.#options = options;
    this.addresses = options.hosts.hosts.map((host) =>
      options.isStandalone ? { ...host, port: host.standalonePort } : host,
    );
    this.nodes = options.hosts.hosts.map(
      (host, i) =>
        new Node(host, path.join(options.folder, host.name), () => this.#launch(host, i % 2 === 0)),
    );
  }

  #launch(host: Host, relays: boolean): Launch {
    const { planted, words, environment, isStandalone } = this.#options;
    const { listens } = host;
    const own = [
      ...['--port', String(listens.port), '--bind', listens.address, '--protected-mode', 'no'],
      ...['--dir', path.join(this.#options.folder, host.name)],
      ...['--raft.addr', `${host.address}:${host.port}`],
      ...(isStandalone ? ['--raft.standalone-port', String(host.standalonePort)] : []),
      // The keys of scripts must stay in several groups, or no transaction would cross them.
      ...(isStandalone ? ['--raft.auto-placement', 'no'] : []),
      ...this.#regionWords(host),
      ...['--raft.follower-proxy', relays ? 'yes' : 'no', ...words],
    ];
    const start =
      planted === null ? [SERVER] : ['--import', planted, path.join(ROOT, 'dist/src/main.js')];
    return {
      program: process.execPath,
      words: [...start, ...own],
      environment: environment(host),
    };
  }

  #regionWords(host: Host): string[] {
    const { leaderZone } = this.#options;
    if (leaderZone === undefined) return [];
    const votes = this.#voters.some((node) => node.host === host);
    return [
      ...['--availability-zone', regionOf(host), '--raft.leader-zone', leaderZone],
      ...['--raft.quorum-reads', 'lease', '--raft.reader', votes ? 'no' : 'yes'],
    ];
  }

  get #voters(): readonly Node[] {
    return this.#options.leaderZone ? this.nodes.slice(0, REGIONS.length) : this.nodes;
  }

  readonly promote: () => Promise<never> = cannot('promote: its nodes elect their leader');

  async start(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.start()));
    const failures = this.nodes.flatMap(({ surprises }) => surprises);
    if (failures.length > 0) throw new Error(failures.join('\n'));
    const [first, ...others] = this.nodes;
    if (first === undefined) throw new Error('a cluster needs nodes');
    await first.order('RAFT.CLUSTER', 'INIT');
    for (const node of others) await this.join(node);
    await this.recover();
  }

  async join(node: Node): Promise<void> {
    const others = this.nodes
      .filter((other) => other !== node)
      .map(({ host }) => `${host.address}:${host.port}`);
    await node.order('RAFT.CLUSTER', 'JOIN', ...others);
  }

  async expel(node: Node): Promise<void> {
    const { raft_node_id: id = '' } = await infoOf(node, 'raft_general');
    const leader = this.nodes.find(({ name }) => name === this.#leads) ?? node;
    const { raft_num_voting_nodes: voters } = await infoOf(leader, 'raft_general');
    // A newcomer that does not vote yet could never go on alone.
    if (voters === '1') throw new Error('the only node that votes has to stay');
    // A node that learns of its removal ends by itself.
    node.mayEnd = true;
    await leader.order('RAFT.NODE', 'REMOVE', id);
    await erase(node);
  }

  async wipe(node: Node): Promise<void> {
    const { raft_num_voting_nodes: voters } = await infoOf(node, 'raft_general');
    if (!(Number(voters) >= 3)) throw new Error('the other voters would be no majority');
    await erase(node);
  }

  /** `hasHosts`: other groups can host a witness. */
  readmit(hasHosts = false): Promise<void> {
    return this.#until('all vote again', async () => {
      const infos = await Promise.all(this.nodes.map((node) => infoOf(node, 'raft')));
      const needsWitness = hasHosts && this.nodes.length === 2;
      const isWhole = (info: Fields): boolean =>
        info['raft_is_voting'] === 'yes' &&
        info['raft_storage_status'] === 'ok' &&
        (!needsWitness || info['raft_witness_status'] === 'ok');
      const late = this.#voters.filter((_, i) => !isWhole(infos[i]));
      return late.map(({ name }) => `${name} lacks its vote or its witness`).join(', ');
    });
  }

  async leader(): Promise<Omit<LeaderChange, 'at'>> {
    const said = await Promise.all(
      this.nodes
        .filter((node) => node.isUp)
        .map(async (node) => {
          const info = await infoOf(node, 'raft_general').catch((): Fields => ({}));
          const term = Number(info['raft_current_term'] ?? 0);
          return { node: info['raft_role'] === 'leader' ? node.name : null, term };
        }),
    );
    const leaders = said.filter(({ node }) => node !== null).sort((a, b) => b.term - a.term);
    const [leader] = leaders;
    this.#leads = leader?.node ?? null;
    return leader ?? { node: null, term: Math.max(0, ...said.map(({ term }) => term)) };
  }

  recover(): Promise<void> {
    const goal: Goal = {};
    return this.#until('come together again', () => this.#unsettled(goal));
  }

  /** Starts and joins nodes until `obstacle` is empty. */
  async #until(goal: string, obstacle: () => Promise<string>): Promise<void> {
    const deadline = performance.now() + RECOVERY_PATIENCE;
    let last = '';
    while (performance.now() < deadline) {
      await Promise.all(this.nodes.map((node) => node.start()));
      last = await obstacle().catch((error: Error) => error.message);
      if (last === '') return;
      await this.#joinEmpty().catch(() => {});
      await sleep(200);
    }
    throw new Error(`the nodes did not ${goal}: ${last}`);
  }

  /** A node that was taken out, and could not join again because of another fault, has no cluster. */
  async #joinEmpty(): Promise<void> {
    for (const node of this.nodes) {
      const { raft_state: state } = await infoOf(node, 'raft');
      if (state === 'uninitialized') await this.join(node);
    }
  }

  /** Empty if all nodes have their votes, follow one leader, and have reached the goal. */
  async #unsettled(goal: Goal): Promise<string> {
    const infos = await Promise.all(this.nodes.map((node) => infoOf(node, 'raft')));
    const values = (field: string): string[] => [
      ...new Set(infos.map((info) => info[field] ?? '')),
    ];
    const leaders = infos.filter((info) => info['raft_role'] === 'leader').length;
    if (leaders !== 1) return `${leaders} leaders`;
    for (const field of ['raft_leader_id', 'raft_current_term']) {
      if (values(field).length !== 1) return `${field} is ${values(field).join(', ')}`;
    }
    const applied = values('raft_last_applied_index').map(Number);
    goal.index ??= Math.max(...applied);
    if (Math.min(...applied) < goal.index) return `the applied indexes are ${applied.join(', ')}`;
    // A witness may vote too.
    const [voting = ''] = values('raft_num_voting_nodes');
    return Number(voting) >= this.#voters.length ? '' : `${voting} nodes vote`;
  }

  async inspect(): Promise<readonly string[]> {
    const deadline = performance.now() + RECOVERY_PATIENCE;
    while (performance.now() < deadline) {
      const replies = await Promise.all(
        this.nodes.map(async (node) => String(await node.call('RAFT.DEBUG', 'DIGEST'))),
      );
      const pairs = replies.map((reply) => reply.split(','));
      if (new Set(pairs.map(([, index]) => index)).size !== 1) continue;
      if (new Set(pairs.map(([digest]) => digest)).size === 1) return [];
      const told = this.nodes.map(({ name }, i) => `${name} ${pairs[i]?.[0]}`);
      return [`the data of the nodes differs: ${told.join(', ')}`];
    }
    return ['the nodes never stood at the same entry'];
  }
}
