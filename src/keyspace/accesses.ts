import type { UnixMs } from '../base/ids.ts';

/** 2020-01-01 in seconds. */
const EPOCH = 1577836800;
const FREQUENCY_BITS = 8;
const MAX_FREQUENCY = 255;
/** A new key starts at this frequency, so that it is not evicted before it could be used. */
const FIRST_FREQUENCY = 5;
const SECONDS_MASK: number = 2 ** (32 - FREQUENCY_BITS) - 1;
/** 193 days. Idle times wrap a day later; one within that day is taken to come from a clock that is ahead. */
export const MAX_IDLE_SECONDS: number = SECONDS_MASK - 86400;

/** The settings of the LFU counter. */
export interface FrequencySettings {
  /** The higher this is, the more uses it takes to reach the same frequency. */
  readonly logFactor: number;
  /** Minutes after which a key's frequency falls by one; 0: never. */
  readonly decayMinutes: number;
}

/**
 * When and how often keys are used: one word for each, 24 bits for the second of its last use and 8
 * for its frequency, which grows with the logarithm of the uses and falls with time. A hint for
 * eviction that each node has for itself, not part of the replicated state.
 */
export class Accesses {
  /** Whether the running command's client has sent CLIENT NO-TOUCH. */
  isSuspended = false;
  /** Whether a read counts as a use. Under the LRM policies only a change does. */
  countsReads = true;
  /** The LFU settings. While they are null, only the time of a use is recorded. */
  counting: FrequencySettings | null = null;
  /** The state of a xorshift generator, which must never be 0. */
  #random = 1;

  /** Returns the access word of a key used at `now`. `word` is its previous one, or 0 for a new key. */
  next(word: number, now: UnixMs): number {
    if (this.isSuspended && word !== 0) return word;
    const seconds = secondsOf(now);
    const { counting } = this;
    let frequency = word === 0 ? FIRST_FREQUENCY : word & MAX_FREQUENCY;
    if (counting !== null && word !== 0) {
      frequency = this.#raised(this.frequency(word, now), counting.logFactor);
    }
    return (seconds << FREQUENCY_BITS) | frequency;
  }

  /** The frequency at `now`, from 0 to 255. */
  frequency(word: number, now: UnixMs): number {
    const frequency = word & MAX_FREQUENCY;
    const period = 60 * (this.counting?.decayMinutes ?? 0);
    if (period === 0) return frequency;
    const seconds = secondsOf(now);
    const before = seconds - idleSeconds(word, now);
    // Period boundaries are counted, because a key in constant use is never idle for a whole period.
    const passed = Math.floor(seconds / period) - Math.floor(before / period);
    return Math.max(0, frequency - passed);
  }

  #raised(frequency: number, logFactor: number): number {
    if (frequency === MAX_FREQUENCY) return frequency;
    const above = Math.max(0, frequency - FIRST_FREQUENCY);
    return this.#chance() * (above * logFactor + 1) < 1 ? frequency + 1 : frequency;
  }

  /** Returns a random number from 0 to 1. Speed matters more than quality: every command calls this. */
  #chance(): number {
    let x = this.#random;
    x ^= x << 13;
    x ^= x >>> 17;
    x ^= x << 5;
    this.#random = x;
    return (x >>> 0) / 2 ** 32;
  }
}

/** The word of a key with this frequency, last used at `now`. */
export function accessWord(now: UnixMs, frequency: number = FIRST_FREQUENCY): number {
  return (secondsOf(now) << FREQUENCY_BITS) | Math.min(frequency, MAX_FREQUENCY);
}

/** Returns the seconds since the use that an access word records. */
export function idleSeconds(word: number, now: UnixMs): number {
  const idle = (secondsOf(now) - (word >>> FREQUENCY_BITS)) & SECONDS_MASK;
  return idle > MAX_IDLE_SECONDS ? 0 : idle;
}

function secondsOf(now: UnixMs): number {
  return Math.floor(now / 1000) - EPOCH;
}
