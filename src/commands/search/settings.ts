import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import {
  areSameSearchLimits,
  DEFAULT_SEARCH_LIMITS,
  HIGHEST_LIMITS,
  type SearchLimits,
} from '../../keyspace/limits.ts';
import type { IndexRead } from '../../search/index-read.ts';
import { mayHaveOlderGroups } from '../definitions/older-groups.ts';
import { limitsOf } from '../limits/stored.ts';

/** Those that the log would hold for these settings. */
function loggedForm(settings: SearchLimits): SearchLimits {
  const limits = { ...DEFAULT_SEARCH_LIMITS };
  for (const name of Object.keys(limits) as (keyof SearchLimits)[])
    limits[name] = Math.min(settings[name], HIGHEST_LIMITS[name]);
  return limits;
}

/** An older group has the defaults, and all must agree. */
function settingsInForce(keyspace: Keyspace): SearchLimits {
  return mayHaveOlderGroups(keyspace) ? DEFAULT_SEARCH_LIMITS : limitsOf(keyspace);
}

/** The settings in force, as a group's part tells of them. Undefined: the defaults. */
export function ownSettings(keyspace: Keyspace): SearchLimits | undefined {
  const limits = settingsInForce(keyspace);
  return areSameSearchLimits(limits, DEFAULT_SEARCH_LIMITS) ? undefined : loggedForm(limits);
}

/** Whether a node has other settings for searches than its dataset. */
export function differsFromLog(settings: SearchLimits, keyspace: Keyspace): boolean {
  const limits = limitsOf(keyspace);
  if (keyspace.level < FIFTH_LEVEL || areSameSearchLimits(settings, limits)) return false;
  return !areSameSearchLimits(loggedForm(settings), limits);
}

export function configure(read: Pick<IndexRead, 'configure'>, keyspace: Keyspace): void {
  if (keyspace.level >= FIFTH_LEVEL) read.configure?.(settingsInForce(keyspace));
}
