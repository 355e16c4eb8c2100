import { type LogIndex, NO_INDEX, type NodeId } from '../base/ids.ts';
import {
  type Configuration,
  changesVoters,
  EMPTY_CONFIGURATION,
  findMember,
  isVoter,
  witnessesOf,
} from './configuration.ts';
import type { ConfigurationAt } from './setup.ts';

/**
 * The configurations in the log, oldest first, preceded by the one in force where the log begins.
 * The newest is in force, committed or not (SPEC, C2).
 */
export class Configurations {
  #list: ConfigurationAt[];
  #witnesses: ReadonlySet<NodeId> = new Set();

  constructor(restored: readonly ConfigurationAt[]) {
    this.#list = [...restored];
    this.#findWitnesses();
  }

  /** Whether `id` is a witness. One that is being removed still is: it may campaign (SPEC, C6). */
  isWitness(id: NodeId): boolean {
    return this.#witnesses.has(id);
  }

  #findWitnesses(): void {
    const witnesses = this.#list.flatMap(({ configuration }) => witnessesOf(configuration));
    this.#witnesses = new Set(witnesses.map(({ id }) => id));
  }

  get newest(): Configuration {
    return this.#list.at(-1)?.configuration ?? EMPTY_CONFIGURATION;
  }

  /** Index of the newest one; 0 if there is none. */
  get newestIndex(): LogIndex {
    return this.#list.at(-1)?.index ?? NO_INDEX;
  }

  /** The newest one up to `index`. */
  at(index: LogIndex): Configuration {
    if (this.newestIndex <= index) return this.newest;
    const found = this.#list.findLast((each) => each.index <= index);
    return found?.configuration ?? EMPTY_CONFIGURATION;
  }

  /** Those of the entries after `after`, up to `last`. */
  between(after: LogIndex, last: LogIndex): readonly ConfigurationAt[] {
    return this.#list.filter(({ index }) => index > after && index <= last);
  }

  append(entry: ConfigurationAt): void {
    this.#list.push(entry);
    this.#findWitnesses();
  }

  /** Entries from `from` on were removed. */
  truncate(from: LogIndex): void {
    while (this.newestIndex >= from && this.#list.length > 0) this.#list.pop();
    this.#findWitnesses();
  }

  /** Entries up to `base` were removed; only the configuration in force there is kept. */
  compact(base: LogIndex): void {
    const inForce = this.#list.findLastIndex(({ index }) => index <= base);
    if (inForce > 0) this.#list.splice(0, inForce);
  }

  /** The log restarts after a snapshot with this configuration. */
  reset(configuration: ConfigurationAt): void {
    this.#list = [configuration];
    this.#findWitnesses();
  }

  /** Whether any configuration after `commit` changes the voters. */
  hasVoterChangeAfter(commit: LogIndex): boolean {
    let before: Configuration | null = null;
    for (const { index, configuration } of this.#list) {
      if (index > commit && before !== null && changesVoters(before, configuration)) return true;
      before = configuration;
    }
    return false;
  }

  /** Whether `id` votes in the newest committed configuration or in a later one. */
  isVoterSince(commit: LogIndex, id: NodeId): boolean {
    for (let i = this.#list.length - 1; i >= 0; i--) {
      const each = this.#list[i];
      if (each === undefined) continue;
      if (isVoter(each.configuration, id)) return true;
      if (each.index <= commit) return false;
    }
    return false;
  }

  /** Changes whether a node votes in the newest one; false if the node is not in it. */
  overrideVoting(id: NodeId, voting: boolean): boolean {
    const newest = this.#list.at(-1);
    if (newest === undefined || findMember(newest.configuration, id) === undefined) return false;
    const members = newest.configuration.members.map((m) => (m.id === id ? { ...m, voting } : m));
    const configuration = { change: newest.configuration.change, members };
    this.#list.splice(-1, 1, { index: newest.index, configuration });
    return true;
  }
}
