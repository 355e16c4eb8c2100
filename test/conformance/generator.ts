import type { Draw } from './draw.ts';

/** A command and its arguments as latin1 strings. */
export type Words = readonly string[];

/**
 * Commands that stay together when a sequence is shortened: one of them may have many correct
 * replies, and the others make sure that the servers agree again afterwards.
 */
export interface Step {
  readonly commands: readonly Words[];
  /** Indices of the commands whose replies depend on random choices. */
  readonly free?: readonly number[];
  /** Whether one server's replies to the commands are consistent; in RESP2 form. */
  readonly valid?: (replies: readonly unknown[]) => boolean;
}

export interface Generator {
  /** The command's name in the table, e.g. `object|encoding`. */
  readonly name: string;
  /** Relative frequency; default 1. */
  readonly weight?: number;
  /**
   * `newer`: unknown to Redis 7.0, so compared with Redis 8 only. `valkey`: with Valkey 9 only.
   * `free`: two servers may correctly do different things, so never compared.
   */
  readonly only?: 'newer' | 'valkey' | 'free';
  /**
   * How the words may be made invalid. `shape`: only by leaving out or adding words, because a
   * different number would depend on the time, or take too long. `nothing`: not at all.
   */
  readonly spoil?: 'shape' | 'nothing';
  /** Redis and balsa differ in whether it breaks a WATCH of its key, so it is not drawn with one. */
  readonly breaksWatch?: true;
  make(draw: Draw): Words | Step;
}

export function isStep(made: Words | Step): made is Step {
  return 'commands' in made;
}
