import { type FeatureLevel, FIFTH_LEVEL, FOURTH_LEVEL } from '../../base/feature-level.ts';
import { checkPath, checkSyntax, pathRulesAt } from '../../keyspace/json/path-rules.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { typeName } from '../../keyspace/value.ts';
import { OK, type Reply, SetReply } from '../../resp/reply.ts';
import { readAddedFields, withFields } from '../../search/alter.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import { INDEX_EXISTS, refuse, UNKNOWN_INDEX } from '../../search/errors.ts';
import { readSchema, type Schema } from '../../search/schema.ts';
import { unknownArgument, Words } from '../../search/words.ts';
import { storedText } from '../acl/stored-users.ts';
import type { DataCommand, RunContext } from '../command.ts';
import { olderGroupsRefusal } from '../definitions/older-groups.ts';
import { results } from '../feed/key-effects.ts';
import {
  currentIndex,
  type IndexUse,
  permittedIndex,
  requireAllKeys,
  requireRights,
} from './access.ts';
import {
  ALIAS,
  CHANGE_STEPS,
  changeItem,
  checkName,
  INDEX,
  isSearchItem,
  namesOf,
  resolveIndex,
} from './catalog.ts';
import { levelledCommand, searchCommand } from './declare.ts';

const MAX_ALL_FIELDS = 65_536;
export const KEEP_DOCUMENTS = '_FORCEKEEPDOCS';

function define(
  { keyspace, budget }: RunContext,
  kind: typeof INDEX | typeof ALIAS,
  name: string,
  text: string,
): Reply {
  budget.spendSteps(CHANGE_STEPS);
  checkName(name, namesOf(keyspace, kind), kind);
  const refusal = olderGroupsRefusal(keyspace, 'an option of this index');
  if (refusal !== null && !isSearchItem(kind + name, text, FOURTH_LEVEL)) return refusal;
  changeItem(keyspace, kind + name, text);
  return OK;
}

/** The name of an index that the user may use. */
function permittedName(context: RunContext, use: IndexUse): string {
  permittedIndex(context, use);
  return resolveIndex(context.keyspace, use.index) ?? refuse(UNKNOWN_INDEX);
}

function aliasesOf(keyspace: Keyspace, index: string): string[] {
  return namesOf(keyspace, ALIAS).filter((alias) => storedText(keyspace, ALIAS + alias) === index);
}

/** An index that an earlier release has accepted stays valid, so this is no part of reading a schema. */
function withValidPaths(schema: Schema, level: FeatureLevel): Schema {
  for (const { path } of schema.fields.values()) if (path) checkPath(path, pathRulesAt(level));
  return schema;
}

/** This is no part of `read`, whose result all levels from 4 on share. */
function requireStrictPaths(
  { fields, languageField, scoreField }: Schema,
  level: FeatureLevel,
): void {
  for (const source of [...fields.values(), languageField, scoreField])
    if (source?.path) checkSyntax(source.path, level);
}

/** Even an empty field takes some kilobytes on every node, so the limits of one index do not multiply. */
function requireRoomForFields({ keyspace }: RunContext, name: string, { fields }: Schema): void {
  if (keyspace.level < FOURTH_LEVEL) return;
  const others = namesOf(keyspace, INDEX).filter((other) => other !== name);
  const count = (other: string): number => indexesOf(keyspace).find(other)?.schema.fields.size ?? 0;
  const all = others.reduce((sum, other) => sum + count(other), fields.size);
  if (all > MAX_ALL_FIELDS)
    refuse(
      `ERR all indexes together would have ${all} fields, and may have ${MAX_ALL_FIELDS}. Drop one first`,
    );
}

export const ftCreate: DataCommand = levelledCommand<{
  index: string;
  schema: Schema;
  definition: string;
}>({
  name: 'ft.create',
  kind: 'write',
  arity: -5,
  flags: ['write', 'denyoom'],
  usesIndex: 'definition',
  since: '8.0.0',
  summary: 'Creates an index on hashes or JSON documents.',
  complexity: 'O(1), then O(N log N) in the background for N keys',
  syntax:
    'index [ON <HASH | JSON>] [PREFIX count prefix [prefix ...]] [FILTER expression] [LANGUAGE language] [TEMPORARY seconds] [STOPWORDS count [word ...]] [SKIPINITIALSCAN] SCHEMA field [AS name] type [option ...]',
  read: ([index = '', ...words], level) => ({
    index,
    schema: withValidPaths(readSchema(words, level), level),
    definition: JSON.stringify(words),
  }),
  run(context, { index, schema, definition }) {
    if (context.db.index !== 0) refuse('Cannot create index on db != 0');
    requireStrictPaths(schema, context.keyspace.level);
    requireRights(
      context,
      { command: 'ft.create', index, writes: schema.lifetime !== null },
      schema,
    );
    if (resolveIndex(context.keyspace, index) !== undefined) refuse(INDEX_EXISTS);
    requireRoomForFields(context, index, schema);
    return define(context, INDEX, index, definition);
  },
});

export const ftAlter: DataCommand = levelledCommand<{ index: string; fields: readonly string[] }>({
  name: 'ft.alter',
  kind: 'write',
  level: FOURTH_LEVEL,
  arity: -6,
  flags: ['write', 'denyoom'],
  usesIndex: 'definition',
  since: '8.0.0',
  summary: 'Adds fields to an index.',
  complexity: 'O(1), then O(N log N) in the background for N keys',
  syntax: 'index SCHEMA ADD field [AS name] type [option ...]',
  read: ([index = '', ...words], level) => ({
    index,
    fields: readAddedFields(new Words(words), Math.max(level, FOURTH_LEVEL)),
  }),
  run(context, { index, fields }) {
    const { keyspace } = context;
    // It ends SKIPINITIALSCAN, so a temporary index may delete more keys afterwards.
    const writes = isTemporary(keyspace, index);
    const name = permittedName(context, { command: 'ft.alter', index, writes });
    const { definition } = indexesOf(keyspace).find(name) ?? refuse(UNKNOWN_INDEX);
    const altered = withFields(definition, fields);
    const added = readSchema(['ON', altered.schema.on, 'SCHEMA', ...fields]);
    requireStrictPaths(withValidPaths(added, keyspace.level), keyspace.level);
    requireRoomForFields(context, name, altered.schema);
    return define(context, INDEX, name, altered.text);
  },
});

interface Drop extends IndexUse {
  /** Even those of a temporary index stay. The last step of a drop in batches says so. */
  readonly keepsDocuments: boolean;
}

function readDrop(given: readonly string[], level: FeatureLevel): Drop {
  const words = new Words(given);
  const use = {
    command: 'ft.dropindex',
    index: words.next('the index'),
    writes: words.option('DD') !== undefined,
    keepsDocuments: level >= FIFTH_LEVEL && words.option(KEEP_DOCUMENTS) !== undefined,
  };
  // redis-py sends an empty word in place of DD.
  words.option('');
  return words.left > 0 ? unknownArgument(words.next('DD')) : use;
}

/** As in Redis, the documents of a temporary index go with it, also without DD. */
function useOfDrop({ keyspace }: RunContext, drop: Drop): IndexUse {
  const isImplied = !drop.keepsDocuments && isTemporary(keyspace, drop.index);
  return isImplied ? { ...drop, writes: true } : drop;
}

export function isTemporary(keyspace: Keyspace, index: string): boolean {
  return (indexesOf(keyspace).find(index)?.schema.lifetime ?? null) !== null;
}

/** In a script or transaction. Elsewhere the client's node deletes them in batches. */
function deleteDocuments(context: RunContext, use: IndexUse): void {
  requireAllKeys(context.keyspace, 'FT.DROPINDEX DD');
  const { keys, db, isVisible } = currentIndex(context, use) ?? refuse(UNKNOWN_INDEX);
  if (db !== context.db) refuse('ERR the documents of an index are in database 0. Select it first');
  context.budget.put(keys.size);
  for (const document of keys.firstWhere(keys.size, isVisible)) db.delete(keys.text(document));
}

function dropIndex(context: RunContext, drop: Drop): Reply {
  const { keyspace, budget } = context;
  const use = useOfDrop(context, drop);
  const name = permittedName(context, use);
  budget.spendSteps((1 + aliasesOf(keyspace, name).length) * CHANGE_STEPS);
  if (use.writes === true) deleteDocuments(context, use);
  removeIndex(keyspace, name);
  return OK;
}

export function removeIndex(keyspace: Keyspace, name: string): void {
  for (const alias of aliasesOf(keyspace, name)) changeItem(keyspace, ALIAS + alias, undefined);
  changeItem(keyspace, INDEX + name, undefined);
}

export const ftDropIndex: DataCommand = levelledCommand<Drop>({
  name: 'ft.dropindex',
  kind: 'write',
  arity: -2,
  flags: ['write'],
  usesIndex: 'definition',
  categories: ['dangerous'],
  effect: results,
  event: 'del',
  since: '8.0.0',
  summary: 'Deletes an index with its aliases, and with DD its documents.',
  complexity: 'O(1), or O(N) with DD for N documents',
  syntax: 'index [DD]',
  read: readDrop,
  run: dropIndex,
});

/** The first step of FT.DROPINDEX DD in batches. */
export const dropCheck: DataCommand = levelledCommand<Drop>({
  name: 'raft.index-drop-check',
  kind: 'read',
  arity: -2,
  flags: ['readonly'],
  usesIndex: 'definition',
  since: '0.3.0',
  summary:
    "Returns an index's name, type of keys and the prefixes to delete, if the user may drop it.",
  complexity: 'O(1)',
  syntax: 'index [DD]',
  read: readDrop,
  run(context, drop) {
    const use = useOfDrop(context, drop);
    const { on, prefixes } = permittedIndex(context, use)?.schema ?? refuse(UNKNOWN_INDEX);
    const doomed = use.writes === true || context.keyspace.level < FIFTH_LEVEL ? prefixes : [];
    return [permittedName(context, use), on === 'HASH' ? 'hash' : 'ReJSON-RL', ...doomed];
  },
});

/** One of its batches. A key that has got another type since it was found is no document any more. */
export const dropBatch: DataCommand = searchCommand({
  name: 'raft.index-drop-batch',
  kind: 'write',
  arity: -3,
  flags: ['write'],
  keys: [{ first: 1, last: -1, step: 2, access: 'RM', effects: ['delete'] }],
  effect: results,
  event: 'del',
  since: '0.3.0',
  summary: 'Deletes the keys that have these types.',
  complexity: 'O(N) for N keys',
  syntax: 'key type [key type ...]',
  read: (words) => words,
  run({ db }, words) {
    let deleted = 0;
    for (let i = 0; i < words.length; i += 2) {
      const key = words[i] as string;
      const value = db.peek(key);
      if (value !== undefined && typeName(value) === words[i + 1] && db.delete(key)) deleted++;
    }
    return deleted;
  },
});

function aliasCommand(command: string, summary: string, replaces: boolean): DataCommand {
  return searchCommand({
    name: command,
    kind: 'write',
    arity: 3,
    flags: ['write', 'denyoom'],
    usesIndex: 'definition',
    since: '8.0.0',
    summary,
    complexity: 'O(1)',
    syntax: 'alias index',
    read: ([alias = '', index = '']) => ({ alias, index }),
    run(context, { alias, index }) {
      if (permittedName(context, { command, index }) !== index)
        refuse(`${UNKNOWN_INDEX} (or name is an alias itself)`);
      if (resolveIndex(context.keyspace, alias) === alias)
        refuse('Alias conflicts with an existing index name');
      const exists = permittedIndex(context, { command, index: alias }) !== undefined;
      return exists && !replaces
        ? refuse('Alias already exists')
        : define(context, ALIAS, alias, index);
    },
  });
}

export const ftAliasAdd: DataCommand = aliasCommand(
  'ft.aliasadd',
  'Gives an index another name.',
  false,
);
export const ftAliasUpdate: DataCommand = aliasCommand(
  'ft.aliasupdate',
  'Adds an alias, or moves it to this index.',
  true,
);

export const ftAliasDel: DataCommand = searchCommand({
  name: 'ft.aliasdel',
  kind: 'write',
  arity: 2,
  flags: ['write'],
  usesIndex: 'definition',
  since: '8.0.0',
  summary: 'Deletes an alias.',
  complexity: 'O(1)',
  syntax: 'alias',
  read: ([alias = '']) => alias,
  run(context, alias) {
    if (!context.keyspace.programs.has(ALIAS + alias)) refuse('Alias does not exist');
    permittedIndex(context, { command: 'ft.aliasdel', index: alias });
    context.budget.spendSteps(CHANGE_STEPS);
    changeItem(context.keyspace, ALIAS + alias, undefined);
    return OK;
  },
});

export const ftAliasList: DataCommand = searchCommand({
  name: 'ft.aliaslist',
  kind: 'read',
  level: 4,
  arity: 2,
  flags: ['readonly'],
  usesIndex: 'definition',
  since: '8.10.0',
  summary: 'Returns the aliases of an index.',
  complexity: 'O(N) for N aliases of all indexes',
  syntax: 'index',
  read: ([index = '']) => ({ command: 'ft.aliaslist', index }),
  run(context, use) {
    context.budget.spendSteps(CHANGE_STEPS);
    if (permittedName(context, use) !== use.index) refuse(UNKNOWN_INDEX);
    return new SetReply(aliasesOf(context.keyspace, use.index));
  },
});

export const ftList: DataCommand = searchCommand({
  name: 'ft._list',
  kind: 'read',
  arity: 1,
  flags: ['readonly'],
  categories: ['admin'],
  since: '8.0.0',
  summary: 'Returns the names of all indexes.',
  complexity: 'O(N) for N indexes',
  syntax: '',
  read: () => undefined,
  run: ({ keyspace }) => new SetReply(namesOf(keyspace, INDEX)),
});
