import { addressText } from '../../../base/address.ts';
import type { NodeId } from '../../../base/ids.ts';
import type { HostPort } from '../../../commands/local.ts';
import {
  type Configuration,
  dataVoterIds,
  electableMembers,
  type Member,
  voterIds,
  witnessesOf,
} from '../../../raft/configuration.ts';
import type { GroupNode, GroupRecord } from '../../../slots/state.ts';

/** The groups of a sharded cluster, as this group knows them. */
export interface Directory {
  readonly self: string;
  readonly groups: readonly GroupRecord[];
}

/** What a leader knows when it looks at its group's witness. */
export interface Situation {
  readonly configuration: Configuration;
  /** Null: the cluster is not sharded, so an operator has placed whatever witness there is. */
  readonly directory: Directory | null;
  answers(id: NodeId): boolean;
  /** How often the server at this address has failed this leader as a host. */
  failures(at: HostPort): number;
  /** Its `availability-zone`. Empty: it has none. Undefined: it has not said. */
  zone(at: HostPort): string | undefined;
}

export type Step =
  | { readonly kind: 'none' }
  /** One of `hosts` is to run a witness; the best come first. */
  | { readonly kind: 'place'; readonly hosts: readonly Host[] }
  /** The group has no use for this witness. */
  | { readonly kind: 'drop'; readonly witness: Member; readonly why: string }
  /** It was to take over from another witness, and does not answer. */
  | { readonly kind: 'abandon'; readonly witness: Member; readonly why: string }
  /** One of `hosts` is to run a second witness. This one is dropped when that votes. */
  | {
      readonly kind: 'move';
      readonly witness: Member;
      readonly hosts: readonly Host[];
      readonly why: string;
    }
  /** It does not answer: its host may have lost it, or be gone. */
  | { readonly kind: 'revive'; readonly witness: Member; readonly host: NamedServer };

/** Addresses are reused, so whoever answers at this one must also have the name. */
export type NamedServer = Pick<GroupNode, 'name' | 'host' | 'port'>;

export interface Host extends NamedServer {
  /** Lower is better. Among hosts of one rank, the one with the fewest witnesses is. */
  readonly rank: number;
}

interface Candidate extends GroupNode {
  readonly leads: boolean;
}

const NONE: Step = { kind: 'none' };
const HOST_HAS_LEFT = 'its host has left the cluster';
export const ON_FOLLOWER = 'its host is a follower';

/**
 * What speaks against a host, as parts of its rank. Each outweighs all below it. Followers are often kept
 * in one site, or stopped together, and Redis Cluster survives the loss of all replicas.
 */
const COST = { failure: 8, machine: 4, zone: 2, follower: 1 };

/** What the leader should do next about hosted witnesses. It leaves those that run alone as they are. */
export function nextStep(situation: Situation): Step {
  const { configuration, directory, answers } = situation;
  const hosted = witnessesOf(configuration).filter(({ isHosted }) => isHosted === true);
  const useful = ({ id, voting }: Member): number => Number(answers(id)) * 2 + Number(voting);
  const [witness] = hosted.toSorted((a, b) => useful(a) - useful(b));
  const isInUse = directory !== null && !isForgotten(directory, directory.self);
  if (witness === undefined) {
    const isNeeded =
      dataVoterIds(configuration).length === 2 && witnessesOf(configuration).length === 0;
    const hosts = isNeeded && isInUse ? hostsFor(situation, directory) : [];
    return hosts.length === 0 ? NONE : { kind: 'place', hosts };
  }
  if (isInUse && hosted.length === 2 && !witness.voting && dataVoterIds(configuration).length === 2)
    return answers(witness.id) ? NONE : { kind: 'abandon', witness, why: 'it does not answer' };
  const why = whyNeedless(situation, witness);
  if (why !== null) return { kind: 'drop', witness, why };
  if (!isInUse) return NONE;
  const host = serversOf(directory).find((server) => addressText(server) === addressText(witness));
  if (!answers(witness.id)) {
    if (host === undefined) return { kind: 'drop', witness, why: HOST_HAS_LEFT };
    return { kind: 'revive', witness, host };
  }
  const candidates = witness.voting ? hostsFor(situation, directory) : [];
  // A witness does not move for a zone that is only unknown.
  const rank = host === undefined ? Number.POSITIVE_INFINITY : rankOf(situation, host, false);
  const hosts = candidates.filter((other) => other.rank < rank);
  const [best] = hosts;
  if (best === undefined || dataVoterIds(configuration).length !== 2) return NONE;
  return { kind: 'move', witness, hosts, why: host ? drawback(rank & ~best.rank) : HOST_HAS_LEFT };
}

function drawback(cost: number): string {
  if (cost >= COST.machine) return 'it shares a machine with a data member';
  return cost >= COST.zone ? 'it is in no third zone' : ON_FOLLOWER;
}

function whyNeedless({ configuration, directory }: Situation, witness: Member): string | null {
  if (dataVoterIds(configuration).length > 2) return 'the group has a third data member';
  // A learner counts: it may be replacing a data member.
  if (electableMembers(configuration).length < 2) return 'the group has only one data member';
  if (directory !== null && isForgotten(directory, directory.self))
    return 'the group has left the cluster';
  const hasOther = witnessesOf(configuration).some(({ id, voting }) => voting && id !== witness.id);
  return hasOther ? 'the group has another witness' : null;
}

/** Whether a majority of the voters that remain without this witness answers. */
export function canDoWithout(
  { configuration, answers }: Pick<Situation, 'configuration' | 'answers'>,
  witness: Member,
): boolean {
  const others = voterIds(configuration).filter((id) => id !== witness.id);
  return others.filter((id) => answers(id)).length * 2 > others.length;
}

function isForgotten({ groups }: Directory, group: string): boolean {
  return groups.some(({ id, status }) => id === group && status === 'forgotten');
}

/**
 * The servers of the other groups. Each group begins with the one after it, so that leaders that choose at
 * the same moment choose differently.
 */
export function serversOf({ self, groups }: Directory): Candidate[] {
  const others = groups.filter(({ id, status }) => status === 'active' && id !== self);
  const sorted = others.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const ring = [...sorted.filter(({ id }) => id > self), ...sorted.filter(({ id }) => id < self)];
  const all = ring.flatMap(({ nodes }) => nodes.map((node, i) => ({ ...node, leads: i === 0 })));
  // A witness would give a vote to a server that is meant to have none.
  return all.filter(({ isReader }) => isReader !== true);
}

function hostsFor(situation: Situation, directory: Directory): Host[] {
  const { configuration, failures } = situation;
  const taken = configuration.members.map(addressText);
  return serversOf(directory)
    .filter((server) => server.down === undefined && !taken.includes(addressText(server)))
    .map((server) => {
      const rank = COST.failure * failures(server) + rankOf(situation, server, true);
      return { name: server.name, host: server.host, port: server.port, rank };
    })
    .toSorted((a, b) => a.rank - b.rank);
}

function rankOf(
  { configuration, zone }: Situation,
  server: Candidate,
  isUnknownShared: boolean,
): number {
  const members = electableMembers(configuration);
  const zones = members.map(zone);
  const own = zone(server);
  const isKnown = own !== undefined && !zones.includes(undefined);
  const sharesZone = isKnown ? own === '' || zones.includes(own) : isUnknownShared;
  return (
    COST.machine * Number(members.some(({ host }) => host === server.host)) +
    COST.zone * Number(zones.some(Boolean) && sharesZone) +
    COST.follower * Number(!server.leads)
  );
}
