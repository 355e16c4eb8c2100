import type { Prng } from '../../../src/base/prng.ts';
import type { Address } from '../client.ts';
import type { LeaderChange } from '../record.ts';
import type { Node } from './node.ts';

/** What is put to the test. */
export interface System {
  /** Where clients reach it. */
  readonly addresses: readonly Address[];
  /** Those that faults can reach: none of servers that are not ours. */
  readonly nodes: readonly Node[];
  /** In ms; null if it is not known. */
  readonly electionTimeout: number | null;
  /** Starts all nodes and makes them one system. */
  start(): Promise<void>;
  /** Whom the nodes take for their leader. */
  leader(): Promise<Omit<LeaderChange, 'at'>>;
  /** Makes another node the leader although the present one is not asked. */
  promote(): Promise<string>;
  /** Takes a node out of the system, and its data from it. */
  expel(node: Node): Promise<void>;
  /** A node without data becomes a member. */
  join(node: Node): Promise<void>;
  /** See `Ground`. */
  wipe?(node: Node): Promise<void>;
  readmit?(): Promise<void>;
  /** Moves some slots to another group. */
  move?(random: Prng): Promise<void>;
  /** Returns when all nodes run and follow one leader; rejects if they do not. */
  recover(): Promise<void>;
  /** What is wrong with the nodes' data after a run, when they are left in peace: one line each. */
  inspect(): Promise<readonly string[]>;
}

/** For what a system does not have. */
export function cannot(what: string): () => Promise<never> {
  return async () => {
    throw new Error(`this system cannot ${what}`);
  };
}
