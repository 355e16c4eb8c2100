import type { Replica } from '../../../src/replica/replica.ts';
import { isError } from '../../../src/resp/reply.ts';
import type { Simulation } from '../machine/sim-world.ts';
import type { SimClient, Words } from '../sim-client.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';

/** Two data members, and a witness as the last node. */
export class WitnessCluster extends SimCluster {
  constructor(simulation: Simulation, options: readonly string[] = []) {
    super(simulation, 3, (i) => (i === 2 ? [...options, '--raft.witness', 'yes'] : options));
  }

  get witness(): SimNode {
    return this.node(2);
  }

  /** A client with several addresses knows the data members only. */
  override client(...[given, ...rest]: Parameters<SimCluster['client']>): SimClient {
    const all = given ?? this.nodes.map(({ address }) => address);
    const { host } = this.witness.address;
    return super.client(all.length === 1 ? all : all.filter((at) => at.host !== host), ...rest);
  }

  override get isConverged(): boolean {
    const leader = this.leader()?.server?.node.replica ?? null;
    return this.nodes.every(({ server }) => {
      const member = server?.node.member ?? null;
      if (leader === null || member === null || member.snapshots.isLoading) return false;
      const { last } = leader.raft;
      return member.leader === leader.self && member.applied === last && member.raft.last === last;
    });
  }

  override get digests(): string[] {
    return super.digests.slice(0, 2);
  }
}

export function memberOf(node: SimNode): Replica {
  const member = node.server?.node.member ?? null;
  if (member === null) throw new Error(`${node.machine.name} is no member`);
  return member;
}

export function nameOf({ address }: SimNode): string {
  return `${address.host}:${address.port}`;
}

/** What one node answers, without following redirects: the text of an error, or the reply. */
export function said(cluster: SimCluster, node: SimNode, ...words: Words): string {
  const client = cluster.client([node.address], 0, false);
  let text: string | null = null;
  client.send(words, (outcome) => {
    if (outcome.kind !== 'reply') text = outcome.kind;
    else {
      const { reply } = outcome;
      const hasText =
        isError(reply) || (typeof reply === 'object' && reply !== null && 'text' in reply);
      text = String(hasText ? reply.text : reply);
    }
  });
  cluster.until(`${words.join(' ')} is answered`, () => text !== null);
  client.close();
  return text ?? '';
}

/** Sets `key:from` and the keys that follow, each to 100 bytes. */
export function fill(cluster: SimCluster, at: SimNode, from: number, count: number): void {
  const client = cluster.client([at.address]);
  for (let i = from; i < from + count; i++) cluster.ask(client, ['SET', `key:${i}`, textOf(i)]);
  client.close();
}

export function textOf(i: number): string {
  return String(i).padEnd(100, '.');
}
