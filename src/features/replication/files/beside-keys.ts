import { type FeatureLevel, FIRST_LEVEL, FOURTH_LEVEL } from '../../../base/feature-level.ts';
import { USER } from '../../../commands/definitions/items.ts';
import { SETTING } from '../../../commands/policy/settings.ts';
import { LOADED } from '../../../commands/scripting/programs.ts';
import { INDEX, SEARCH_ITEM } from '../../../commands/search/catalog.ts';
import { noteOf } from '../../../commands/search/replication/notes.ts';
import type { SlotView } from '../../../slots/slot-view.ts';

/** By the prefix of their keys. */
const KINDS: readonly (readonly [prefix: string, kind: string])[] = [
  [USER, 'users'],
  [LOADED, 'loaded scripts'],
  [SETTING, 'shared settings'],
  [INDEX, 'search indexes'],
];

/** Sorts the system keyspace of an export into search definitions, and what an RDB file has no place for. */
export class BesideKeys {
  /** Undefined below level 4, where the stream would not keep them current. */
  readonly #notes: string[] | undefined;
  readonly #counts: Map<string, number> = new Map();

  constructor(level: FeatureLevel = FIRST_LEVEL) {
    this.#notes = level >= FOURTH_LEVEL ? [] : undefined;
  }

  get notes(): readonly string[] | undefined {
    return this.#notes?.toSorted();
  }

  /** Called once for each key. Returns whether {@link take} needs its text. */
  meets(key: string): boolean {
    if (this.#notes !== undefined && key.startsWith(SEARCH_ITEM)) return true;
    const kind = KINDS.find(([prefix]) => key.startsWith(prefix))?.[1];
    if (kind !== undefined) this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1);
    return false;
  }

  take(item: string, text: string): void {
    this.#notes?.push(noteOf(item, text));
  }

  /** How many of each kind the file lacks. */
  leftOut(slots: SlotView | null): [kind: string, count: number][] {
    const counts = KINDS.map(([, kind]): [string, number] => [kind, this.#counts.get(kind) ?? 0]);
    counts.push(['placement rules', slots?.state.placement?.rules.length ?? 0]);
    return counts.filter(([, count]) => count > 0);
  }
}
