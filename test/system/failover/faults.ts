import { setTimeout as sleep } from 'node:timers/promises';
import type { Test } from 'tap';
import {
  eventually,
  OWN_STANDALONE_PORT,
  RealCluster,
  type RealNode,
} from '../../support/real-cluster.ts';

/** How often each scenario kills the leader, and at least how often it transfers leadership. */
export const FAILOVERS: number = Number(process.env['FAILOVERS'] ?? 1);

/** For anything that must happen in the end. Only a failing test waits this long. */
export const PATIENCE = 60_000;

/** A node is ready if it is no further behind the leader than this. */
const CATCH_UP_MS = 100;

/** Unset: the promise is tested with the server's default. */
const ELECTION_HOLD = process.env['ELECTION_HOLD'];

/** Frequent snapshots keep restarts short, and failovers meet them. */
export const NODE_OPTIONS: readonly string[] = [
  ...['--raft.log-max-file-size', '256kb'],
  ...(ELECTION_HOLD === undefined ? [] : ['--raft.election-hold', ELECTION_HOLD]),
];

/** Three nodes until the end of `t`. */
export async function threeNodes(t: Test, proxy: 'yes' | 'no'): Promise<RealCluster> {
  const options = ['--raft.follower-proxy', proxy, OWN_STANDALONE_PORT];
  const cluster = await RealCluster.start(3, [...options, ...NODE_OPTIONS]);
  t.teardown(() => cluster.stop());
  return cluster;
}

/** Resolves once every count has grown by `step`. */
export async function progress(
  what: string,
  counts: () => readonly number[],
  step: number,
): Promise<void> {
  const before = [...counts()];
  const hasGrown = (count: number, i: number): boolean => count >= (before[i] ?? 0) + step;
  await eventually(`${what} to go on`, () => counts().every(hasGrown) || undefined, PATIENCE);
}

/** Prints the figures of a full run; the runner shows no comments. */
export function report(t: Test, faults: object, lines: readonly string[]): void {
  const text = [`${t.name} (${faults})`, ...lines].join('\n  ');
  if (process.env['FULL'] === 'yes') console.log(text);
  else t.comment(text);
}

/** Changes a cluster's leader. Each method returns when all three nodes are ready again. */
export class Faults {
  kills = 0;
  transfers = 0;
  readonly #cluster: RealCluster;
  readonly #spared: readonly RealNode[];

  /** The `spared` nodes may lead, but are never killed. */
  constructor(cluster: RealCluster, spared: readonly RealNode[] = []) {
    this.#cluster = cluster;
    this.#spared = spared;
  }

  /** Transfers leadership to the next node in turn. */
  async transfer(): Promise<void> {
    const { nodes } = this.#cluster;
    await eventually(
      'a leadership transfer',
      async () => {
        const leader = await this.#cluster.leader();
        const next = nodes[(nodes.indexOf(leader) + 1) % nodes.length];
        return leader.call('RAFT.TRANSFER_LEADER', String(await next?.id()));
      },
      PATIENCE,
    );
    this.transfers++;
    await this.whole();
  }

  /**
   * Kills the leader, after transfers to a node that is not spared. Every second one restarts at once,
   * so that it may take part in the election.
   */
  async kill(onDeath: () => void = () => {}): Promise<void> {
    let leader = await this.#cluster.leader(PATIENCE);
    while (this.#spared.includes(leader)) {
      await this.transfer();
      leader = await this.#cluster.leader(PATIENCE);
    }
    await leader.stop('SIGKILL');
    onDeath();
    if (++this.kills % 2 === 1) await this.#cluster.leader(PATIENCE);
    await leader.start();
    await this.whole();
  }

  /** Stops a node with SIGTERM and starts it again. Returns its exit code. */
  async restart(node: RealNode): Promise<number | null> {
    const code = await node.stop('SIGTERM');
    await node.start();
    await this.whole();
    return code;
  }

  /** A node that is still replaying its log would stall all clients if it became leader. */
  async whole(): Promise<void> {
    const areReady = async (): Promise<true | undefined> => {
      const now = await (await this.#cluster.leader()).info('raft');
      const isReady = (info: Record<string, string>): boolean =>
        info['raft_state'] === 'up' &&
        info['raft_leader_id'] === now['raft_node_id'] &&
        Number(info['raft_last_applied_index']) >= Number(now['raft_commit_index']);
      await sleep(CATCH_UP_MS);
      const infos = await Promise.all(this.#cluster.nodes.map((node) => node.info('raft')));
      return infos.every(isReady) || undefined;
    };
    await eventually('all nodes to be ready', areReady, 3 * PATIENCE);
  }

  toString(): string {
    return `${this.kills} leader kills, ${this.transfers} transfers`;
  }
}
