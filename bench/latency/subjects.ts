import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type RealCluster, ROOT } from '../../test/support/real-cluster.ts';
import { RespClient } from '../../test/support/resp-client.ts';
import {
  type ClusterSide,
  countFrom,
  type Side,
  syncedBalsa,
  syncedRedis,
} from '../compare/sides.ts';

const POLL_MS = 10;
const MAX_POLLS = 3000;

export interface Servers extends Side {
  /** Null unless they survive the loss of a node. */
  readonly cluster: RealCluster | null;
  findLeader(): Promise<number>;
  /** How many snapshots each node has taken; of Redis, the rewrites of its append-only file. */
  countSnapshots(): Promise<number[]>;
  takeSnapshots(): Promise<unknown>;
}

/** What is measured: Redis, or a build of balsa on one Node.js. */
export interface Subject {
  readonly name: string;
  start(): Promise<Servers>;
}

export const REDIS: Subject = {
  name: 'Redis',
  async start() {
    const side = await syncedRedis();
    const client = await RespClient.connect(side.port);
    return {
      ...side,
      cluster: null,
      findLeader: async () => side.port,
      countSnapshots: async () => [Number((await client.info('persistence'))['aof_rewrites'])],
      // It refuses only if a rewrite is already running.
      takeSnapshots: () => client.call('BGREWRITEAOF'),
    };
  },
};

/** Unlike `RealCluster.leader`, it keeps its connections and its pace, so it also dates an election. */
async function findLeader(cluster: RealCluster): Promise<number> {
  let port = 0;
  await Promise.any(
    cluster.running.map(async (node) => {
      const client = await node.client();
      for (let i = 0; i < MAX_POLLS && port === 0; i++) {
        if ((await client.info('raft_general'))['raft_role'] === 'leader') port = node.port;
        else await sleep(POLL_MS);
      }
      client.close();
    }),
  );
  if (port === 0) throw new Error('No leader was elected');
  return port;
}

type StartCluster = (nodes: number, program: string) => Promise<ClusterSide>;

async function startBalsa(
  program: string,
  searchPath: string,
  start: StartCluster,
): Promise<Servers> {
  // bin/balsa-server runs the first `node` on the PATH, also when a node is restarted.
  process.env['PATH'] = searchPath;
  const side = await start(countFrom('NODES', 3), program);
  const { nodes } = side.cluster;
  return {
    ...side,
    cluster: nodes.length >= 3 ? side.cluster : null,
    findLeader: () => findLeader(side.cluster),
    countSnapshots: () =>
      Promise.all(
        nodes.map(async (node) => Number((await node.info('raft'))['raft_snapshots_created'])),
      ),
    async takeSnapshots() {
      for (const node of nodes) await node.call('RAFT.DEBUG', 'COMPACT');
    },
  };
}

/** Each of these built checkouts on each of these `node` programs. */
export function balsaSubjects(
  builds: readonly string[],
  runtimes: readonly string[],
  start: StartCluster = syncedBalsa,
): Subject[] {
  return builds.flatMap((build) => {
    const program = path.resolve(build, 'bin/balsa-server');
    if (!existsSync(program))
      throw new Error(`${program} does not exist. List built checkouts in BUILDS`);
    const label = path.relative(ROOT, build) === '' ? 'balsa' : path.basename(build);
    return runtimes.map((runtime) => {
      if (path.basename(runtime) !== 'node')
        throw new Error(`RUNTIMES has ${runtime}. List programs that are named node`);
      const ask = (what: string): string => execFileSync(runtime, ['-p', what]).toString().trim();
      const searchPath =
        path.dirname(ask('process.execPath')) + path.delimiter + process.env['PATH'];
      return {
        name: `${label} on Node ${Number.parseInt(ask('process.versions.node'), 10)}`,
        start: () => startBalsa(program, searchPath, start),
      };
    });
  });
}
