import { NO_NODE, type NodeId } from '../base/ids.ts';

/** A node of the cluster, as recorded in the log. */
export interface Member {
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
  /** false: a learner, which receives the log but counts in no quorum. */
  readonly voting: boolean;
  /** It stores the log and votes, but has no state and serves no clients. Fixed when it joins. */
  readonly isWitness?: true;
  /** A witness that runs inside a server of another group, whose address it shares. */
  readonly isHosted?: true;
  /** A learner that is never promoted (SPEC, C8). Fixed when it joins. */
  readonly isReader?: true;
}

/** What an entry of kind `configuration` changed, for INFO, logs and bookkeeping. */
export type ConfigurationChange =
  /** `importer`: the founder whose Redis files the cluster starts with. */
  | { readonly kind: 'bootstrap'; readonly id: NodeId; readonly importer?: NodeId }
  | { readonly kind: 'add-learner'; readonly id: NodeId }
  | { readonly kind: 'promote'; readonly id: NodeId }
  | { readonly kind: 'remove'; readonly id: NodeId }
  /** The node has a new address. */
  | { readonly kind: 'move'; readonly id: NodeId }
  /** A learner replaces a member that is gone for good. */
  | { readonly kind: 'replace'; readonly id: NodeId; readonly gone: NodeId };

/**
 * The whole membership after a change. Every entry holds all of it, so a node's configuration is
 * simply that of its newest configuration entry, even after a truncation (SPEC, C2).
 */
export interface Configuration {
  readonly change: ConfigurationChange | null;
  readonly members: readonly Member[];
  /** Only in the first one: the number of databases, which must be the same on all nodes. */
  readonly databases?: number;
}

export const EMPTY_CONFIGURATION: Configuration = { change: null, members: [] };

export function findMember(configuration: Configuration, id: NodeId): Member | undefined {
  return configuration.members.find((member) => member.id === id);
}

export function isVoter(configuration: Configuration, id: NodeId): boolean {
  return findMember(configuration, id)?.voting === true;
}

export function isReader(configuration: Configuration, id: NodeId): boolean {
  return findMember(configuration, id)?.isReader === true;
}

/** Whether a node is a member, and waits for no promotion. */
export function hasJoined(configuration: Configuration, id: NodeId): boolean {
  return isVoter(configuration, id) || isReader(configuration, id);
}

export function voterIds(configuration: Configuration): NodeId[] {
  const ids: NodeId[] = [];
  for (const member of configuration.members) if (member.voting) ids.push(member.id);
  return ids;
}

/** The members that hold the dataset: all but the witnesses. */
export function dataMembers(configuration: Configuration): Member[] {
  return configuration.members.filter((member) => member.isWitness !== true);
}

/** The data members that vote, or will once they have caught up. */
export function electableMembers(configuration: Configuration): Member[] {
  return dataMembers(configuration).filter((member) => member.isReader !== true);
}

export function dataVoterIds(configuration: Configuration): NodeId[] {
  return dataMembers(configuration).flatMap(({ id, voting }) => (voting ? [id] : []));
}

export function witnessesOf(configuration: Configuration): Member[] {
  return configuration.members.filter((member) => member.isWitness === true);
}

export function withLearner(configuration: Configuration, member: Member): Configuration {
  return {
    change: { kind: 'add-learner', id: member.id },
    members: [...configuration.members, { ...member, voting: false }],
  };
}

export function withPromotion(configuration: Configuration, id: NodeId): Configuration {
  return {
    change: { kind: 'promote', id },
    members: configuration.members.map((m) => (m.id === id ? { ...m, voting: true } : m)),
  };
}

export function withoutMember(configuration: Configuration, id: NodeId): Configuration {
  return {
    change: { kind: 'remove', id },
    members: configuration.members.filter((member) => member.id !== id),
  };
}

export function withReplacement(
  configuration: Configuration,
  gone: NodeId,
  member: Member,
): Configuration {
  const { members } = withLearner(withoutMember(configuration, gone), member);
  return { change: { kind: 'replace', id: member.id, gone }, members };
}

export function withAddress(
  configuration: Configuration,
  id: NodeId,
  { host, port }: Pick<Member, 'host' | 'port'>,
): Configuration {
  return {
    change: { kind: 'move', id },
    members: configuration.members.map((m) => (m.id === id ? { ...m, host, port } : m)),
  };
}

/** The node that a change removes; 0: none. */
export function removedBy(change: ConfigurationChange | null): NodeId {
  if (change?.kind === 'remove') return change.id;
  return change?.kind === 'replace' ? change.gone : NO_NODE;
}

/** Number of nodes that vote in only one of the two configurations. */
export function voterChanges(before: Configuration, after: Configuration): number {
  const old = voterIds(before);
  const now = voterIds(after);
  const gone = old.filter((id) => !now.includes(id)).length;
  return gone + now.length - (old.length - gone);
}

/** Whether the two configurations have different voters. */
export function changesVoters(before: Configuration, after: Configuration): boolean {
  return voterChanges(before, after) > 0;
}
