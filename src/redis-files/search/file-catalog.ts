import { FOURTH_LEVEL, NEWEST_LEVEL } from '../../base/feature-level.ts';
import { INDEXES } from '../../commands/follow/skipped.ts';
import { ALIAS, INDEX } from '../../commands/search/catalog.ts';
import {
  applyChange,
  type Catalog,
  type CatalogChange,
  changeOf,
  changeOfNote,
  checkDatabase,
  checkLevel,
  readChange,
} from '../../commands/search/replication/changes.ts';
import { noteIn, noteOf } from '../../commands/search/replication/notes.ts';
import { Malformed } from '../../keyspace/rdb/malformed.ts';
import type { RdbModule } from '../../keyspace/rdb/rdb-value.ts';
import type { Args } from '../../resp/args.ts';
import { isError } from '../../resp/reply.ts';
import { unsupported as refuseFeature, replying } from '../../search/errors.ts';
import { type Leniency, type Place, printable, quoted, unsupported } from '../problem.ts';
import { readSavedIndexes, type SavedIndex, type UnreadIndex } from './redisearch.ts';
import { SavedItems } from './saved-items.ts';

export const REDISEARCH = 'ft_index0';
/** What else search modules keep beside the keys. */
export const OTHER_SEARCH_DATA: ReadonlyMap<string, string> = new Map([
  ['Vk-Search', 'the indexes of valkey-search'],
  ['scdtype00', 'the dictionaries of FT.SPELLCHECK'],
]);

/** The search indexes and aliases that files define. What balsa lacks throws a `FileProblem`. */
export class FileCatalog implements Catalog {
  /** By their keys in the system keyspace. */
  readonly items: Map<string, string> = new Map();
  /** The file is balsa's, and tells of every definition and every deletion. */
  isComplete = false;
  readonly #leniency: Leniency;

  constructor(leniency: Leniency) {
    this.#leniency = leniency;
  }

  /** For the head of a file with the same definitions. */
  get notes(): string[] | undefined {
    return this.isComplete
      ? Array.from(this.items, ([item, text]) => noteOf(item, text))
      : undefined;
  }

  names(kind: typeof INDEX | typeof ALIAS): string[] {
    return [...this.items.keys()]
      .filter((item) => item.startsWith(kind))
      .map((item) => item.slice(kind.length));
  }

  get(item: string): string | undefined {
    return this.items.get(item);
  }

  put(item: string, text: string | undefined): void {
    if (text === undefined) this.items.delete(item);
    else this.items.set(item, text);
  }

  /** An auxiliary field of balsa. An empty one comes first. */
  takeNote(note: string, place: Place): void {
    if (note === '') this.isComplete = this.#leniency.ignoresIndexes !== true;
    else this.#apply(place, `the definition ${quoted(note)}`, () => changeOfNote(note));
  }

  takeRediSearch({ items, version }: RdbModule, place: Place): void {
    try {
      for (const index of readSavedIndexes(new SavedItems(items), version))
        this.#takeSaved(index, place);
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      this.refuse(place, `the search indexes in this file (found ${printable(error.message)})`);
    }
  }

  #takeSaved(index: SavedIndex | UnreadIndex, place: Place): void {
    const what =
      index.name === null
        ? 'some search indexes in this file'
        : `the search index ${quoted(index.name)}`;
    if ('found' in index) {
      this.refuse(place, `${what} (found ${printable(index.found)})`, index.name ?? what);
      return;
    }
    const { name, definition, aliases, hasSynonyms } = index;
    this.#apply(
      place,
      what,
      () =>
        hasSynonyms ? refuseFeature('FT.SYNUPDATE') : changeOf(['FT.CREATE', name, ...definition]),
      name,
    );
    for (const alias of aliases)
      this.#apply(place, what, () => changeOf(['FT.ALIASADD', alias, name]));
  }

  /** A command that is about indexes. */
  takeCommand(args: Args, db: number, place: Place): void {
    const what = `the command ${quoted(args.strings().slice(0, 2).join(' '))}`;
    this.#apply(place, what, () => {
      const change = readChange(args);
      if (noteIn(args) === null) checkDatabase(change, db);
      return change;
    });
  }

  /** A command has emptied database 0. */
  takeFlush(): void {
    if (!this.isComplete) this.items.clear();
  }

  /** After the last change: drops the aliases of indexes that were left out. */
  finish(): void {
    if (this.isComplete) return;
    for (const alias of this.names(ALIAS))
      if (!this.items.has(INDEX + this.get(ALIAS + alias))) this.items.delete(ALIAS + alias);
  }

  /** `name` is what a list of the things that were left out calls it. */
  refuse(place: Place, what: string, name: string = what): void {
    if (this.#leniency.ignoresIndexes === true) return;
    unsupported(
      this.#leniency,
      place,
      what,
      ', and a server with replica-search-indexes no takes only the keys',
      { db: INDEXES, name, type: 'search index' },
    );
  }

  #apply(place: Place, what: string, read: () => CatalogChange, name?: string): void {
    if (this.#leniency.ignoresIndexes === true) return;
    const outcome = replying(() => {
      const change = read();
      // Below level 4 an import refuses all indexes at once.
      checkLevel(change, Math.max(FOURTH_LEVEL, this.#leniency.level ?? NEWEST_LEVEL));
      applyChange(this, change);
    });
    if (isError(outcome)) this.refuse(place, `${what} (${printable(outcome.text)})`, name);
  }
}
