import { isTransient } from '../../client/errors.ts';
import { isError } from '../../resp/reply.ts';
import { Unreachable } from '../connection.ts';
import { AdminError } from '../tools.ts';
import { type } from './enlist.ts';
import { resurvey } from './leaders.ts';
import type { Nodes } from './nodes.ts';
import { witnessesOf } from './problems.ts';
import { type Cluster, type Group, type Member, shortId } from './survey.ts';

/** In ms: for how long witnesses are waited for, and between two checks. */
const PLACEMENT_MS = 30_000;
const CHECK_MS = 300;

/** A server with `raft.witness yes`. */
export interface WitnessServer {
  readonly address: string;
  readonly isEmpty: boolean;
}

export async function witnessesAmong(
  nodes: Nodes,
  addresses: readonly string[],
): Promise<WitnessServer[]> {
  const ask = async (address: string): Promise<WitnessServer[]> => {
    const info = String(await nodes.started(() => nodes.must(address, ['INFO', 'raft'])));
    const isEmpty = /^raft_state:uninitialized/m.test(info);
    return /^raft_is_witness:yes/m.test(info) ? [{ address, isEmpty }] : [];
  };
  return (await Promise.all(addresses.map(ask))).flat();
}

/**
 * Joins an empty witness to the group that has lost one at its address, or to the only group if
 * that needs one.
 */
export async function replaceWitness(
  nodes: Nodes,
  { groups }: Cluster,
  address: string,
  isDryRun: boolean,
): Promise<void> {
  const former = groups.find((one) => witnessesOf(one).some((lost) => lost.address === address));
  const needsOne = (one: Group): boolean =>
    groups.length === 1 &&
    one.members.length % 2 === 0 &&
    !witnessesOf(one).some(({ isConnected }) => isConnected);
  const group = former ?? groups.find(needsOne);
  if (!group?.leader) {
    nodes.tools.out(`no group with a leader misses a witness at ${address}: it stays empty`);
    return;
  }
  const { leader } = group;
  nodes.tools.out(`group ${shortId(group.id)} gets the witness ${address}`);
  if (isDryRun) return;
  await type(nodes, address, 'RAFT.CLUSTER', 'JOIN', leader.status.server.address);
  const lost = leader.status.raft.members.find(({ isWitness }) => isWitness);
  if (former === undefined && lost !== undefined)
    await type(nodes, leader.address, 'RAFT.NODE', 'REMOVE', `${lost.id}`);
}

/** A pair with a member down lives on its witness, which cannot move meanwhile. So the host must stay. */
export function requireWitnessHosts(staying: readonly Group[], leaving: readonly Member[]): void {
  const hosts = leaving.map(({ address, server }) =>
    typeof server === 'string' ? address : server.status.server.address,
  );
  for (const group of staying) {
    const witness = witnessesOf(group).find(({ address }) => hosts.includes(address));
    const down = group.members.find(({ server }) => typeof server === 'string');
    if (witness === undefined || down === undefined) continue;
    throw new AdminError(
      `group ${shortId(group.id)} needs its witness at ${witness.address}, because ${down.address} is down. ` +
        'Start, replace or remove that member first',
    );
  }
}

/** What the leader has yet to do about the hosted witness. Empty: it is under way. Null: nothing. */
async function pendingWork(
  nodes: Nodes,
  group: Group,
  mode: 'CHECK' | 'PLACE',
): Promise<string | null> {
  const { leader, members } = group;
  const isWhole = members.every(({ server }) => typeof server !== 'string');
  if (leader === null || !isWhole) return null;
  try {
    const reply = await nodes.call(leader.address, ['RAFT.SLOTS', 'WITNESS', mode]);
    // A leader of 0.2 does not know the command.
    if (isError(reply)) return isTransient(reply) ? '' : null;
    if (typeof reply === 'string') return reply;
    return witnessesOf(group).every(({ isVoting }) => isVoting) ? null : '';
  } catch (error) {
    if (error instanceof Unreachable) return '';
    throw error;
  }
}

/** Leaders move badly placed witnesses by themselves, after a delay. This has them do it now, and waits. */
export async function placeWitnesses(
  nodes: Nodes,
  before: Cluster,
  isDryRun = false,
): Promise<void> {
  const isConcerned = (group: Group): boolean =>
    group.members.length === 2 || witnessesOf(group).length > 0;
  const told = new Set<string>();
  const end = nodes.now + PLACEMENT_MS;
  // A witness can join between the survey and the question, so one quiet check is not enough.
  for (let quiet = 0; quiet < 2; await nodes.pause(CHECK_MS)) {
    const { groups } = await resurvey(nodes, before);
    if (groups.length < 2 || !groups.some(isConcerned)) return;
    quiet++;
    for (const group of groups.filter(isConcerned)) {
      const work = await pendingWork(nodes, group, isDryRun ? 'CHECK' : 'PLACE');
      if (work !== null) quiet = 0;
      if (!work || told.has(group.id)) continue;
      told.add(group.id);
      nodes.tools.out(`group ${shortId(group.id)} ${work}`);
    }
    if (isDryRun) return;
    if (nodes.now < end) continue;
    nodes.tools.out(
      'some witnesses are not in place yet: their leaders go on, and log what happens',
    );
    return;
  }
}
