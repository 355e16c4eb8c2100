/**
 * The order of the writes within one entry, by which searches break ties. A key's *stamp* is its version,
 * plus a fraction for its place in that entry. So it takes no memory besides the double that holds a version.
 */
import { type FeatureLevel, FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { LogIndex } from '../../base/ids.ts';

/** The key of `Keyspace.programs` that exists while there are search indexes. */
export const SEARCH_ITEMS_KEY = 'search-items';

/** Two million up to entry 2³², and half as many with each further bit, which is all that a double holds. */
function placesIn(version: number): number {
  return 1 << Math.max(0, Math.clz32(version / 2 ** 32) - 11);
}

/** Writes beyond the last place share it. */
export function stampOf(version: number, place: number): number {
  const places = placesIn(version);
  return version + Math.min(place, places - 1) / places;
}

export function placeOf(stamp: number): number {
  const version = Math.floor(stamp);
  return (stamp - version) * placesIn(version);
}

interface Programs {
  readonly revision: number;
  has(key: string): boolean;
}

/** Hands out the stamps. Without an index all are whole, and snapshots need not store a place. */
export class WriteOrder {
  programs: () => Programs | null = () => null;
  #entry = -1;
  #place = 0;
  /** The programs in which it has last looked for indexes. */
  #seen: Programs | null = null;
  #seenRevision = 0;
  #hasIndexes = false;

  /** Another dataset is loaded, which may come to the last entry again. */
  reset(): void {
    this.#entry = -1;
    this.#seen = null;
  }

  next(entry: LogIndex, level: FeatureLevel): number {
    if (entry !== this.#entry) {
      this.#entry = entry;
      this.#place = 0;
      return entry;
    }
    return level >= FIFTH_LEVEL && this.#isNeeded() ? stampOf(entry, ++this.#place) : entry;
  }

  #isNeeded(): boolean {
    const programs = this.programs();
    if (
      programs !== null &&
      (programs !== this.#seen || programs.revision !== this.#seenRevision)
    ) {
      this.#seen = programs;
      this.#seenRevision = programs.revision;
      this.#hasIndexes = programs.has(SEARCH_ITEMS_KEY);
    }
    return this.#hasIndexes;
  }
}
