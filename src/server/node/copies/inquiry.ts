/**
 * Asks a server whether it runs as a given node. The question is the first half of a peer handshake from
 * that node to itself, so it needs no login, sends no password, and nodes of all releases answer it.
 */
import { addressText, splitAddress } from '../../../base/address.ts';
import { Connection } from '../../../client/connection.ts';
import { ConnectionError } from '../../../client/errors.ts';
import type { HostPort } from '../../../commands/local.ts';
import { isProofOfCalled, newChallenge, type PeerHello } from '../../../replica/links/handshake.ts';
import { connectPatience } from '../../../replica/links/peer-link.ts';
import { type Reply, SimpleString } from '../../../resp/reply.ts';
import { isSameProof, proofOf } from '../../../world/proof.ts';
import type { StoredMember } from '../node.ts';
import { type PeerHost, peerSetup } from '../peer-setup.ts';
import type { Shared } from '../shared.ts';

/** The field that makes a peer's hello an inquiry. */
export interface Inquiry {
  readonly runId: string;
  /**
   * The sender acts as a member, has yet to decide, or knows that its files are a copy. `contested`: it acts
   * as a member, and has found that its original runs too.
   */
  readonly state: 'running' | 'starting' | 'refused' | 'contested';
  /** Shows that the sender has the cluster's secret. */
  readonly proof: string;
}

/**
 * - `twin`: another process runs there as this node.
 * - `busy`: a process is there that cannot tell yet, because it hangs or is opening its files.
 * - `self`: the address leads to the process that asks.
 * - `copy`: a refused copy of a member of the same group is there.
 * - `removed`: a member of the group is there, and knows that this node has left it.
 * - `member`: a member of the group is there, and knows this node at `knownAt`.
 * - `absent`: nothing is there, or an unrelated server.
 */
export type Finding =
  | { readonly kind: 'twin' | 'busy' | 'self' | 'copy' | 'removed' | 'absent' }
  | { readonly kind: 'member'; readonly knownAt: HostPort };

export type Inquirer = PeerHost & Pick<Shared, 'runId' | 'address'>;

export function inquire(
  host: Inquirer,
  { clusterId, id, secret }: StoredMember,
  state: Inquiry['state'],
  to: HostPort,
  done: (finding: Finding) => void,
): void {
  const { runId, world, settings } = host;
  const own = host.address();
  const text = JSON.stringify({
    version: 2,
    clusterId,
    from: id,
    to: id,
    host: own.host,
    port: own.port,
    purpose: 'status',
    nonce: newChallenge(world.random),
    inquiry: { runId, state, proof: proofOfInquiry(secret, runId, own) },
  });
  const setup = { ...peerSetup(host, connectPatience(settings)), login: [] };
  const connection = new Connection(setup, to);
  connection.send(['RAFT.PEER', text], (reply) => {
    connection.close();
    done(readFinding(reply, text, secret));
  });
}

function proofOfInquiry(secret: string, runId: string, from: HostPort): string {
  return proofOf(secret, `inquiry ${runId} ${addressText(from)}`);
}

export function isProven(hello: PeerHello, { runId, proof }: Inquiry, secret: string): boolean {
  return isSameProof(proof, proofOfInquiry(secret, runId, hello));
}

/** The reply of a server that is not the node. The node itself answers with the handshake's challenge. */
export function findingReply(finding: Finding): SimpleString {
  const { kind } = finding;
  return new SimpleString(kind === 'member' ? `${kind} ${addressText(finding.knownAt)}` : kind);
}

function readFinding(reply: Reply, text: string, secret: string): Finding {
  if (reply instanceof ConnectionError && reply.wasSent && reply.isTimeout) return { kind: 'busy' };
  const [kind, value = '', proof = ''] = reply instanceof SimpleString ? reply.text.split(' ') : [];
  if (kind === 'CHALLENGE') {
    const isTwin = isProofOfCalled(secret, { text, challenge: value, binding: '' }, proof);
    return { kind: isTwin ? 'twin' : 'absent' };
  }
  if (kind === 'busy' || kind === 'self' || kind === 'copy' || kind === 'removed') return { kind };
  const knownAt = kind === 'member' ? splitAddress(value) : undefined;
  return knownAt === undefined ? { kind: 'absent' } : { kind: 'member', knownAt };
}
