/**
 * What an operation came to. `failed`: a definite error, it has not happened and never will. `unknown`: it
 * may have happened, or happen later, or never.
 */
export type Outcome = 'ok' | 'failed' | 'unknown';

/** One operation of a client. `A`: what was asked and answered, by workload. Times are ms of the run. */
export interface Operation<A = unknown> {
  /**
   * The logical thread that it belongs to, which has one operation at a time. After an unknown outcome a
   * client goes on as another process, because that operation may still be under way.
   */
  readonly process: number;
  /** The node that the client was connected to. */
  readonly node: string;
  readonly start: number;
  /** When the client had the answer. Infinity if the outcome is unknown: it can still take effect. */
  readonly end: number;
  readonly outcome: Outcome;
  readonly action: A;
  /** The text of the error, for `failed` and `unknown`. */
  readonly error?: string;
  /** When the client had that error. */
  readonly failedAt?: number;
}

/** A fault, from the first attempt to cause it until all was mended, even if it did not come about. */
export interface Disturbance {
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

/** Something that a strongly consistent system can not do. */
export interface Violation {
  /** Its name in the literature if it has one (`G1c`), or a few words. */
  readonly name: string;
  /** What is wrong, in sentences or lines for people to read. */
  readonly text: string;
  /** The operations that prove it, few enough to read. */
  readonly operations: readonly Operation[];
}

/** Finds what is wrong in a history, in any order of its operations. Knows nothing of the system. */
export type Checker<A> = (
  history: readonly Operation<A>[],
  faults?: readonly Disturbance[],
) => readonly Violation[];
