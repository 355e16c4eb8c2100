import { addressText } from '../../../base/address.ts';
import type { HostPort } from '../../../commands/local.ts';
import type { Finding } from './inquiry.ts';

/** A process that hangs at the node's former address gets so many times the usual delay to answer. */
const BUSY_DELAYS = 12;

/** What a node that is about to start has found out about its files. */
export interface Search {
  /** The address that it announces, and the one that its log has for it. */
  readonly own: HostPort;
  readonly recorded: HostPort;
  /** Its `raft.peers`. */
  readonly peers: readonly HostPort[];
  /** Its own vote would make it the leader. */
  readonly isSoleVoter: boolean;
  /** The latest answer from each address. */
  readonly findings: ReadonlyMap<string, Finding>;
  /** In ms: how long it has searched, and `raft.address-change-delay`. */
  readonly elapsed: number;
  readonly delay: number;
}

export type Verdict =
  | { readonly kind: 'start' | 'wait' }
  | { readonly kind: 'refuse'; readonly why: string };

/** Tells a node that has moved from a copy of one that still runs. */
export function judge({
  own,
  recorded,
  peers,
  isSoleVoter,
  findings,
  elapsed,
  delay,
}: Search): Verdict {
  const where = (kind: Finding['kind']): string | undefined =>
    [...findings].find(([, finding]) => finding.kind === kind)?.[0];
  const refuse = (why: string): Verdict => ({ kind: 'refuse', why });
  if (where('twin')) return refuse(`the original runs at ${where('twin')}`);
  // Any other removed node starts, and archives its files when the members tell it.
  if (isSoleVoter && where('removed'))
    return refuse(`its group goes on without it at ${where('removed')}`);
  const known = knownAddresses(findings).map(addressText);
  const former = known.length > 0 ? known : [addressText(recorded)];
  if (former.includes(addressText(own))) return { kind: 'start' };
  const kinds = former.map((address) => findings.get(address)?.kind);
  if (kinds.includes('self')) return { kind: 'start' };
  if (kinds.includes(undefined)) return { kind: 'wait' };
  // It was set up together with a refused copy, and its own original happens to be down.
  const sibling = peers.map(addressText).find((address) => findings.get(address)?.kind === 'copy');
  if (sibling !== undefined) return refuse(`raft.peers lists ${sibling}, which is a copy too`);
  const patience = kinds.includes('busy') ? BUSY_DELAYS * delay : delay;
  return { kind: elapsed < patience ? 'wait' : 'start' };
}

/** Where other members know the node. The original may have moved since its files were copied. */
export function knownAddresses(findings: Search['findings']): HostPort[] {
  return [...findings.values()].flatMap((one) => (one.kind === 'member' ? [one.knownAt] : []));
}
