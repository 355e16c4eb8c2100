import {
  type FeatureLevel,
  FIFTH_LEVEL,
  FIRST_LEVEL,
  SECOND_LEVEL,
} from '../../base/feature-level.ts';
import { NO_TERM, type Term } from '../../base/ids.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import {
  areSameLimits,
  type DataLimits,
  DEFAULT_LEVEL_5_LIMITS,
  DEFAULT_MODULE_LIMITS,
} from '../../keyspace/limits.ts';
import { Args } from '../../resp/args.ts';
import { copyLimits, formatLimits, limitsOf, setDataLimits } from './stored.ts';

/** Puts the leader's data limits into the log before the first write that they affect. */
export class DataLimitsWatch {
  readonly #settings: DataLimits;
  /** The term in which the settings were last checked, and their values and the feature level then. */
  #term: Term = NO_TERM;
  #checked: DataLimits;
  #level: FeatureLevel = FIRST_LEVEL;

  /** The caller changes `settings` in place. */
  constructor(settings: DataLimits) {
    this.#settings = settings;
    this.#checked = copyLimits(settings);
  }

  /**
   * Returns the command that logs changed limits, to be appended before a client's write; nearly always null.
   * All entries of earlier terms must be applied to `keyspace`.
   */
  news(term: Term, keyspace: Keyspace): Args | null {
    const isSameTerm = term === this.#term;
    if (
      isSameTerm &&
      keyspace.level === this.#level &&
      areSameLimits(this.#settings, this.#checked)
    )
      return null;
    if (keyspace.level === FIRST_LEVEL) return null;
    // Within a term, what this leader has appended may not be applied yet.
    const logged = formatLimits(isSameTerm ? this.#wanted : limitsOf(keyspace));
    this.#term = term;
    this.#checked = copyLimits(this.#settings);
    this.#level = keyspace.level;
    const wanted = formatLimits(this.#wanted);
    return wanted === logged ? null : Args.of([setDataLimits.name, wanted]);
  }

  get #wanted(): DataLimits {
    return {
      ...this.#checked,
      ...(this.#level <= SECOND_LEVEL && DEFAULT_MODULE_LIMITS),
      ...(this.#level < FIFTH_LEVEL && DEFAULT_LEVEL_5_LIMITS),
    };
  }
}
