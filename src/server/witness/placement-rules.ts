import { addressText } from '../../base/address.ts';
import type { NodeId } from '../../base/ids.ts';
import type { HostPort } from '../../commands/local.ts';
import {
  type Configuration,
  dataMembers,
  dataVoterIds,
  type Member,
  voterIds,
  witnessesOf,
} from '../../raft/configuration.ts';
import type { GroupNode, GroupRecord } from '../../slots/state.ts';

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
}

export type Step =
  | { readonly kind: 'none' }
  /** One of `hosts` is to run a witness; the best come first. */
  | { readonly kind: 'place'; readonly hosts: readonly Host[] }
  /** The group has no use for this witness. */
  | { readonly kind: 'drop'; readonly witness: Member; readonly why: string }
  /** It is to be dropped, so that another can be placed. */
  | { readonly kind: 'move'; readonly witness: Member; readonly why: string }
  /** It does not answer: its host may have lost it, or be gone. */
  | { readonly kind: 'revive'; readonly witness: Member; readonly host: NamedServer };

/** Addresses are reused, so whoever answers at this one must also have the name. */
export type NamedServer = Pick<GroupNode, 'name' | 'host' | 'port'>;

export interface Host extends NamedServer {
  /** Lower is better. Among hosts of one rank, the one with the fewest witnesses is. */
  readonly rank: number;
}

const NONE: Step = { kind: 'none' };
const HOST_HAS_LEFT = 'its host has left the cluster';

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
  const why = whyNeedless(situation, witness);
  if (why !== null) return { kind: 'drop', witness, why };
  if (!isInUse) return NONE;
  const host = serversOf(directory).find((server) => addressText(server) === addressText(witness));
  if (!answers(witness.id)) {
    if (host === undefined) return { kind: 'drop', witness, why: HOST_HAS_LEFT };
    return { kind: 'revive', witness, host };
  }
  const [best] = hostsFor(situation, directory);
  if (host === undefined && best !== undefined)
    return { kind: 'move', witness, why: HOST_HAS_LEFT };
  return best?.rank === 0 && sharesMachine(configuration, witness)
    ? { kind: 'move', witness, why: 'it shares a machine with a data member' }
    : NONE;
}

function whyNeedless({ configuration, directory }: Situation, witness: Member): string | null {
  if (dataVoterIds(configuration).length > 2) return 'the group has a third data member';
  // A learner counts: it may be replacing a data member.
  if (dataMembers(configuration).length < 2) return 'the group has only one data member';
  if (directory !== null && isForgotten(directory, directory.self))
    return 'the group has left the cluster';
  const hasOther = witnessesOf(configuration).some(({ id, voting }) => voting && id !== witness.id);
  return hasOther ? 'the group has another witness' : null;
}

/** Whether a majority of the voters that remain without this witness answers. */
export function canDoWithout({ configuration, answers }: Situation, witness: Member): boolean {
  const others = voterIds(configuration).filter((id) => id !== witness.id);
  return others.filter((id) => answers(id)).length * 2 > others.length;
}

function isForgotten({ groups }: Directory, group: string): boolean {
  return groups.some(({ id, status }) => id === group && status === 'forgotten');
}

/**
 * The servers of the other groups. Each group begins with the one after it, so that leaders that choose at
 * the same moment choose differently; and with its followers, which have less to do.
 */
function serversOf({ self, groups }: Directory): GroupRecord['nodes'] {
  const others = groups.filter(({ id, status }) => status === 'active' && id !== self);
  const sorted = others.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const ring = [...sorted.filter(({ id }) => id > self), ...sorted.filter(({ id }) => id < self)];
  return ring.flatMap(({ nodes }) => nodes.toReversed());
}

function hostsFor({ configuration, failures }: Situation, directory: Directory): Host[] {
  const taken = configuration.members.map(addressText);
  return serversOf(directory)
    .filter((server) => server.down === undefined && !taken.includes(addressText(server)))
    .map((server) => {
      const rank = 2 * failures(server) + Number(sharesMachine(configuration, server));
      return { name: server.name, host: server.host, port: server.port, rank };
    })
    .toSorted((a, b) => a.rank - b.rank);
}

function sharesMachine(configuration: Configuration, { host }: HostPort): boolean {
  return dataMembers(configuration).some((member) => member.host === host);
}
