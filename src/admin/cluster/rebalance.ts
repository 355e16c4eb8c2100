import { isError } from '../../resp/reply.ts';
import { countSlots, formatRanges, without } from '../../slots/ranges.ts';
import { whyUnfitToLead } from '../../status/leader-zone.ts';
import { Unreachable } from '../connection.ts';
import { countText } from '../sizes.ts';
import { AdminError } from '../tools.ts';
import { warnOfReplicas } from './consumers.ts';
import { preferredZone } from './homes.ts';
import { findLeader, onLeader, resurvey, working } from './leaders.ts';
import { ACT_MS, type Nodes } from './nodes.ts';
import { firstSlots, type PlannedMove, planLeaders } from './plans.ts';
import { rangesText } from './status.ts';
import {
  type Cluster,
  type Group,
  runningMoves,
  type Server,
  serversOf,
  shortId,
} from './survey.ts';

/** Slots per request. After an interruption, only the last request runs on. */
const STEP = 256;

export function moveText({ from, to, slots }: PlannedMove): string {
  const what = `${countText(countSlots(slots), 'slot')} (${rangesText(formatRanges(slots))})`;
  return `${what} from group ${shortId(from)} to group ${shortId(to)}`;
}

/** The cluster, once it works and earlier moves have ended. A plan made before would be out of date. */
export async function atRest(nodes: Nodes, first: Cluster): Promise<Cluster> {
  const isMoving = (group: Group): boolean => runningMoves(group).length > 0;
  let cluster = await working(nodes, first);
  if (cluster.groups.some(isMoving)) nodes.tools.out('waiting for running moves to end');
  while (cluster.groups.some(isMoving)) {
    await nodes.pause();
    cluster = await working(nodes, await resurvey(nodes, cluster));
  }
  return cluster;
}

export async function runMoves(
  nodes: Nodes,
  { groups }: Cluster,
  moves: readonly PlannedMove[],
): Promise<void> {
  const { out, progress } = nodes.tools;
  const total = moves.reduce((sum, { slots }) => sum + countSlots(slots), 0);
  const startedAt = nodes.now;
  let moved = 0;
  warnOfReplicas(
    nodes,
    groups.filter(({ id }) => moves.some(({ from }) => from === id)),
  );
  for (const move of moves) {
    const source = groups.find(({ id }) => id === move.from);
    if (source === undefined) throw new AdminError(`group ${move.from} is unknown`);
    out(`moving ${moveText(move)}`);
    for (let left = move.slots; left.length > 0; ) {
      progress(`${moved} of ${total} slots (${Math.floor((moved * 100) / total)}%)`);
      const step = firstSlots(left, STEP);
      await onLeader(nodes, source, [
        'RAFT.SLOTS',
        'MOVE',
        move.to,
        ...formatRanges(step).split(' '),
      ]);
      moved += countSlots(step);
      left = without(left, step);
    }
    progress('');
  }
  const seconds = ((nodes.now - startedAt) / 1000).toFixed(1);
  if (total > 0) out(`moved ${countText(total, 'slot')} in ${seconds} s`);
}

/** While no voter of the preferred zone is fit, the leader stays where it is. */
function possibleLeaders(group: Group): Server[] {
  const zone = preferredZone(group);
  const isFit = (server: Server): boolean =>
    server === group.leader || whyUnfitToLead({ ...server.status, hasHandedOver: false }) === null;
  return serversOf(group).filter(
    (one) => one.isVoting && (zone === '' || (one.zone === zone && isFit(one))),
  );
}

/** Gives hosts equally many leaders, each within the zone that its group prefers. */
export async function spreadLeaders(nodes: Nodes, cluster: Cluster): Promise<void> {
  const hostOf = (address: string): string => address.replace(/:\d+$/, '');
  const groups = cluster.groups.flatMap((group) => {
    const voters = possibleLeaders(group);
    const hosts = voters.map(({ address }) => hostOf(address));
    if (group.leader === null) return [];
    const first = voters.includes(group.leader) ? group.leader : (voters[0] ?? group.leader);
    return [{ group, voters, hosts, first, leader: hostOf(first.address) }];
  });
  const planned = planLeaders(groups);
  for (const [i, { group, voters, first }] of groups.entries()) {
    const next = [first, ...voters].find(({ address }) => hostOf(address) === planned[i]);
    if (next === undefined || next === group.leader) continue;
    await transferLeadership(nodes, group, next);
  }
}

/** A transfer that fails costs nothing, so it is only reported. */
export async function transferLeadership(nodes: Nodes, group: Group, next: Server): Promise<void> {
  nodes.tools.out(`making ${next.address} the leader of group ${shortId(group.id)}`);
  const words = ['RAFT.TRANSFER_LEADER', `${next.status.raft.nodeId}`];
  const failure = await nodes.call(await findLeader(nodes, group), words, ACT_MS).then(
    (reply) => (isError(reply) ? reply.text : null),
    (error: unknown) => (error instanceof Unreachable ? error.message : Promise.reject(error)),
  );
  if (failure !== null) nodes.tools.error(`balsa-admin: WARNING: the transfer failed: ${failure}`);
}
