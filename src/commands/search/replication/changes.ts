/** What a source's commands do to definitions. Each may come twice, and none deletes a document. */
import { type FeatureLevel, NEWEST_LEVEL } from '../../../base/feature-level.ts';
import type { Args } from '../../../resp/args.ts';
import { type ErrorReply, isError } from '../../../resp/reply.ts';
import {
  firstName,
  readAddedFields,
  withFields,
  wordsOfDefinition,
} from '../../../search/alter.ts';
import { excerpt, refuse, replying, unsupported } from '../../../search/errors.ts';
import { readSchema } from '../../../search/schema.ts';
import { unknownArgument, Words } from '../../../search/words.ts';
import { ALIAS, checkName, INDEX } from '../catalog.ts';
import { noteIn, wordsOfNote } from './notes.ts';

export type CatalogChange =
  /** `text` undefined deletes the item. */
  | { readonly kind: 'put'; readonly item: string; readonly text: string | undefined }
  /** Also deletes the aliases. `index` may be one of them, as it may for `alter`. */
  | { readonly kind: 'drop'; readonly index: string }
  | { readonly kind: 'alter'; readonly index: string; readonly fields: readonly string[] };

/** The definitions of a keyspace or a file. */
export interface Catalog {
  names(kind: typeof INDEX | typeof ALIAS): readonly string[];
  get(item: string): string | undefined;
  put(item: string, text: string | undefined): void;
}

/** Redis replicates variants such as `_FT._CREATEIFNX`. Suggestions are keys, so they are not here. */
const COMMAND =
  /^_?FT\._?(CREATE|ALTER|RESTORE|DROP|DROPINDEX|ALIAS(?:ADD|UPDATE|DEL)|SYNUPDATE|DICT(?:ADD|DEL))(?:IFN?X)?$/i;

/** Whether a command of a stream or an append-only file is about search indexes, and not about keys. */
export function isAboutIndexes(args: Args): boolean {
  return COMMAND.test(args.string(0)) || noteIn(args) !== null;
}

/** Such as `CREATE`, for any variant of a command about indexes. */
export function verbOf(command: string): string | undefined {
  return COMMAND.exec(command)?.[1]?.toUpperCase();
}

/** For a command that {@link isAboutIndexes}. Like the functions below, it may throw a `SearchError`. */
export function readChange(args: Args): CatalogChange {
  const note = noteIn(args);
  return note === null ? changeOf(args.strings()) : changeOfNote(note);
}

/** balsa tells of each alias by itself. */
export function changeOfNote(note: string): CatalogChange {
  const change = changeOf(
    wordsOfNote(note) ?? refuse('ERR malformed definition of a search index'),
  );
  return change.kind === 'drop'
    ? { kind: 'put', item: INDEX + change.index, text: undefined }
    : change;
}

export function changeOf([command = '', ...rest]: readonly string[]): CatalogChange {
  const words = new Words(rest);
  const change = readArguments(command, words.next('the name'), words);
  return words.left > 0 ? unknownArgument(words.next(command)) : change;
}

function readArguments(command: string, name: string, words: Words): CatalogChange {
  const verb = verbOf(command);
  checkName(name, []);
  switch (verb) {
    case 'CREATE':
      return { kind: 'put', item: INDEX + name, text: checked(words.take('SCHEMA', words.left)) };
    case 'ALTER':
      return { kind: 'alter', index: name, fields: readAddedFields(words) };
    case 'DROP':
    case 'DROPINDEX':
      if (
        !words.option('_FORCEKEEPDOCS', 'KEEPDOCS', '') &&
        (verb === 'DROP' || words.option('DD'))
      )
        unsupported('a drop that leaves deleting the documents to the replica');
      return { kind: 'drop', index: name };
    case 'ALIASADD':
    case 'ALIASUPDATE':
      return { kind: 'put', item: ALIAS + name, text: words.next('the index') };
    case 'ALIASDEL':
      return { kind: 'put', item: ALIAS + name, text: undefined };
    default:
      return unsupported(excerpt(command));
  }
}

function checked(definition: readonly string[]): string {
  readSchema(definition);
  return JSON.stringify(definition);
}

export function applyChange(catalog: Catalog, change: CatalogChange): void {
  if (change.kind === 'put') {
    const { item, text } = change;
    const kind = item.startsWith(INDEX) ? INDEX : ALIAS;
    if (text !== undefined) checkName(item.slice(kind.length), catalog.names(kind), kind);
    catalog.put(item, text);
    return;
  }
  const isAlias = catalog.get(INDEX + change.index) === undefined;
  const index = (isAlias ? catalog.get(ALIAS + change.index) : undefined) ?? change.index;
  if (change.kind === 'alter') addFields(catalog, INDEX + index, change.fields);
  else {
    for (const alias of catalog.names(ALIAS))
      if (catalog.get(ALIAS + alias) === index) catalog.put(ALIAS + alias, undefined);
    catalog.put(INDEX + index, undefined);
  }
}

/** A group whose source is ahead may already have added the fields, or dropped the index. */
function addFields(catalog: Catalog, item: string, fields: readonly string[]): void {
  const text = catalog.get(item);
  if (text === undefined) return;
  if (!readSchema(JSON.parse(text)).fields.has(firstName(fields)))
    catalog.put(item, withFields(text, fields).text);
}

/** Refuses what the nodes of a cluster at this level may not know. */
export function checkLevel(change: CatalogChange, level: FeatureLevel): void {
  if (level >= NEWEST_LEVEL) return;
  if (change.kind === 'alter') readSchema(['SCHEMA', ...change.fields], level);
  else if (change.kind === 'put' && change.text !== undefined && change.item.startsWith(INDEX))
    readSchema(wordsOfDefinition(change.text), level);
}

/** Valkey has indexes in any database. Notes are about none. */
export function checkDatabase(change: CatalogChange, db: number): void {
  if (db !== 0 && change.kind === 'put' && change.item.startsWith(INDEX))
    unsupported(`an index in database ${db}`);
}

/** Why a cluster at this level cannot take a command that {@link isAboutIndexes}; null if it can. */
export function refusalOfChange(args: Args, level: FeatureLevel): ErrorReply | null {
  const outcome = replying(() => checkLevel(readChange(args), level));
  return isError(outcome) ? outcome : null;
}
