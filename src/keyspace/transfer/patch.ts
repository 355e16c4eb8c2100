import type { FeatureLevel } from '../../base/feature-level.ts';
import type { DataLimits } from '../limits.ts';
import { Malformed } from '../snapshot/byte-reader.ts';
import type { ByteWriter } from '../snapshot/byte-writer.ts';
import type { KeyHash } from '../tables/key-hash.ts';

/** A copy that has more unsent changes than this, or more bytes in them, starts over. */
export const MAX_CHANGES: number = 2 ** 18;
export const MAX_CHANGE_BYTES: number = 64 * 1024 * 1024;

/** Later times, from the year 6429 on, stand for "never". */
const LAST_SHIFTED: number = 2 ** 47;

/** A time by a clock that is `shift` ms ahead. 0 and -1 stand for no time. */
export function shifted(time: number, shift: number): number {
  return time <= 0 || time > LAST_SHIFTED ? time : Math.max(1, time + shift);
}

/**
 * Fills one patch. An operation costs its bytes and an allowance for the work of applying it, so that
 * a patch of many tiny elements takes no longer than one of a few large ones.
 */
export class PatchWriter {
  readonly into: ByteWriter;
  readonly #shift: number;
  #room: number;
  #isEmpty = true;
  /** The next operation fits whatever it costs, so that every patch makes progress. */
  #isOpen = true;

  constructor(into: ByteWriter, maxBytes: number, shift = 0) {
    this.into = into;
    this.#room = maxBytes;
    this.#shift = shift;
  }

  /** A time of the value, by the target's clock. */
  time(time: number): number {
    return shifted(time, this.#shift);
  }

  /** Whether it has no operation yet. */
  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  get room(): number {
    return Math.max(0, this.#room);
  }

  /**
   * Begins an operation if it fits; the first always does. After one refusal all are refused, so
   * none overtakes another.
   */
  begin(operation: number, cost: number): boolean {
    const fits = this.#isOpen || cost <= this.#room;
    this.#room = fits ? this.#room - cost : -1;
    if (!fits) return false;
    this.#isEmpty = false;
    this.#isOpen = false;
    this.into.byte(operation);
    return true;
  }

  /** The same for an operation that may be repeated in every patch, and so is no progress. */
  beginPrefix(operation: number, cost: number): boolean {
    const staysOpen = this.#isEmpty;
    if (!this.begin(operation, cost)) return false;
    this.#isOpen = staysOpen;
    return true;
  }
}

/** Sends one value, from nothing, for as long as it can follow the changes. */
export interface Sender {
  /** False once it has lost track: the value has another form, or has changed too much. */
  readonly isValid: boolean;
  /** Estimated cost of all operations still to write. */
  readonly backlog: number;
  /** Writes the header of its type, then as many operations as fit. */
  write(patch: PatchWriter): void;
  close(): void;
}

/** What applying a patch needs. */
export interface Target {
  readonly hash: KeyHash;
  readonly now: number;
  readonly limits: DataLimits;
  readonly level: FeatureLevel;
}

export function demand(isSound: boolean, problem: string): asserts isSound {
  if (!isSound) throw new Malformed(problem);
}
