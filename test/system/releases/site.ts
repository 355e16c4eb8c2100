import { rmSync } from 'node:fs';
import type net from 'node:net';
import path from 'node:path';
import {
  eventually,
  listenOn,
  type RealNode,
  ROOT,
  temporaryFolder,
} from '../../support/real-cluster.ts';
import { REDIS_7, RedisProcess } from '../migration/redis-process.ts';
import type { Release } from './release.ts';
import { readValues, type Values } from './values.ts';

/** Holds the archives of several nodes, named `RELEASE.SHAPE.tar.gz`. */
export const CLUSTER_ARCHIVES: string = path.join(ROOT, 'test/system/releases/clusters');

/** Nodes store each other's addresses, so the ports are fixed. Listening on this one claims the next ten. */
const LOCK_PORT = 30_100;
const SOURCE_PORT = LOCK_PORT + 10;
const PATIENCE = 60_000;

export const at = ({ port }: { readonly port: number }): string => `127.0.0.1:${port}`;

/** The servers of one archive, each with a directory in one folder. */
export class Site {
  readonly folder: string = temporaryFolder('release');
  readonly nodes: RealNode[] = [];
  readonly release: Release;
  #lock: net.Server | undefined;
  #source: RedisProcess | undefined;

  private constructor(release: Release) {
    this.release = release;
  }

  /** A node for each list of options, not started yet. */
  static async claim(release: Release, options: readonly (readonly string[])[]): Promise<Site> {
    const site = new Site(release);
    const listen = async () => (await listenOn(LOCK_PORT)) ?? undefined;
    site.#lock = await eventually(`port ${LOCK_PORT} to be free`, listen, 5 * PATIENCE);
    for (const [i, words] of options.entries()) {
      const dir = path.join(site.folder, `node${i + 1}`);
      site.nodes.push(await release.node(dir, LOCK_PORT + 1 + i, words));
    }
    return site;
  }

  get running(): RealNode[] {
    return this.nodes.filter(({ process }) => process !== null);
  }

  async start(nodes: readonly RealNode[] = this.nodes): Promise<void> {
    await Promise.all(nodes.map((node) => node.start()));
  }

  async kill(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop('SIGKILL')));
  }

  /** Starts the Redis that the nodes follow, with the files in `source/`. */
  async startSource(): Promise<RedisProcess> {
    const options = ['--repl-diskless-sync-delay', '0'];
    this.#source = await RedisProcess.start(
      REDIS_7,
      options,
      path.join(this.folder, 'source'),
      SOURCE_PORT,
    );
    return this.#source;
  }

  /** The leaders of so many groups, once they serve and no slots are on their way. */
  leaders(groups: number): Promise<RealNode[]> {
    const find = async () => {
      const leaders: RealNode[] = [];
      for (const node of this.running) {
        if ((await node.info('raft'))['raft_is_witness'] === 'yes') continue;
        if (!(await slotFacts(node)).isLeader) continue;
        // A new leader knows of a move only when it has applied its log, which this read waits for.
        await node.call('DBSIZE');
        const { state } = await slotFacts(node);
        // A copy whose source has released nothing stays for a minute, and must not show meanwhile.
        if (state !== null && state.departure !== null) return undefined;
        leaders.push(node);
      }
      return leaders.length === groups ? leaders : undefined;
    };
    return eventually(`${groups} leaders`, find, PATIENCE);
  }

  /** The keys of all groups, and each group's users and functions. A key in two groups is an error. */
  async values(groups: number): Promise<Values> {
    const probes = [
      ['ACL', 'LIST'],
      ['FUNCTION', 'LIST', 'WITHCODE'],
    ];
    const leaders = await this.leaders(groups);
    const all = await Promise.all(leaders.map((node) => readValues(node, probes)));
    const entries = all.flatMap(({ keys }) => Object.entries(keys));
    const keys = Object.fromEntries(entries);
    if (Object.keys(keys).length < entries.length) throw new Error('two groups have the same key');
    return { keys, probes: all.flatMap((one) => one.probes) };
  }

  async close(): Promise<void> {
    await Promise.all([this.kill(), this.#source?.stop()]);
    rmSync(this.folder, { recursive: true });
    await new Promise((resolve) => this.#lock?.close(resolve));
  }
}

export async function slotFacts(node: RealNode) {
  return JSON.parse(String(await node.call('RAFT.SLOTS', 'STATE')));
}
