import { isError, SimpleString } from '../../../src/resp/reply.ts';
import { Simulation } from '../machine/sim-world.ts';
import type { Outcome, SimClient, Words } from '../sim-client.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';

export const LOG_NAME = 'redisraft.db';
export const FIRST_SEGMENT = `${LOG_NAME}.0000000000.seg`;
export const MARK_NAME = `${LOG_NAME}.mark`;
export const MISCONF: string =
  'MISCONF The Raft log cannot be written: No space left on device. ' +
  'Writes are refused until there is space again.';
/** More than the zeros a log preallocates. */
export const LARGE = 'x'.repeat(300_000);

export interface Lines {
  readonly machine: string;
  readonly line: string;
}

export interface DiskCluster {
  readonly simulation: Simulation;
  readonly cluster: SimCluster;
  /** What the nodes logged, oldest first. */
  readonly lines: readonly Lines[];
}

/** A formed cluster of `size` nodes. */
export function diskCluster(
  seed: number,
  size: number,
  options: readonly string[] = [],
): DiskCluster {
  const lines: Lines[] = [];
  const simulation = new Simulation({
    seed,
    log: (machine, line) => lines.push({ machine, line }),
  });
  const cluster = new SimCluster(simulation, size, options);
  cluster.form();
  return { simulation, cluster, lines };
}

/** From now on no file of this node can grow, but preallocated space remains. */
export function fill(node: SimNode): void {
  const { disk } = node.machine;
  disk.limitSpace(disk.names.used());
}

/** The files of a node's log, by name. */
export function copyLog({ machine: { disk } }: SimNode): Map<string, Buffer> {
  const names = [...disk.names.folder('.', 'list').names.keys()];
  const own = names.filter((name) => /^redisraft\.db(\.idx|\.mark|\.next|\.\d+\.seg)?$/.test(name));
  return new Map(own.map((name) => [name, disk.contents(name) as Buffer]));
}

/** Replaces a node's log by a copy; an empty one deletes it. */
export function putLog(node: SimNode, copy: ReadonlyMap<string, Buffer>): void {
  for (const name of copyLog(node).keys()) node.machine.disk.remove(name);
  for (const [name, bytes] of copy) node.machine.disk.put(name, bytes);
}

export function empty(node: SimNode): void {
  node.machine.disk.limitSpace(null);
}

/** Sends a write that needs more than the preallocated space; `done` gets its outcome. */
export function sendLarge(
  client: SimClient,
  key: string,
  done: (outcome: Outcome) => void = () => {},
): void {
  client.send(['SET', key, LARGE], done);
}

export function isFull(node: SimNode): boolean {
  return node.server?.node.replica?.space.isFull === true;
}

/** The reply as text, errors included; otherwise 'unknown' or 'unsent'. */
export function told(outcome: Outcome): string {
  if (outcome.kind !== 'reply') return outcome.kind;
  const { reply } = outcome;
  return isError(reply) || reply instanceof SimpleString ? reply.text : String(reply);
}

/** Like {@link SimCluster.ask}, but for one node, and an error counts as an answer. */
export function askNode(
  cluster: SimCluster,
  node: SimNode,
  words: Words,
  maxTime = 20_000,
): string {
  const client = cluster.client([node.address], 0, false);
  let text: string | null = null;
  client.send(words, (outcome) => {
    text = told(outcome);
  });
  cluster.until(`${words.join(' ').slice(0, 60)} is answered`, () => text !== null, maxTime);
  client.close();
  return text ?? '';
}

export function leaderOf(cluster: SimCluster): SimNode {
  cluster.until('there is a leader that serves', () => {
    return cluster.leader()?.server?.node.replica?.servesReads === true;
  });
  const leader = cluster.leader();
  if (leader === undefined) throw new Error('no leader');
  return leader;
}

/** Runs until a node's process throws, as it does when it cannot go on; returns the message. */
export function untilItEnds(cluster: SimCluster, node: SimNode, maxTime = 20_000): string {
  const { simulation } = cluster;
  try {
    simulation.run(() => false, { maxTime: simulation.now + maxTime });
  } catch (error) {
    node.crash('kill');
    return error instanceof Error ? error.message : String(error);
  }
  throw new Error('the process goes on');
}
