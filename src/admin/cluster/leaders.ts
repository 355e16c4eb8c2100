import { isTransient } from '../../client/errors.ts';
import { isError } from '../../resp/reply.ts';
import { Unreachable } from '../connection.ts';
import { AdminError } from '../tools.ts';
import { ACT_MS, type Nodes } from './nodes.ts';
import { obstaclesOf } from './problems.ts';
import {
  askServer,
  type Cluster,
  type Group,
  serversOf,
  shortId,
  slotFacts,
  survey,
} from './survey.ts';

const MAX_REFUSALS = 200;
/** Milliseconds that a cluster gets to finish an election, or to spread news, before a check fails. */
const SETTLE_MS = 10_000;

/** The address of the member that leads now. A member that hangs does not delay the answer. */
export function findLeader(nodes: Nodes, { id, members }: Group): Promise<string> {
  // A restored copy has the group's id, but a cluster id of its own.
  const original = serversOf({ members })[0]?.status.raft.clusterId;
  const ifLeads = async (address: string): Promise<string> => {
    const { isLeader, state, status } = await slotFacts(nodes, address);
    const { clusterId } = status.raft;
    // A restored group that stops being sharded goes by its cluster id from then on.
    const hasId = state === null ? [id, original].includes(clusterId) : state.self === id;
    const isOfGroup = hasId && (original ?? clusterId) === clusterId;
    if (isLeader && isOfGroup) return address;
    throw new Unreachable(`${address} does not lead`);
  };
  return nodes.until(`a leader of group ${shortId(id)}`, () =>
    Promise.any(members.map(({ address }) => ifLeads(address))).catch(() => undefined),
  );
}

/** Runs an idempotent command on a group's leader, and again after an election, however long it takes. */
export async function onLeader(
  nodes: Nodes,
  group: Group,
  words: readonly string[],
): Promise<void> {
  for (let refusals = 0; ; refusals++) {
    const address = await findLeader(nodes, group);
    const reply = await nodes.call(address, words, ACT_MS).catch((error: unknown) => {
      if (error instanceof Unreachable) return error;
      throw error;
    });
    if (!(reply instanceof Unreachable) && !isError(reply)) return;
    const why = reply instanceof Unreachable ? reply.message : reply.text;
    if (refusals >= MAX_REFUSALS || !(reply instanceof Unreachable || isTransient(reply)))
      throw new AdminError(`group ${shortId(group.id)} (${address}): ${why}`);
    await nodes.pause();
  }
}

/** Surveys a cluster again, through any of its nodes that answers. */
export function resurvey(nodes: Nodes, { groups }: Cluster): Promise<Cluster> {
  const seeds = groups.flatMap((group) => [
    ...(group.leader ? [group.leader] : []),
    ...serversOf(group),
  ]);
  let turn = 0;
  return nodes.until('any node to answer', async () => {
    const seed = seeds[turn++ % seeds.length]?.address ?? '';
    // It may have left its group since.
    return (await askServer(nodes, seed)).group === null ? undefined : survey(nodes, seed);
  });
}

/** The cluster, once all slots are served. Rejects with the reasons if that is not soon. */
export async function working(nodes: Nodes, first: Cluster): Promise<Cluster> {
  const end = nodes.now + SETTLE_MS;
  for (let cluster = first; ; cluster = await resurvey(nodes, cluster)) {
    const grave = obstaclesOf(cluster);
    if (grave.length === 0) return cluster;
    if (nodes.now >= end) throw new AdminError(`the cluster is not ready: ${grave.join('; ')}`);
    await nodes.pause();
  }
}
