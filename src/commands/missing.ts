import type { CommandGroup } from './command.ts';
import { missingTypeReason } from './missing-types.ts';

/** Commands of Redis 8.8 that are missing here, for a common reason. */
export interface Missing {
  readonly group: CommandGroup;
  /** Sub-commands are written `client|pause`; a missing container is listed with all of its own. */
  readonly names: readonly string[];
  /** Begins with `Not yet:` or `Not applicable:`. */
  readonly reason: string;
}

/** The commands of Redis 8.8 that get an error here, and why. `missing-types.ts` has the others. */
export const MISSING: readonly Missing[] = [
  {
    group: 'server',
    names: ['module|load', 'module|loadex', 'module|unload'],
    reason: 'Not applicable: balsa cannot load native Redis modules.',
  },
  {
    group: 'cluster',
    names: ['cluster|delslotsrange', 'cluster|flushslots'],
    reason: 'Not applicable: a slot leaves its group only by a move, see `CLUSTER MIGRATESLOTS`.',
  },
  {
    group: 'cluster',
    names: ['cluster|count-failure-reports'],
    reason:
      'Not applicable: the nodes of a group agree by Raft, without epochs and failure reports.',
  },
  {
    group: 'cluster',
    names: ['cluster|migration', 'cluster|syncslots', 'trimslots'],
    reason:
      'Not applicable: groups move slots through their logs, and drop the moved keys themselves. See `CLUSTER MIGRATESLOTS`.',
  },
  {
    group: 'cluster',
    names: ['cluster|slot-stats'],
    reason:
      'Not yet: balsa keeps no statistics by slot. `CLUSTER COUNTKEYSINSLOT` counts the keys.',
  },
  {
    group: 'server',
    names: ['hotkeys', ...['get', 'help', 'reset', 'start', 'stop'].map((one) => `hotkeys|${one}`)],
    reason:
      'Not yet: balsa does not sample the load by key. With an LFU `maxmemory-policy`, `OBJECT FREQ` shows how often a key is used.',
  },
];

const NO_SUCH_SEARCH: string =
  'Not supported: balsa has FT.CREATE, ALTER, SEARCH, AGGREGATE, CURSOR, HYBRID, PROFILE, EXPLAIN, ' +
  'EXPLAINCLI, TAGVALS, INFO, CONFIG, DROPINDEX, _LIST, ALIASADD, ALIASUPDATE, ALIASDEL and ALIASLIST.';

const REASONS: ReadonlyMap<string, string> = new Map([
  ...MISSING.flatMap(({ names, reason }) => names.map((name) => [name, reason] as const)),
  ['sentinel', 'Not on this port: `raft.sentinel-port` opens one for clients that ask Sentinels.'],
]);

/** For somebody who types what a guide to Redis says: what to do instead. Null: nothing is known. */
export function missingReason(name: string): string | null {
  if (/^ft\./i.test(name)) return NO_SUCH_SEARCH;
  return REASONS.get(name.toLowerCase())?.replaceAll('`', '') ?? missingTypeReason(name);
}
