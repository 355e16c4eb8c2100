import { addressText } from '../../../base/address.ts';
import { FIRST_LEVEL } from '../../../base/feature-level.ts';
import type { HostPort } from '../../../commands/local.ts';
import type { Answer, EmptyReport, Invitation, MemberReport } from './probe.ts';

export type Decision =
  | { readonly kind: 'wait'; readonly why: string }
  /** All peers are empty, and this node is told to found, or is the data node with the lowest id. */
  | { readonly kind: 'found'; readonly founders: readonly EmptyReport[] }
  /** Another node has founded a cluster with this one among its voters. */
  | { readonly kind: 'accept'; readonly clusterId: string; readonly invitation: Invitation }
  /** `replaces`: the member whose disk was lost, or 0. */
  | { readonly kind: 'join'; readonly via: readonly HostPort[]; readonly replaces: number };

const wait = (why: string): Decision => ({ kind: 'wait', why });

/**
 * What an empty node does, given the answers of all addresses in `raft.peers`. `isTold`: it has got
 * RAFT.CLUSTER INIT.
 */
export function decide(self: EmptyReport, answers: readonly Answer[], isTold = false): Decision {
  const members = answers.filter((answer) => answer.state === 'member');
  const [newest] = members.toSorted((a, b) => b.index - a.index);
  const ofVoters = answers.filter((answer) => !isOfReader(answer, newest));
  if (newest === undefined)
    return self.isReader ? wait(self.objection) : decideFounding(self, ofVoters, isTold);
  const { clusterId } = newest;
  const other = members.find((member) => member.clusterId !== clusterId);
  if (other !== undefined) {
    const both = `${addressText(newest.address)} and ${addressText(other.address)}`;
    return wait(`${both} belong to different clusters. Correct raft.peers`);
  }
  for (const { invitation } of members) {
    if (invitation !== undefined) return { kind: 'accept', clusterId, invitation };
  }
  const voters = newest.members.filter(({ isReader }) => isReader !== true);
  const replaces = self.isReader ? 0 : predecessor(self, voters, ofVoters);
  if (replaces === null) return wait(`cannot tell which member it replaces: ${silent(answers)}`);
  return { kind: 'join', via: members.map(({ address }) => address), replaces };
}

/** Readers may be listed in `raft.peers` or not, so they are left out wherever peers are counted. */
function isOfReader(answer: Answer, newest: MemberReport | undefined): boolean {
  if (answer.state === 'empty') return answer.isReader === true;
  const member = newest?.members.find((one) =>
    answer.state === 'member'
      ? one.id === answer.id
      : addressText(one) === addressText(answer.address),
  );
  return member?.isReader === true;
}

/** Takes every peer, not a majority: the one that is silent may be the one with the data. */
function decideFounding(self: EmptyReport, answers: readonly Answer[], isTold: boolean): Decision {
  const founders = answers.filter((answer) => answer.state === 'empty');
  if (founders.length < answers.length) return wait(silent(answers));
  for (const { address, objection, awaitsInit, peers } of founders) {
    if (objection !== '' && !(awaitsInit && isTold))
      return wait(`${addressText(address)}: ${objection}`);
    if (peers !== self.peers) return wait(`${addressText(address)} has other raft.peers: ${peers}`);
  }
  const ids = founders.map(({ id }) => id);
  if (new Set(ids).size < ids.length) return wait('two addresses in raft.peers lead to one node');
  if (new Set(founders.map(addressText)).size < ids.length) {
    return wait('two nodes announce the same address. Set raft.addr on each');
  }
  const loaded = founders.filter(({ redisData = '' }) => redisData !== '');
  if (new Set(loaded.map(({ redisData }) => redisData)).size > 1) {
    const names = loaded.map(({ address }) => addressText(address)).join(', ');
    return wait(`${names} have different Redis data in dir. Leave it on one node only`);
  }
  if (!ids.includes(self.id)) return wait('this node is not in raft.peers, so it can only join');
  const dataIds = founders.filter(({ isWitness }) => isWitness !== true).map(({ id }) => id);
  if (dataIds.length === 0)
    return wait('all nodes of raft.peers are witnesses. Remove raft.witness');
  if (dataIds.length < ids.length && founders.some(({ level }) => level === FIRST_LEVEL)) {
    return wait('a witness needs feature level 2. Check raft.max-feature-level on all nodes');
  }
  const lowest = Math.min(...dataIds);
  return isTold || lowest === self.id
    ? { kind: 'found', founders }
    : wait(`node ${lowest} creates it`);
}

/** The member that this node was before it lost its disk; 0: none; null: not known yet. */
function predecessor(
  self: EmptyReport,
  members: MemberReport['members'],
  answers: readonly Answer[],
): number | null {
  if (members.some(({ id }) => id === self.id)) return 0;
  const present = answers.filter((answer) => answer.state !== 'unknown').map(({ id }) => id);
  const missing = members.filter(({ id }) => !present.includes(id));
  const atThisAddress = missing.find((member) => addressText(member) === addressText(self));
  if (atThisAddress !== undefined) return atThisAddress.id;
  // The cluster is being enlarged.
  if (!present.includes(self.id) || members.length < answers.length) return 0;
  if (present.length < answers.length) return null;
  // With members that raft.peers does not list, any of the missing ones may be alive.
  return members.length === answers.length ? (missing[0]?.id ?? 0) : 0;
}

function silent(answers: readonly Answer[]): string {
  return answers.flatMap((answer) => (answer.state === 'unknown' ? [answer.why] : [])).join('; ');
}
