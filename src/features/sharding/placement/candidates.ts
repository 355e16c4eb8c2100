import type { KeyInDb } from '../../../commands/slots/keys-of.ts';
import { hashedPart } from '../../../slots/key-slot.ts';
import { MAX_PREFIX_BYTES } from '../../../slots/placement.ts';

const MAX_CANDIDATES = 64;
/** A prefix gets a rule once the samples that repeat a key lead the others by so many, after this long. */
const MIN_SCORE = 20;
const MIN_AGE = 1000;
/** Milliseconds without a sample after which a prefix is forgotten. */
const MAX_IDLE = 600_000;
/** Keys that are remembered of each sample, and of each prefix. */
const KEYS_PER_SAMPLE = 8;
const RECENT_KEYS = 64;
/** Milliseconds before a prefix is tried again. They double each time. */
const FIRST_RETRY = 5000;
const MAX_RETRY = 3_600_000;

export interface Candidate {
  readonly prefix: string;
  readonly db: number;
  /** The scripts also use this key, which is the prefix without its colon. */
  index?: string;
}

interface Tally extends Candidate {
  recent: string[];
  score: number;
  seenAt: number;
  dueAt: number;
  retry: number;
}

/**
 * Finds the prefixes under which scripts keep using the same keys across groups, as those of a queue do.
 * Scripts on ever different keys, such as transfers among many accounts, gain from being spread. It is pure.
 */
export class Candidates {
  readonly #tallies: Map<string, Tally> = new Map();

  /** A script has used these keys, which were in several groups. */
  count(keys: readonly KeyInDb[], now: number): void {
    const prefix = sharedPrefix(keys.map(({ key }) => key));
    if (prefix === '') return;
    const known = this.#tallies.get(prefix);
    const tally =
      known !== undefined && now - known.seenAt < MAX_IDLE
        ? known
        : this.#add({ prefix, db: keys[0]?.db ?? 0 }, now);
    const names = keys
      .slice(0, KEYS_PER_SAMPLE)
      .map(({ key }) => copyOf(key, 2 * MAX_PREFIX_BYTES));
    const repeats = names.some((name) => tally.recent.includes(name));
    tally.score = Math.max(0, tally.score + (repeats ? 1 : -1));
    tally.recent = [...new Set([...names, ...tally.recent])].slice(0, RECENT_KEYS);
    tally.seenAt = now;
    const stem = prefix.slice(0, -1);
    if (keys.some(({ key }) => key === stem)) tally.index = stem;
  }

  /**
   * Returns the busiest prefix that is ready for a rule. It comes again only if its scripts still cross
   * groups.
   */
  take(now: number): Candidate | undefined {
    if (this.#tallies.size === 0) return undefined;
    const best = this.#ranked().find(({ score, dueAt }) => score >= MIN_SCORE && dueAt <= now);
    if (best === undefined) return undefined;
    best.score = 0;
    best.dueAt = now + best.retry;
    best.retry = Math.min(2 * best.retry, MAX_RETRY);
    return best;
  }

  #ranked(): Tally[] {
    return [...this.#tallies.values()].sort((a, b) => b.score - a.score || b.seenAt - a.seenAt);
  }

  #add(candidate: Candidate, now: number): Tally {
    if (this.#tallies.size === MAX_CANDIDATES)
      this.#tallies.delete(this.#ranked().at(-1)?.prefix ?? '');
    const tally = {
      ...candidate,
      recent: [],
      score: 0,
      seenAt: now,
      dueAt: now + MIN_AGE,
      retry: FIRST_RETRY,
    };
    this.#tallies.set(candidate.prefix, tally);
    return tally;
  }
}

/** Returns the longest prefix that ends in a colon, which one key may lack. A hash tag rules out any. */
function sharedPrefix(keys: readonly string[]): string {
  if (keys.some((key) => hashedPart(key) !== key)) return '';
  const words = copyOf(keys[0] ?? '', MAX_PREFIX_BYTES - 1).split(':');
  for (; words.length > 0; words.pop()) {
    const stem = words.join(':');
    const prefix = `${stem}:`;
    if (keys.every((key) => key === stem || key.startsWith(prefix))) return prefix;
  }
  return '';
}

/** A slice would keep a long key in memory. */
function copyOf(key: string, length: number): string {
  return [...key.slice(0, length)].join('');
}
