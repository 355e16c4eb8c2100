import type { KeyInDb } from '../../../commands/slots/keys-of.ts';
import { MAX_PREFIX_BYTES, type Suggestion } from '../../../slots/placement.ts';

export const MAX_SUGGESTIONS = 32;
/** Commands that are looked at between two calls of {@link Suggestions.refill}. */
export const SAMPLES_PER_TICK = 16;

/** The placement rules that would give this node's cross-slot commands one slot, from a sample of them. */
export class Suggestions {
  readonly #samples: Map<string | number, number> = new Map();
  #left: number = SAMPLES_PER_TICK;
  /** Scripts have a sample of their own, so that other commands do not crowd them out. */
  #scriptsLeft: number = SAMPLES_PER_TICK;
  /** Gets the keys of the sampled scripts. */
  onScript: (keys: readonly KeyInDb[]) => void = () => {};

  refill(): void {
    this.#left = SAMPLES_PER_TICK;
    this.#scriptsLeft = SAMPLES_PER_TICK;
  }

  /** Whether the next command belongs to the sample. */
  takesSample(): boolean {
    if (this.#left === 0) return false;
    this.#left--;
    return true;
  }

  /** The keys of any command that has several slots. */
  note(keys: readonly KeyInDb[], isScript = false): void {
    if (this.takesSample()) this.count(keys);
    if (isScript && this.#scriptsLeft-- > 0) this.onScript(keys);
  }

  /** Those of a sampled one. A full table forgets its rarest entry. */
  count(keys: readonly KeyInDb[]): void {
    const scope = prefixOrDatabase(keys);
    if (scope === null) return;
    const samples = this.#samples;
    if (!samples.has(scope) && samples.size === MAX_SUGGESTIONS)
      samples.delete([...samples].reduce((a, b) => (b[1] < a[1] ? b : a))[0]);
    samples.set(scope, (samples.get(scope) ?? 0) + 1);
  }

  list(): Suggestion[] {
    return [...this.#samples].map(([scope, samples]) =>
      typeof scope === 'number' ? { db: scope, samples } : { prefix: scope, samples },
    );
  }
}

/** The first word of the keys with its colon, or else their database; null: they share neither. */
function prefixOrDatabase(keys: readonly KeyInDb[]): string | number | null {
  const [first] = keys;
  if (first === undefined) return null;
  const head = first.key.slice(0, MAX_PREFIX_BYTES);
  // A copy, because a slice would keep a long key in memory.
  const prefix = [...head.slice(0, head.indexOf(':', 1) + 1)].join('');
  if (prefix !== '' && keys.every(({ key }) => key.startsWith(prefix))) return prefix;
  return keys.every(({ db }) => db === first.db) ? first.db : null;
}
