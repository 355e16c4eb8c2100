import { assert } from '../../base/assert.ts';
import type { StreamId } from './id.ts';
import { copyId, getUint64, ID_WORDS, idAt } from './id-list.ts';

/** A key is the time of a delivery, then the id. */
const TIME_WORDS = 2;
/** Added to the high word of a time. Released entries have their order there instead, and so come first. */
const DELIVERED: number = 2 ** 31;
const KEY_WORDS: number = TIME_WORDS + ID_WORDS;
/** Changes move the keys of one run, and a count adds up the runs. */
const RUN_KEYS = 512;
const FIRST_KEYS = 4;

interface Run {
  words: Uint32Array;
  count: number;
}

/** The key being added or removed. */
const key: Uint32Array = new Uint32Array(KEY_WORDS);

/** A group's pending entries by the time of their last delivery, then by id: a list of sorted runs. */
export class DeliveryIndex {
  /** None is empty, unless it is the only one. */
  readonly #runs: Run[] = [{ words: new Uint32Array(FIRST_KEYS * KEY_WORDS), count: 0 }];
  readonly #timeAt: number;
  readonly #isReleased: (words: Uint32Array, at: number) => boolean;

  /** `timeAt`: where the time is among the words of a pending entry, which begin with its id. */
  constructor(timeAt: number, isReleased: (words: Uint32Array, at: number) => boolean) {
    this.#isReleased = isReleased;
    this.#timeAt = timeAt;
  }

  add(words: Uint32Array, at: number): void {
    const r = this.#seek(words, at);
    let run = this.#runs[r] as Run;
    let i = placeIn(run);
    if (run.count === RUN_KEYS) {
      // Most deliveries are the latest, and then the runs stay full.
      const kept = i === RUN_KEYS && r === this.#runs.length - 1 ? RUN_KEYS : RUN_KEYS / 2;
      const next = { words: run.words.slice(kept * KEY_WORDS), count: RUN_KEYS - kept };
      this.#runs.splice(r + 1, 0, next);
      run.count = kept;
      if (i >= kept) {
        run = next;
        i -= kept;
      }
    }
    makeRoom(run, 1);
    run.words.copyWithin((i + 1) * KEY_WORDS, i * KEY_WORDS, run.count * KEY_WORDS);
    run.words.set(key, i * KEY_WORDS);
    run.count++;
  }

  remove(words: Uint32Array, at: number): void {
    const r = this.#seek(words, at);
    const run = this.#runs[r] as Run;
    const i = placeIn(run);
    assert(i < run.count && compareKey(run, i) === 0, 'a pending entry is in the index');
    run.words.copyWithin(i * KEY_WORDS, (i + 1) * KEY_WORDS, run.count * KEY_WORDS);
    run.count--;
    if (run.count === 0 && this.#runs.length > 1) this.#runs.splice(r, 1);
    else this.#join(r);
    if (r > 0) this.#join(r - 1);
  }

  /** Number of entries last delivered at `time` or before. */
  countUpTo(time: number): number {
    const runs = this.#runs;
    const r = leading(runs.length - 1, (i) => timeOf(runs[i + 1] as Run, 0) <= time);
    const run = runs[r] as Run;
    let count = leading(run.count, (i) => timeOf(run, i) <= time);
    for (let i = 0; i < r; i++) count += (runs[i] as Run).count;
    return count;
  }

  /** Their ids, the longest idle first. Nothing may change meanwhile. */
  *idsUpTo(time: number): Iterable<StreamId> {
    for (const run of this.#runs) {
      for (let i = 0; i < run.count; i++) {
        if (timeOf(run, i) > time) return;
        yield idAt(run.words, i * KEY_WORDS + TIME_WORDS);
      }
    }
  }

  /** The highest number of a released entry, of which there must be one. */
  lastReleased(): number {
    const runs = this.#runs;
    const run = runs[leading(runs.length - 1, (i) => highWord(runs[i + 1] as Run, 0) < 0)] as Run;
    const last = leading(run.count, (i) => highWord(run, i) < 0) - 1;
    return Number(getUint64(run.words, last * KEY_WORDS));
  }

  /** Sets the key from a pending entry, and returns the run where it belongs. */
  #seek(words: Uint32Array, at: number): number {
    const runs = this.#runs;
    for (let i = 0; i < TIME_WORDS; i++) key[i] = words[at + this.#timeAt + i] as number;
    if (!this.#isReleased(words, at)) key[0] = (key[0] as number) + DELIVERED;
    copyId(words, at, key, TIME_WORDS);
    return leading(runs.length - 1, (i) => compareKey(runs[i + 1] as Run, 0) >= 0);
  }

  /** Merges a run and the next if both are sparse. */
  #join(r: number): void {
    const run = this.#runs[r] as Run;
    const next = this.#runs[r + 1];
    if (next === undefined || run.count + next.count > RUN_KEYS / 2) return;
    makeRoom(run, next.count);
    run.words.set(next.words.subarray(0, next.count * KEY_WORDS), run.count * KEY_WORDS);
    run.count += next.count;
    this.#runs.splice(r + 1, 1);
  }
}

function makeRoom(run: Run, keys: number): void {
  const needed = run.count + keys;
  if (needed * KEY_WORDS <= run.words.length) return;
  const words = new Uint32Array(Math.min(RUN_KEYS, 2 * needed) * KEY_WORDS);
  words.set(run.words);
  run.words = words;
}

/** Of the time; negative for a released entry. */
function highWord({ words }: Run, i: number): number {
  return (words[i * KEY_WORDS] as number) - DELIVERED;
}

function timeOf(run: Run, i: number): number {
  const high = highWord(run, i);
  return high < 0 ? 0 : high * 2 ** 32 + (run.words[i * KEY_WORDS + 1] as number);
}

function compareKey({ words }: Run, i: number): number {
  for (let word = 0; word < KEY_WORDS; word++) {
    const difference = (key[word] as number) - (words[i * KEY_WORDS + word] as number);
    if (difference !== 0) return difference;
  }
  return 0;
}

function placeIn(run: Run): number {
  return leading(run.count, (i) => compareKey(run, i) > 0);
}

/** How many of `count` items pass, if all that pass come first. */
function leading(count: number, passes: (i: number) => boolean): number {
  if (count === 0 || passes(count - 1)) return count;
  let low = 0;
  let high = count - 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (passes(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
