import type { Keyspace } from '../../keyspace/keyspace.ts';
import { KeyScan } from './key-scan.ts';
import { PrefixTable } from './prefix-table.ts';
import type { SearchIndex } from './search-index.ts';

/** Further indexes wait until one of so many scans ends, and then share the next. */
const MAX_SCANS = 4;
/** A step passes over so many keys that no index covers. */
const SKIPPED_KEYS = 64;

/** One scan of the keys, for all indexes that had to be built when it began. */
export class Build {
  readonly scan: KeyScan;
  readonly #keyspace: Keyspace;
  readonly #table: PrefixTable;
  readonly members: readonly SearchIndex[];

  constructor(keyspace: Keyspace, scan: KeyScan, members: readonly SearchIndex[]) {
    this.scan = scan;
    this.#keyspace = keyspace;
    this.#table = new PrefixTable(members);
    this.members = members;
    scan.isShared = true;
    for (const index of members) index.scan = scan;
  }

  /**
   * Gives the next document to one index. If it `isShared`, the others have it among their changed keys, so
   * that one step never does the work of many. Null: it has found none.
   */
  step(): { addedBytes: number; isShared: boolean } | null {
    for (let left = SKIPPED_KEYS; left > 0; left--) {
      const key = this.scan.next(this.#keyspace.index);
      if (key === undefined) break;
      const covering = this.#table.indexesOf(key);
      let first: SearchIndex | undefined;
      for (const index of covering) {
        if (index.scan !== this.scan) continue;
        if (first === undefined) first = index;
        else index.noteChange(key);
      }
      if (first === undefined) continue;
      const { bytes } = first;
      first.visit(key);
      return { addedBytes: first.bytes - bytes, isShared: covering.length > 1 };
    }
    return null;
  }
}

/** The builds that go on among `all` indexes, with new ones for those that have none. */
export function renewedBuilds(
  keyspace: Keyspace,
  running: readonly Build[],
  all: readonly SearchIndex[],
): Build[] {
  const building = all.filter(({ isBuilding }) => isBuilding);
  if (building.length === 0) return [];
  const present = new Set(building);
  const builds = running.filter(({ scan, members }) =>
    members.every((index) => index.scan === scan && present.has(index)),
  );
  // A build that has lost an index goes on without it.
  for (const { scan } of running.filter((build) => !builds.includes(build))) {
    const members = building.filter((index) => index.scan === scan);
    if (members.length > 0) builds.push(new Build(keyspace, scan, members));
  }
  const waiting = building.filter(({ scan }) => !scan.isShared);
  if (waiting.length === 0 || builds.length >= MAX_SCANS) return builds;
  const scan = new KeyScan(keyspace.database(0));
  scan.left = waiting.reduce((most, index) => Math.max(most, index.scan.left), 0);
  scan.lastStepAt = keyspace.index;
  return [...builds, new Build(keyspace, scan, waiting)];
}
