/** Servers that return with their files at other addresses. */
import type { Prng } from '../../../../src/base/prng.ts';
import { isNamed, isSafeToLose, naming, removing } from '../actions/members.ts';
import { admin } from '../admin.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { awaitTarget, moment } from './targets.ts';

/** Milliseconds without another fault in which the servers must have found each other. */
const FOUND_WITHIN = 20_000;

const newMoves = (): { count: number; isOpen: boolean } => ({ count: 0, isOpen: false });

/** Every log has the current address of every member. */
function areFound({ fleet }: Run): boolean {
  const members = fleet.groups.flatMap(({ nodes }) => nodes).filter(({ isVoter }) => isVoter);
  const knows = ({ replica }: Node, { replica: other, address }: Node): boolean => {
    const records =
      replica.keyspace.slots?.state.groups.filter(({ status }) => status === 'active') ?? [];
    return [
      ...replica.raft.configuration.members.filter(({ id }) => id === other.self),
      ...records
        .flatMap(({ nodes }) => nodes)
        .filter(({ name }) => Number.parseInt(name.slice(32), 16) === other.self),
    ].every(({ host }) => host === address.host);
  };
  const isListed = ({ group, members: [own], address }: Node): boolean =>
    (group?.leader?.replica.member(own?.self)?.host ?? address.host) === address.host;
  return (
    fleet.groups.every(({ leader }) => leader?.replica?.servesReads) &&
    fleet.nodes.filter(({ isWitness }) => isWitness).every(isListed) &&
    members.every((node) => members.every((other) => knows(node, other)))
  );
}

/** A server that has yet to apply the news of another cannot ask it for addresses. */
function isKnownToAll({ fleet }: Run, other?: Node): boolean {
  const lists = ({ replica }: Node): boolean =>
    replica.keyspace.slots?.state.groups.some(({ nodes }) =>
      nodes.some(({ host }) => host === other?.address.host),
    ) === true;
  return fleet.nodes.every((node) => !node.isVoter || node.group === other?.group || lists(node));
}

/** One that still reads its log does not count as a member yet, and would be left without a MEET. */
function hasStarted({ members, isEmpty }: Node): boolean {
  return members.length > 0 || isEmpty;
}

function restartAt(run: Run, nodes: readonly Node[], hosts: readonly string[]): void {
  const renamed = new Map(nodes.map(({ at }, i) => [at, `${hosts[i]}:6379`]));
  run.say(`new addresses: ${nodes.map(({ name }, i) => `${name} ${hosts[i]}`).join(', ')}`);
  for (const node of nodes) node.crash('power');
  for (const [i, node] of nodes.entries()) node.machine.moveTo(hosts[i]);
  for (const { settings } of run.fleet.nodes) {
    const peers = settings['raft.peers']?.split(',').map((at) => renamed.get(at) ?? at);
    if (peers !== undefined) settings['raft.peers'] = peers.join(',');
  }
  for (const node of nodes) node.restart();
  run.conditions.mark('cold-start');
}

/** What Redis needs when no address has stayed, or the tool that does the same. */
async function introduce(run: Run, random: Prng, moved: readonly Node[]): Promise<void> {
  // A group may have replaced all its servers since the move.
  const renewed = run.fleet.groups.filter(
    (group) => !group.nodes.some((node) => node.isVoter && moved.includes(node)),
  );
  const nodes = [...new Set([...moved, ...renewed.flatMap((group) => group.nodes)])];
  const members = nodes.filter(({ isVoter }) => isVoter);
  const from = pick(random, members);
  // It also evens out groups of one and three, for which a member leaves.
  const repair = () => admin(run, ['cluster', 'repair', ...nodes.map(({ at }) => at)]);
  if (random.chance(0.5)) await removing(run, repair);
  else if (from !== undefined) {
    for (const node of nodes)
      if (node.members.length > 0)
        await run.ask(from, 'CLUSTER', 'MEET', node.address.host, '6379');
  }
}

function mayMove(run: Run): boolean {
  const { nodes, lostGroups } = run.fleet;
  if (run.state(newMoves).isOpen || lostGroups.length > 0 || !isSafeToLose(run, [])) return false;
  if (nodes.some((node) => isNamed(run, node) || !(node.isVoter || node.isWitness))) return false;
  return areFound(run) && !run.conditions.held(['no-holder'], run.now);
}

export const readdress: Feature = {
  name: 'readdress',
  notAfter: ['dead-minority', 'lost-group', 'reused-address'],
  maxSteps: 2,
  chance: 0.2,
  async run(run, random) {
    await moment(run, random);
    if (!(await awaitTarget(run, () => mayMove(run) || undefined))) return false;
    const { nodes } = run.fleet;
    const moves = run.state(newMoves);
    moves.isOpen = true;
    moves.count++;
    const kind = pick(random, ['all', 'all but one', 'exchange']);
    const chosen = random.below(nodes.length);
    const stays = pick(
      random,
      nodes.filter(({ isVoter }) => isVoter),
    );
    const hosts = nodes.map((node, i) => {
      if (kind === 'exchange') return nodes[(i + chosen) % nodes.length].address.host;
      return kind === 'all but one' && node === stays
        ? node.address.host
        : `10.${moves.count}.0.${i + 1}`;
    });
    // A witness that runs alone has no slot map, so it can only ask the members of its own group.
    const strandsWitness =
      kind === 'all but one' && nodes.some((node) => node.isWitness && node.group !== stays?.group);
    const isStranger = kind === 'all but one' && !isKnownToAll(run, stays);
    const groups = nodes.map(({ group }) => group);
    const ids = new Map(nodes.map((node) => [node, node.members[0]?.self]));
    const isReplaced = (node: Node): boolean =>
      !node.isVoter || node.replica.self !== ids.get(node);
    const voters = nodes.filter(({ isVoter }) => isVoter);
    // The servers of a group that is lost meanwhile may be kept down until this outage ends.
    const haveStarted = (): boolean =>
      nodes.every((node, i) => groups[i]?.isLost || hasStarted(node));
    const ends = [run.availability.impair(nodes), run.conditions.begin('no-holder')];
    await naming(run, nodes, async () => {
      restartAt(run, nodes, hosts);
      let calmAt = Number.POSITIVE_INFINITY;
      let needsOperator = strandsWitness || isStranger;
      await run.sleep(random.below(1000));
      do {
        if (run.isCalming) calmAt = Math.min(calmAt, run.now);
        if (run.now > calmAt + FOUND_WITHIN) {
          // Only a server that has swapped its address knows where its partner is, and it may be gone.
          if (needsOperator || kind !== 'exchange' || !voters.some(isReplaced))
            return run.fail('recovery', `servers that have moved (${kind}) do not find each other`);
          needsOperator = true;
          calmAt = run.now;
        }
        // The server that has stayed may have been replaced before the others could ask it.
        const hasNoneStayed =
          kind === 'all' ||
          (kind === 'all but one' && run.isCalming && (stays === undefined || isReplaced(stays)));
        if (hasNoneStayed || needsOperator) await introduce(run, random, nodes);
      } while (!(await run.tasks.until(() => areFound(run) && haveStarted(), 5000, 100)));
    });
    for (const end of ends) end();
    moves.isOpen = false;
    run.count('clusters readdressed');
  },
};
