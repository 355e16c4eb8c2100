/**
 * The order of the writes within one entry, by which searches break ties. A key's *stamp* is its version,
 * plus a fraction for its place in that entry. So it takes no memory besides the double that holds a version.
 */
import { type FeatureLevel, FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { LogIndex } from '../../base/ids.ts';

/** The key of the system keyspace that exists while there are search indexes. */
export const SEARCH_ITEMS_KEY = 'search-items';

/** Returns how many places fit in a double's fraction: 2²¹ up to entry 2³², halved by each further bit. */
function placesIn(version: number): number {
  return 1 << Math.max(0, Math.clz32(version / 2 ** 32) - 11);
}

/** Returns the stamp of a write. All writes beyond the last place share that place. */
export function stampOf(version: number, place: number): number {
  const places = placesIn(version);
  return version + Math.min(place, places - 1) / places;
}

export function placeOf(stamp: number): number {
  const version = Math.floor(stamp);
  return (stamp - version) * placesIn(version);
}

interface SystemKeyspace {
  readonly revision: number;
  has(key: string): boolean;
}

/** Hands out the stamps. Without a search index they are integers, and snapshots need not store a place. */
export class WriteOrder {
  programs: () => SystemKeyspace | null = () => null;
  #entry = -1;
  #place = 0;
  /** The system keyspace and its revision at the time when `#hasIndexes` was computed. */
  #seen: SystemKeyspace | null = null;
  #seenRevision = 0;
  #hasIndexes = false;

  /** Called when another dataset is loaded, after which the last entry may be applied again. */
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
