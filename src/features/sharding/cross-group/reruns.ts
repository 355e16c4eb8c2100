/** Gathers what a script needs, run by run: see "Scripts" in slots/commit/SPEC.md. */
import { LIMITS } from '../../../base/limits.ts';
import { type KeyName, type Missing, nameOf } from '../../../commands/cross-group/format.ts';
import { prefixPattern, prefixSize } from '../../../commands/cross-group/prefix-size.ts';
import { textIn } from '../../../resp/reply-parts.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { holdersOf, type Needs } from './plan.ts';
import { readEach } from './read-round.ts';
import { AGAIN, type Result, tooManyReruns } from './result.ts';
import { type GroupAnswer, OWN_READ, type Steps } from './work.ts';

/** After so many reruns, a script's keys may be made of the time, which then stands still. */
const RERUNS_BY_CLOCK = 3;
/** The work of all runs that are rolled back, in the steps of a budget, and what a copied byte counts. */
const MAX_STEPS = 50_000_000_000;
const STEPS_PER_BYTE = 50;
/** Reruns after which all keys with a prefix may be fetched. One that has predicted keys counts half. */
const RERUNS_BEFORE_PREFIX = 12;
/** A rerun costs about as much as copying so many bytes, or as scanning so many names. */
const BYTES_PER_RERUN: number = 512 * 1024;
const NAMES_PER_RERUN = 10_000;
/** A longer scan would hold up a group for seconds. */
const MAX_SCANNED_NAMES = 2_000_000;

interface Groups {
  readonly view: SlotView;
  readonly electionTimeout: number;
}

/** Whether a group may have failed an attempt only because of keys that the script has not asked for. */
export function mayBeForPrefetch({ reason, pinged }: GroupAnswer): boolean {
  return (
    pinged !== undefined || ['loan-limit', 'oversized', 'stuck', 'error'].includes(reason ?? '')
  );
}

export class Reruns {
  readonly #groups: Groups;
  readonly #needs: Needs;
  /** The terms that each further run gets. */
  readonly terms: { scripts?: Record<string, string | null>; time?: number; guesses?: boolean } =
    {};
  count = 0;
  #steps = 0;
  /** The last key that each run has missed. */
  readonly #missed: KeyName[] = [];
  #untilPrefix: number = RERUNS_BEFORE_PREFIX;
  /** The last prefix that was fetched, until a key outside it is missed. */
  #fetched: KeyName | null = null;
  /** What has been added for the next run although the script has not asked for it. */
  #prefetched: { keys: readonly KeyName[]; hasPrefix: boolean } = { keys: [], hasPrefix: false };
  #maxPrefetched: number = Number.POSITIVE_INFINITY;

  constructor(groups: Groups, needs: Needs) {
    this.#groups = groups;
    this.#needs = needs;
  }

  /** A run with `lentBytes` of copied values has been rolled back. */
  *learn(missing: Missing, lentBytes: number): Steps<Result> {
    const { keys, patterns, scripts, time, steps, predicted = 0 } = missing;
    this.#steps += (steps ?? 0) + lentBytes * STEPS_PER_BYTE;
    if (++this.count > LIMITS.reruns || this.#steps > MAX_STEPS)
      return { kind: 'failed', error: tooManyReruns(this.count) };
    if (this.count >= RERUNS_BY_CLOCK && time !== undefined) this.terms.time = time;
    const used = keys.slice(0, keys.length - predicted);
    const likely = keys.slice(used.length, used.length + this.#maxPrefetched);
    this.#prefetched = { keys: likely, hasPrefix: false };
    for (const key of used.concat(likely)) this.#needs.keys.set(nameOf(key), key);
    for (const pattern of patterns) this.#needs.patterns.push(pattern);
    if (scripts.length > 0) yield* this.#findScripts([...new Set(scripts)]);
    const last = used.at(-1);
    // A group at feature level 3 tells no steps, and has no other way to find many keys.
    if (steps === undefined)
      this.terms.guesses = this.count > RERUNS_BY_CLOCK && this.count % 2 === 0;
    else if (last !== undefined) {
      this.#missed.push(last);
      this.#untilPrefix -= likely.length > 0 ? 0.5 : 1;
      yield* this.#considerPrefix(last);
    }
    return AGAIN;
  }

  get hasPrefetched(): boolean {
    return this.#prefetched.hasPrefix || this.#prefetched.keys.length > 0;
  }

  /** Whether a lender that is out of memory, which would fail the script, lends only prefetched keys. */
  hasShortLender(prepared: Iterable<GroupAnswer>): boolean {
    const short = [...prepared].flatMap(({ loan }) => (loan?.isShort ? [loan] : []));
    if (short.length === 0) return false;
    const prefetched = new Set(this.#prefetched.keys.map(nameOf));
    return short.some(({ keys }) => keys.every((key) => prefetched.has(nameOf(key))));
  }

  /** Gives up the latest prefetch, which must not make a script fail. Returns whether there was one. */
  dropPrefetched(): boolean {
    const { hasPrefetched } = this;
    const { keys, hasPrefix } = this.#prefetched;
    this.#prefetched = { keys: [], hasPrefix: false };
    for (const key of keys) this.#needs.keys.delete(nameOf(key));
    if (keys.length > 0) this.#maxPrefetched = Math.floor(keys.length / 4);
    if (hasPrefix) {
      this.#needs.patterns.pop();
      this.#fetched = null;
      this.#untilPrefix = this.count;
    }
    return hasPrefetched;
  }

  /** A script that goes on to a sibling of a fetched prefix is likely to need the other siblings too. */
  *#considerPrefix({ db, key }: KeyName): Steps<void> {
    const fetched = this.#fetched;
    if (fetched?.db === db && !key.startsWith(fetched.key)) {
      this.#fetched = null;
      const parent = familyOf(key, [fetched]);
      if (parent !== '') yield* this.#fetchPrefix(db, parent);
    }
    if (this.#untilPrefix > 0) return;
    this.#untilPrefix = this.count;
    yield* this.#fetchPrefix(db, familyOf(key, this.#missed.slice(-RERUNS_BEFORE_PREFIX, -1)));
  }

  /** Asks for all keys with the prefix, if that costs no more than the reruns so far. */
  *#fetchPrefix(db: number, prefix: string): Steps<void> {
    const groups = holdersOf(this.#groups.view);
    // The scan may rightly take long, so only a ping can tell in time that a group is down.
    const ping = { ...OWN_READ, answerTimeout: this.#groups.electionTimeout };
    const pings = yield* readEach(groups.map((group) => ({ group, part: ping })));
    if (pings.some(({ status }) => status !== 'ok')) return;
    const maxNames = Math.min(this.count * NAMES_PER_RERUN, MAX_SCANNED_NAMES);
    const part = { ...OWN_READ, steps: [{ db, words: [prefixSize.name, prefix, `${maxNames}`] }] };
    const answers = yield* readEach(groups.map((group) => ({ group, part })));
    let bytes = 0;
    for (const { replies } of answers)
      bytes += typeof replies[0] === 'number' ? replies[0] : Number.POSITIVE_INFINITY;
    const spent = this.count * BYTES_PER_RERUN + this.#steps / STEPS_PER_BYTE;
    const pays = bytes <= Math.min(spent, LIMITS.lentBytes);
    this.#prefetched.hasPrefix = pays;
    if (!pays) return;
    this.#needs.patterns.push({ db, key: prefixPattern(prefix) });
    this.#fetched = { db, key: prefix };
    this.#untilPrefix = RERUNS_BEFORE_PREFIX;
  }

  /** EVAL caches a script only in the group that runs it. A silent group counts as not having it. */
  *#findScripts(hashes: readonly string[]): Steps<void> {
    const { view, electionTimeout } = this.#groups;
    const steps = hashes.map((hash) => ({ db: 0, words: ['script', 'show', hash] }));
    const part = { ...OWN_READ, steps, answerTimeout: electionTimeout };
    const groups = new Set([view.state.self, ...holdersOf(view)]);
    const answers = yield* readEach([...groups].map((group) => ({ group, part })));
    this.terms.scripts ??= {};
    for (const [i, hash] of hashes.entries())
      this.terms.scripts[hash] =
        answers.map(({ replies }) => textIn(replies[i])).find(Boolean) ?? null;
  }
}

/** Returns the prefix that `key` shares with a quarter of the others, without the beginning of an id. */
function familyOf(key: string, others: readonly KeyName[]): string {
  const lengths = others.map((other) => {
    let same = 0;
    while (same < key.length && key[same] === other.key[same]) same++;
    return same;
  });
  const length = lengths.sort((a, b) => b - a)[Math.floor(others.length / 4)] ?? 0;
  const shared = key.slice(0, length);
  return (/^.*[^a-zA-Z\d]/s.exec(shared) ?? /^\D*/.exec(shared))?.[0] ?? '';
}
