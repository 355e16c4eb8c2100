import { Budget, DEFAULT_ENTRY_BYTES, Overspent } from '../../budget/budget.ts';
import { Glob } from '../../commands/glob.ts';

/** For comparing one channel with one pattern: about 10 ms. Hostile ones match nothing. */
const MAX_STEPS_PER_MATCH = 10_000_000;
/** Anchors are chosen from so many chars at the beginning of a pattern. */
const MAX_EXAMINED_CHARS = 256;
const MAX_ANCHOR_CHARS = 4;
/** The anchor of patterns without a literal char. */
const NO_ANCHOR = -1;

interface Pattern {
  readonly text: string;
  /** Its place in the order of addition. */
  readonly number: number;
  readonly anchor: number;
  /** Parsed when it is first compared. */
  glob: Glob | null;
}

/**
 * Finds the patterns that match a channel without trying all of them. Each is filed under an
 * *anchor*: a few literal chars in a row, which every channel that it matches must contain.
 */
export class PatternIndex {
  readonly #patterns: Map<string, Pattern> = new Map();
  readonly #byAnchor: Map<number, Set<Pattern>> = new Map();
  readonly #budget = new Budget(DEFAULT_ENTRY_BYTES, undefined, MAX_STEPS_PER_MATCH);
  #added = 0;
  /** A message's receivers are counted, and then it is delivered. */
  #lastChannel: string | null = null;
  #lastMatches: readonly string[] = [];

  add(text: string): void {
    if (this.#patterns.has(text)) return;
    const anchor = this.#rarestAnchor(text);
    const pattern: Pattern = { text, number: this.#added++, anchor, glob: null };
    this.#patterns.set(text, pattern);
    this.#byAnchor.set(anchor, (this.#byAnchor.get(anchor) ?? new Set()).add(pattern));
    this.#lastChannel = null;
  }

  delete(text: string): void {
    const pattern = this.#patterns.get(text);
    if (pattern === undefined) return;
    this.#patterns.delete(text);
    const others = this.#byAnchor.get(pattern.anchor);
    others?.delete(pattern);
    if (others?.size === 0) this.#byAnchor.delete(pattern.anchor);
    this.#lastChannel = null;
  }

  /** In the order in which they were added. */
  matching(channel: string): readonly string[] {
    if (this.#patterns.size === 0) return NONE;
    if (channel === this.#lastChannel) return this.#lastMatches;
    const found: Pattern[] = [];
    for (const patterns of this.#candidates(channel)) {
      for (const pattern of patterns) if (this.#matches(pattern, channel)) found.push(pattern);
    }
    this.#lastChannel = channel;
    this.#lastMatches = found.sort((a, b) => a.number - b.number).map(({ text }) => text);
    return this.#lastMatches;
  }

  #candidates(channel: string): Iterable<ReadonlySet<Pattern>> {
    const byAnchor = this.#byAnchor;
    if (this.#patterns.size <= channel.length) return byAnchor.values();
    const candidates = new Set<ReadonlySet<Pattern>>();
    const unanchored = byAnchor.get(NO_ANCHOR);
    if (unanchored !== undefined) candidates.add(unanchored);
    for (let at = 0; at < channel.length; at++) {
      const end = Math.min(at + MAX_ANCHOR_CHARS, channel.length);
      for (let i = at, anchor = 0; i < end; i++) {
        anchor = extended(anchor, channel.charCodeAt(i));
        const patterns = byAnchor.get(anchor);
        if (patterns !== undefined) candidates.add(patterns);
      }
    }
    return candidates;
  }

  /** Patterns mostly share a prefix, so the anchor with the fewest patterns tells them apart. */
  #rarestAnchor(text: string): number {
    // A cut must not turn an escaping backslash into a literal one.
    const examined = text.slice(0, MAX_EXAMINED_CHARS).replace(/\\+$/, '');
    let best = NO_ANCHOR;
    let fewest = Number.POSITIVE_INFINITY;
    this.#budget.begin(DEFAULT_ENTRY_BYTES);
    for (const run of new Glob(examined, this.#budget).literalRuns()) {
      const length = Math.min(run.length, MAX_ANCHOR_CHARS);
      for (let at = 0; at + length <= run.length; at++) {
        const anchor = run.slice(at, at + length).reduce(extended, 0);
        const sharing = this.#byAnchor.get(anchor)?.size ?? 0;
        if (sharing >= fewest) continue;
        best = anchor;
        fewest = sharing;
      }
    }
    return best;
  }

  #matches(pattern: Pattern, channel: string): boolean {
    this.#budget.begin(DEFAULT_ENTRY_BYTES);
    try {
      pattern.glob ??= new Glob(pattern.text, this.#budget);
      return pattern.glob.matches(channel);
    } catch (error) {
      if (error instanceof Overspent) return false;
      throw error;
    }
  }
}

const NONE: readonly string[] = [];

/** Seven bits of each char make a small integer. Anchors that collide only cost a comparison. */
function extended(anchor: number, char: number): number {
  return (anchor << 7) | (char & 0x7f);
}
