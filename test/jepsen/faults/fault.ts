import type { Prng } from '../../../src/base/prng.ts';
import type { Trouble } from '../hosts/hosts.ts';
import type { Node } from '../systems/node.ts';

export type SystemName = 'balsa' | 'redis';

/** What faults can reach. */
export interface Ground {
  readonly random: Prng;
  readonly nodes: readonly Node[];
  readonly links: Links;
  /** The node that leads, or any if none does. */
  leader(): Promise<Node>;
  /** The nodes or gateways that have clients. */
  coordinators(): readonly Node[];
  /** Ends the connections of about half of the clients. */
  loseClients(): number;
  /** Takes a node out of the system, and brings it back without its data. */
  expel(node: Node): Promise<void>;
  join(node: Node): Promise<void>;
  /** Kills a node and deletes its files, without telling the others. Rejects if they could not go on. */
  wipe(node: Node): Promise<void>;
  /** Returns when all nodes that have lost their data are full members again. */
  readmit(): Promise<void>;
  promote(): Promise<string>;
  /** Moves some slots to another group. */
  move(): Promise<void>;
  /** All nodes run and are connected: makes them one system again. */
  recover(): Promise<void>;
  /** Where nodes keep their data. */
  readonly folder: string;
}

/** Troubles of several faults at once. */
export interface Links {
  /** Every direction from one of `from` to one of `to`; throws if there is none. Returns how to end it. */
  trouble(from: readonly Node[], to: readonly Node[], trouble: Trouble): () => void;
}

/** A fault that has begun. */
export interface Ongoing {
  /** The nodes concerned, for people. */
  readonly detail: string;
  /** Rejects if it has not happened after all. */
  end(): Promise<void> | void;
}

export interface Fault {
  /** Faults of one kind share the first word: `partition-leader`. */
  readonly name: string;
  readonly about: string;
  /** Set: what nodes must be prepared with at their start. */
  readonly needs?: 'clocks' | 'small-disks';
  /** It needs several groups. */
  readonly isSharded?: boolean;
  /** The only system that has it. */
  readonly system?: SystemName;
  begin(ground: Ground): Promise<Ongoing>;
}

export function pick<T>(random: Prng, from: readonly T[]): T {
  const chosen = from[random.below(from.length)];
  if (chosen === undefined) throw new Error('nothing to choose from');
  return chosen;
}

/** `count` different ones. */
export function some<T>(random: Prng, from: readonly T[], count: number): T[] {
  const left = [...from];
  return Array.from({ length: Math.min(count, from.length) }, () => {
    const [taken] = left.splice(random.below(left.length), 1);
    if (taken === undefined) throw new Error('nothing left');
    return taken;
  });
}

export function namesOf(nodes: readonly Node[]): string {
  return nodes.map(({ name }) => name).join(' ');
}

export function majority(nodes: readonly Node[]): number {
  return Math.floor(nodes.length / 2) + 1;
}
