import type { Prng } from '../../../../src/base/prng.ts';
import type { Replica } from '../../../../src/replica/replica.ts';
import { admin } from '../admin.ts';
import { anyGroup, awaitGroupOf, awaitTarget, hasSpareCopy } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import type { Group, Node } from '../fleet.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { retried } from './retry.ts';

/** More servers would only make a run slow. */
const MAX_NODES = 10;
/** Milliseconds after which a removal that was asked for has happened, or never will. */
const REMOVAL = 10_000;

const newRemovals = (): { running: number; endedAt: number } => ({
  running: 0,
  endedAt: Number.NEGATIVE_INFINITY,
});

/** An operator's removal and a lost disk may each be harmless, and together cost a majority. */
export function isSafeToLose(run: Run, nodes: readonly Node[], except?: Group): boolean {
  const { running, endedAt } = run.state(newRemovals);
  if (run.isDamaged || running > 0 || run.now < endedAt + REMOVAL) return false;
  const isMember = (node: Node): boolean => node.hasJoined || (node.isWitness && !node.isEmpty);
  if (!nodes.every(isMember)) return false;
  // A vote may have gone since the last poll.
  run.fleet.poll();
  return run.fleet.groups.every((group) => {
    const lost = nodes
      .flatMap(({ members }) => members)
      .filter((m) => m.clusterId === group.clusterId);
    const isConcerned = group.voters.some(({ host }) => nodes.includes(run.fleet.at(host)));
    if (nodes.length > 0 && except === undefined && lost.length === 0 && !isConcerned) return true;
    const data = group.members.filter(
      (member) => !member.isWitness && !member.settings.raftReader && !lost.includes(member),
    );
    const survives = 2 * lost.length < group.voters.length && data.length > 0;
    return group.isWhole && (group === except || survives);
  });
}

/** Waits for a server whose groups all survive its loss. */
export async function awaitSafeToLose(run: Run, random: Prng): Promise<Node | undefined> {
  const isSafe = (node: Node): boolean => node.machine.running && isSafeToLose(run, [node]);
  return awaitTarget(run, () => pick(random, run.fleet.nodes.filter(isSafe)));
}

/** Judges the result of a command, or of `balsa-admin`. */
function isSuccess(result?: {
  readonly value?: unknown;
  readonly status?: number | null;
}): boolean {
  return result?.value === 'OK' || result?.status === 0;
}

/** For an action after which members may leave and exit. */
export async function removing<T>(run: Run, task: () => Promise<T>): Promise<T> {
  const removals = run.state(newRemovals);
  run.hasRemovals = true;
  removals.running++;
  const result = await run.conditions.during('outage', task);
  removals.running--;
  // After a reply or an exit status of success, nothing of it is left to happen.
  if (!isSuccess(result)) removals.endedAt = run.now;
  return result;
}

const newNamed = (): Node[] => [];

/** For a command that knows its cluster only by these addresses: it would rightly act on a stranger's. */
export async function naming<T>(
  run: Run,
  nodes: readonly Node[],
  task: () => Promise<T>,
): Promise<T> {
  const named = run.state(newNamed);
  named.push(...nodes);
  const result = await task();
  for (const node of nodes) named.splice(named.indexOf(node), 1);
  return result;
}

export const isNamed = (run: Run, node: Node): boolean => run.state(newNamed).includes(node);

/** Empty servers: those that were removed, or new ones. Fewer if there are many servers already. */
export async function emptyNodes(run: Run, count: number, offset?: number): Promise<Node[]> {
  const reserved = run.state(newReserved);
  const isFree = (node: Node): boolean =>
    node.isEmpty &&
    !reserved.has(node) &&
    !node.isWitness &&
    !node.isReader &&
    !('raft.peers' in node.settings);
  const nodes = run.fleet.nodes
    .filter((node) => isFree(node) && !isMissed(run, node))
    .slice(0, count);
  while (nodes.length < count && (run.isCalming || run.fleet.nodes.length < MAX_NODES)) {
    nodes.push(run.addNode({}, offset));
    nodes.at(-1)?.boot();
  }
  for (const node of nodes) reserved.add(node);
  run.simulation.after(5000, () => nodes.map((node) => reserved.delete(node)));
  await run.tasks.until(() => nodes.every(({ isEmpty }) => isEmpty), 1000, 5);
  return nodes;
}

const newReserved = (): Set<Node> => new Set();

/** A group still has a member at its address. */
function isMissed({ fleet }: Run, { address }: Node): boolean {
  return fleet.groups.some(({ voters }) => voters.some(({ host }) => host === address.host));
}

export async function joinTo(run: Run, node: Node, group: Group): Promise<boolean> {
  const voters = group.nodes.filter(({ isVoter }) => isVoter);
  const addresses = voters.map(({ at }) => at);
  // As such a member's warning asks: without its files it would found another cluster.
  for (const { settings, at } of group.nodes)
    if (settings['raft.peers'] === at && at !== node.at && !node.isReader)
      settings['raft.peers'] = `${at},${node.at}`;
  if (addresses.length === 0) return false;
  return isSuccess(
    await naming(run, voters, () => run.ask(node, 'RAFT.CLUSTER', 'JOIN', ...addresses)),
  );
}

/** docs/operating.md, "Replace a node"; and a third vote for two members that have no witness. */
export async function repairMembers(run: Run): Promise<void> {
  for (const group of run.fleet.groups) {
    const { leader } = group;
    const members = leader?.replica?.raft.configuration.members;
    if (leader === undefined || members === undefined) continue;
    for (const { id, host, isHosted } of members) {
      const node = run.fleet.at(host);
      // If no machine has its address, it is gone once all of them have started without it.
      const isUndecided = node
        ? !hasStarted(node)
        : !run.isCalming || !run.fleet.nodes.every(hasStarted);
      // A server whose JOIN timed out may have joined another group since, with the same id.
      const isIt = ({ self, clusterId }: Replica): boolean =>
        self === id && clusterId === group.clusterId;
      // It may have moved.
      if (isUndecided || group.members.some(isIt)) continue;
      // The group places such a witness anew by itself.
      if (isHosted) continue;
      if (node?.isEmpty && !node.isForeign) {
        if (run.isCalming || !('raft.peers' in node.settings)) await joinTo(run, node, group);
      } else await removing(run, () => run.ask(leader, 'RAFT.NODE', 'REMOVE', `${id}`));
    }
    if (run.isCalming && group.isWhole && lacksVote(run, group)) {
      for (const node of await emptyNodes(run, 1)) await joinTo(run, node, group);
    }
  }
}

function hasStarted({ machine, server }: Node): boolean {
  return machine.running && /^(up|uninit)/.test(server?.node.state ?? '');
}

/** The remedy that the output of `cluster status` names for a server whose join has failed. */
export async function forgetFailedJoins(run: Run, status: string): Promise<void> {
  for (const node of run.fleet.nodes) {
    if (!node.isEmpty || !status.includes(`server ${node.at} could not join its group`)) continue;
    for (const { leader } of run.fleet.groups) {
      if (leader === undefined) continue;
      // Not by CLUSTER MYID: a server without a group takes a new id when it restarts.
      const lines = `${(await run.ask(leader, 'CLUSTER', 'NODES')).value}`.split('\n');
      const id = lines.find((line) => line.includes(` ${node.at}@`))?.split(' ')[0];
      if (id !== undefined) await run.ask(leader, 'CLUSTER', 'FORGET', id);
    }
  }
}

function lacksVote({ fleet }: Run, { voters, members, slots }: Group): boolean {
  const linked = fleet.groups.filter(({ id }) => slots?.group(id)?.status === 'active');
  const isHosted = linked.length > 1 && !members.some(({ isWitness }) => isWitness);
  return voters.length === 2 && !isHosted;
}

export const join: Feature = {
  name: 'join',
  chance: 0.35,
  repair: repairMembers,
  async run(run, random) {
    const group = anyGroup(run, random);
    if (group === undefined || group.voters.length >= 5) return false;
    const [node] = await emptyNodes(run, 1);
    return node !== undefined && joinTo(run, node, group);
  },
};

function removeAny(run: Run, random: Prng, group: Group): Promise<unknown> {
  const { leader, voters } = group;
  const { id, host } = pick(random, voters);
  const node = run.fleet.at(host);
  if (leader === undefined || node === undefined) return Promise.resolve();
  if (node.group === group && !node.isWitness && random.chance(0.3)) {
    const leave = (): Promise<unknown> => admin(run, ['cluster', 'leave', leader.at, node.at]);
    return naming(run, [leader], () => removing(run, leave));
  }
  const isReset = group.slots !== null && node.group === group && random.chance(0.3);
  return removing(run, () =>
    isReset ? run.ask(node, 'CLUSTER', 'RESET') : run.ask(leader, 'RAFT.NODE', 'REMOVE', `${id}`),
  );
}

export const remove: Feature = {
  name: 'remove',
  chance: 0.3,
  fits: hasSpareCopy,
  repair: repairMembers,
  async run(run, random) {
    const canSpare = ({ isWhole, voters }: Group): boolean => isWhole && voters.length >= 3;
    if (!run.fleet.groups.some(canSpare)) await join.run(run, random);
    const group = await awaitTarget(run, () => pick(random, run.fleet.groups.filter(canSpare)));
    return group !== undefined && isSuccess(await removeAny(run, random, group));
  },
};

/** At another address: first the new server joins, then an old one goes. */
export const replace: Feature = {
  name: 'replace',
  chance: 0.25,
  maxSteps: 3,
  repair: repairMembers,
  run: retried(async (run, random) => {
    const group = anyGroup(run, random);
    const [node] = group === undefined ? [] : await emptyNodes(run, 1);
    if (group === undefined || node === undefined) return false;
    await joinTo(run, node, group);
    const isIn = (): boolean => node.group === group && node.isVoter && group.isWhole;
    const hasJoined = await run.tasks.until(isIn, 5000);
    return hasJoined && !run.isCalming && isSuccess(await removeAny(run, random, group));
  }),
};

export const transfer: Feature = {
  name: 'transfer',
  chance: 0.4,
  fits: hasSpareCopy,
  async run(run, random) {
    const group = await awaitGroupOf(run, random, 2);
    const { leader } = group ?? {};
    if (group === undefined || leader === undefined) return false;
    const node = pick(random, group.nodes);
    const { error } = await run.conditions.during('outage', () =>
      node !== leader && random.chance(0.3)
        ? run.ask(node, 'CLUSTER', 'FAILOVER')
        : run.ask(leader, 'RAFT.TRANSFER_LEADER'),
    );
    return error === '';
  },
};
