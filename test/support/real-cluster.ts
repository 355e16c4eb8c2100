import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { eventually } from '../../examples/support/eventually.ts';
import { RealNode, SERVER } from './real-node.ts';

export { ROOT } from '../checkout.ts';
export { RealNode, SERVER } from './real-node.ts';
export { eventually };

/** Among the words for a cluster's nodes: each gets a free `raft.standalone-port`. */
export const OWN_STANDALONE_PORT = '<standalone port>';

/**
 * Below the system's ephemeral ports: no outgoing connection can take the port of a node that is down.
 * The gaps are for the further ports of `balsa-cluster`, which lie 1,000 and 3,000 above its main ones.
 */
const PORT_RANGES = Array.from({ length: 9 }, (_, i) => 11_000 + 2000 * i);
const BLOCKS_PER_RANGE = 20;
const BLOCK_PORTS = 50;
/** What is left of this process's last block. */
let block = { next: 0, end: 0 };
let lastGiven = Promise.resolve(0);

export function listenOn(port: number): Promise<net.Server | null> {
  return new Promise((resolve) => {
    const server = net.createServer((socket) => socket.destroy());
    server.once('error', () => resolve(null));
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => resolve(server));
  });
}

export async function isFree(port: number): Promise<boolean> {
  const server = await listenOn(port);
  if (server !== null) await new Promise((resolve) => server.close(resolve));
  return server !== null;
}

/** A process owns a block until it ends, by listening on the block's first port. */
async function claimBlock(): Promise<typeof block> {
  for (;;) {
    const range = PORT_RANGES[randomInt(PORT_RANGES.length)] ?? 0;
    const first = range + randomInt(BLOCKS_PER_RANGE) * BLOCK_PORTS;
    const lock = await listenOn(first);
    lock?.unref();
    if (lock !== null) return { next: first + 1, end: first + BLOCK_PORTS };
  }
}

async function takePorts(count: number): Promise<number> {
  for (;;) {
    if (block.next + count > block.end) block = await claimBlock();
    const ports = Array.from({ length: count }, () => block.next++);
    const areFree = await Promise.all(ports.map(isFree));
    if (!areFree.includes(false)) return ports[0] ?? 0;
  }
}

/** The first of `count` consecutive free loopback ports, which no other running test is given. */
export function freePort(count = 1): Promise<number> {
  // One after the other, or each would claim a block.
  lastGiven = lastGiven.then(() => takePorts(count));
  return lastGiven;
}

export function temporaryFolder(prefix: string): string {
  return mkdtempSync(path.join(os.tmpdir(), `balsa-${prefix}-`));
}

/** Waits until the node has noticed that its leader is gone. Commands it relays before that are lost. */
export async function missesLeader(node: RealNode): Promise<void> {
  const { raft_current_term: term } = await node.info('raft_general');
  await eventually('the follower to miss its leader', async () => {
    const info = await node.info('raft_general');
    const missing = info['raft_leader_id'] === '-1' || info['raft_current_term'] !== term;
    return missing ? true : undefined;
  });
}

/** Several balsa processes on this machine, formed into a cluster as a person would do it. */
export class RealCluster {
  readonly nodes: RealNode[];
  readonly folder: string;
  #program = SERVER;

  private constructor(nodes: RealNode[], folder: string) {
    this.nodes = nodes;
    this.folder = folder;
  }

  /** `extra`: command line words for every node; `password`: what this cluster's clients log in with. */
  static async start(
    size: number,
    extra: readonly string[] = [],
    password: string | null = null,
    program = SERVER,
  ): Promise<RealCluster> {
    const cluster = new RealCluster([], temporaryFolder('cluster'));
    cluster.#program = program;
    try {
      await cluster.#launch(size, extra, password);
      await cluster.form();
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  /** Running nodes that belong to no cluster yet. */
  static async unformed(size: number, extra: readonly string[] = []): Promise<RealCluster> {
    const cluster = new RealCluster([], temporaryFolder('cluster'));
    await cluster.#launch(size, extra, null);
    return cluster;
  }

  async #launch(size: number, extra: readonly string[], password: string | null): Promise<void> {
    for (let i = 0; i < size; i++) await this.#addNode(extra, password);
    await Promise.all(this.nodes.map((node) => node.start()));
  }

  /** Makes one cluster of the nodes, which run and belong to none yet. */
  async form(): Promise<void> {
    const [first, ...others] = this.nodes;
    await first?.call('RAFT.CLUSTER', 'INIT');
    for (const node of others) {
      await node.call('RAFT.CLUSTER', 'JOIN', `127.0.0.1:${first?.port}`);
    }
    await this.voting(this.nodes.length);
    await this.converged();
  }

  async #addNode(extra: readonly string[], password: string | null): Promise<RealNode> {
    const port = await freePort();
    const standalonePort = extra.includes(OWN_STANDALONE_PORT) ? await freePort() : 0;
    const words = extra.flatMap((word) =>
      word === OWN_STANDALONE_PORT ? ['--raft.standalone-port', `${standalonePort}`] : [word],
    );
    const node = new RealNode(port, path.join(this.folder, `node${this.nodes.length + 1}`), words);
    node.standalonePort = standalonePort;
    node.password = password;
    node.program = this.#program;
    this.nodes.push(node);
    return node;
  }

  /** One more process, not started and not joined; it stops with the cluster. */
  newcomer(extra: readonly string[] = []): Promise<RealNode> {
    return this.#addNode(extra, this.nodes[0]?.password ?? null);
  }

  get running(): RealNode[] {
    return this.nodes.filter((node) => node.process !== null && !node.paused);
  }

  get ports(): number[] {
    return this.nodes.map((node) => node.port);
  }

  get standalonePorts(): number[] {
    return this.nodes.map((node) => node.standalonePort);
  }

  /** Waits until the leader counts `count` voters. */
  async voting(count: number): Promise<void> {
    await eventually(`${count} voting nodes`, async () => {
      const leader = await this.leader();
      const info = await leader.info('raft_general');
      return info['raft_num_voting_nodes'] === String(count) ? true : undefined;
    });
  }

  /** The running node that leads; if two say so, the one with the higher term. */
  leader(timeoutMs?: number): Promise<RealNode> {
    return eventually(
      'a leader',
      async () => {
        let best: RealNode | undefined;
        let bestTerm = -1;
        for (const node of this.running) {
          const info = await node.info('raft_general').catch(() => ({}) as Record<string, string>);
          const term = Number(info['raft_current_term']);
          if (info['raft_role'] !== 'leader' || term <= bestTerm) continue;
          best = node;
          bestTerm = term;
        }
        return best;
      },
      timeoutMs,
    );
  }

  /** The running nodes that do not lead, once all of them know the leader. */
  async followers(): Promise<RealNode[]> {
    const leader = await this.leader();
    const id = await leader.id();
    const others = this.running.filter((node) => node !== leader);
    for (const node of others) {
      await eventually(`node ${node.port} to follow ${leader.port}`, async () => {
        const info = await node.info('raft_general');
        if (info['raft_state'] === 'uninitialized') return true;
        return info['raft_leader_id'] === String(id) ? true : undefined;
      });
    }
    return others;
  }

  /** A node that does not lead, and knows the leader. */
  async follower(): Promise<RealNode> {
    const [follower] = await this.followers();
    if (follower === undefined) throw new Error('only the leader runs');
    return follower;
  }

  /** Waits until all running nodes have applied everything that any of them has; returns that index. */
  converged(timeoutMs?: number): Promise<number> {
    return eventually(
      'all nodes to have applied the same',
      async () => {
        const applied = new Set<string>();
        for (const node of this.running) {
          const info = await node.info('raft');
          if (info['raft_state'] === 'loading') return undefined;
          applied.add(info['raft_last_applied_index'] ?? '');
          applied.add(info['raft_current_index'] ?? '');
        }
        return applied.size === 1 ? Number([...applied][0]) : undefined;
      },
      timeoutMs,
    );
  }

  /** The digest of all running nodes at the same index; rejects if they differ. */
  async digest(): Promise<string> {
    return eventually('digests at the same index', async () => {
      const replies = await Promise.all(
        this.running.map((node) => node.call('RAFT.DEBUG', 'DIGEST')),
      );
      const pairs = replies.map((reply) => (Array.isArray(reply) ? reply.map(String) : []));
      if (new Set(pairs.map(([, index]) => index)).size !== 1) return undefined;
      const digests = [...new Set(pairs.map(([digest]) => digest))];
      if (digests.length !== 1) throw new Error(`digests differ: ${pairs.join(' | ')}`);
      return digests[0];
    });
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop('SIGKILL')));
    rmSync(this.folder, { recursive: true, force: true });
  }
}
