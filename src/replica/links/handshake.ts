import { type FeatureLevel, FIRST_LEVEL, NEWEST_LEVEL } from '../../base/feature-level.ts';
import { asNodeId, type NodeId } from '../../base/ids.ts';
import { isSameProof, proofOf } from '../../world/proof.ts';
import { randomDigits } from '../../world/random-digits.ts';
import type { Random } from '../../world/world.ts';

/**
 * How two nodes verify that they belong to the same cluster, before either trusts the other:
 *
 *     RAFT.PEER <greeting>            ->  +CHALLENGE <number> <proof of the node that was called>
 *     RAFT.PEER <proof> <proof>       ->  +OK, and the connection is a link
 *
 * Both numbers are new each time, so nothing can be replayed. No secret is ever sent: calling a
 * wrong address gives nothing away. The caller's second proof shows that it also knows the
 * password, if there is one. If the caller has encrypted the connection, the proofs hold for that
 * connection alone: nobody can pass them on from another one.
 */
export interface PeerHello {
  readonly version: 2;
  readonly clusterId: string;
  readonly from: number;
  readonly to: number;
  readonly host: string;
  readonly port: number;
  readonly purpose: 'consensus' | 'priority' | 'proxy' | 'snapshot' | 'life' | 'status';
  /** Where encrypted clients reach the caller, if that is not `port`. */
  readonly tlsPort?: number;
  /** Where it answers like Redis Sentinel. */
  readonly sentinelPort?: number;
  /** The caller is a witness. */
  readonly isWitness?: true;
  /** The call is for a witness that the server at this address hosts, not for that server. */
  readonly isForHosted?: true;
  /** The caller sees an encrypted connection, which is part of what is proved. */
  readonly isSecure?: true;
}

export function helloNode(hello: PeerHello): NodeId {
  return asNodeId(hello.from);
}

/** What a node needs to prove itself to another. */
export interface PeerKeys {
  /** Secret of the cluster, see {@link Log.secret}. */
  readonly secret: string;
  /** Password for other nodes; empty: none. */
  readonly password: string;
}

/**
 * A nonce: 32 random hexadecimal digits, then the highest feature level of this build. The level
 * travels here because balsa 0.1 rejects unknown fields but takes any nonce, and the proofs cover it.
 */
export const newChallenge = (random: Random): string =>
  `${randomDigits(random, 4)}/${NEWEST_LEVEL}`;

/** The highest feature level of the build that made this nonce. */
export function levelOfChallenge(challenge: string): FeatureLevel {
  return Number(/\/(\d+)/.exec(challenge)?.[1] ?? FIRST_LEVEL);
}

/** Why the node that made this nonce cannot take part at the cluster's level; null: it can. */
export function levelRefusal(id: NodeId, challenge: string, required: FeatureLevel): string | null {
  const level = levelOfChallenge(challenge);
  if (level >= required) return null;
  return `the cluster is at feature level ${required}, node ${id} supports only ${level}: upgrade it`;
}

/** Secret for the members of a new cluster: 64 hexadecimal digits. */
export const newSecret = (random: Random): string => randomDigits(random, 8);

/**
 * One handshake: the greeting as sent, which contains the caller's number, and the other node's
 * number.
 */
export interface Greeting {
  readonly text: string;
  readonly challenge: string;
  /** See {@link Security}; empty: the caller has not encrypted the connection. */
  readonly binding: string;
}

const words = (who: string, { text, challenge, binding }: Greeting): string =>
  `${who} ${challenge} ${text}${binding}`;

export function proofOfCalled(secret: string, greeting: Greeting): string {
  return proofOf(secret, words('called', greeting));
}

export function isProofOfCalled(secret: string, greeting: Greeting, proof: string): boolean {
  return isSameProof(proof, proofOfCalled(secret, greeting));
}

/** Proofs of the secret, and of secret and password. */
export function proofsOfCaller(keys: PeerKeys, greeting: Greeting): readonly [string, string] {
  return [proofOfCaller(keys.secret, greeting), proofOfPassword(keys, greeting)];
}

export function proofOfCaller(secret: string, greeting: Greeting): string {
  return proofOf(secret, words('caller', greeting));
}

export function proofOfPassword({ secret, password }: PeerKeys, greeting: Greeting): string {
  return proofOf(`${secret} ${password}`, words('password', greeting));
}
