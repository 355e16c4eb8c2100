import { spawnSync } from 'node:child_process';
import { Etcd3 } from 'etcd3';
import { launch } from '../../test/support/launch.ts';
import { eventually, freePort, temporaryFolder } from '../../test/support/real-cluster.ts';
import type { Side } from './sides.ts';

const PROGRAM: string = process.env['ETCD'] || 'etcd';
/** It keeps every version of a key, and refuses writes beyond its quota, which is 2 GB by default. */
const QUOTA_BYTES: number = 8 * 1024 ** 3;

/** Null if etcd is not installed. */
export function etcdVersion(): string | null {
  const { status, stdout } = spawnSync(PROGRAM, ['--version'], { encoding: 'utf8' });
  return status === 0 ? (/\d+\.\d+\.\d+/.exec(stdout)?.[0] ?? null) : null;
}

function url(port: number): string {
  return `http://127.0.0.1:${port}`;
}

/** A client with a connection of its own. */
export function etcdClient(port: number): Etcd3 {
  return new Etcd3({ hosts: url(port), grpcOptions: { 'grpc.use_local_subchannel_pool': 1 } });
}

async function leads(port: number): Promise<boolean> {
  const client = etcdClient(port);
  try {
    const { leader, header } = await client.maintenance.status();
    return leader === header.member_id;
  } catch {
    return false;
  } finally {
    client.close();
  }
}

/** An etcd cluster on the loopback interface, with its default settings but for the quota. */
export async function syncedEtcd(nodes: number): Promise<Side> {
  const members: { readonly name: string; readonly port: number; readonly peer: string }[] = [];
  for (let i = 1; i <= nodes; i++) {
    members.push({ name: `node${i}`, port: await freePort(), peer: url(await freePort()) });
  }
  const cluster = members.map(({ name, peer }) => `${name}=${peer}`).join(',');
  const running = members.map(({ name, port, peer }) => {
    const dir = temporaryFolder('etcd');
    const options = `--name ${name} --initial-cluster ${cluster} --quota-backend-bytes ${QUOTA_BYTES}
      --listen-client-urls ${url(port)} --advertise-client-urls ${url(port)}
      --listen-peer-urls ${peer} --initial-advertise-peer-urls ${peer}`;
    const etcd = launch([PROGRAM, ...options.split(/\s+/), '--data-dir', dir], {
      temporaryFolder: dir,
    });
    return { port, pid: etcd.pid, stop: () => etcd.stop() };
  });
  const leader = await eventually('a leader of etcd', async () => {
    for (const node of running) if (await leads(node.port)) return node;
    return undefined;
  });
  return {
    port: leader.port,
    pids: [leader, ...running.filter((node) => node !== leader)].map(({ pid }) => pid),
    async stop() {
      for (const node of running) await node.stop();
    },
  };
}
