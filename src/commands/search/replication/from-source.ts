/** Definitions that enter a keyspace from a followed server or a file. All of this needs level 4. */

import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { demand } from '../../../keyspace/rdb/malformed.ts';
import { OK } from '../../../resp/reply.ts';
import { withInitialScan } from '../../../search/alter.ts';
import { replying } from '../../../search/errors.ts';
import { keepText, storedText } from '../../acl/stored-users.ts';
import { type DataCommand, dataCommand } from '../../command.ts';
import { sharedLevel } from '../../definitions/older-groups.ts';
import { asDeletion, namesWith, setStamp, stampOf } from '../../definitions/stamps.ts';
import {
  CHANGE_STEPS,
  catalogItems,
  changeItem,
  INDEX,
  isSearchItem,
  namesOf,
  putSearchItem,
} from '../catalog.ts';
import {
  applyChange,
  type Catalog,
  type CatalogChange,
  checkDatabase,
  checkLevel,
  readChange,
} from './changes.ts';
import { noteIn } from './notes.ts';

/**
 * Before an item: a followed Redis has defined it. Redis does not say which definitions a flush deletes,
 * and its file says nothing if it has none, so these are told from those that were made here.
 */
const COPIED = 'copied:';
/** Before an item of a load. It waits for the end, because groups share what no single one can take back. */
const STAGED = 'load:index:';
/** Staged like an item: the file is balsa's, and has all definitions of its source. */
export const COMPLETE = 'complete';

function put(keyspace: Keyspace, item: string, text: string | undefined, isCopied: boolean): void {
  if (storedText(keyspace, item) !== text) changeItem(keyspace, item, text);
  if (isCopied && text !== undefined) keyspace.programs.set(COPIED + item, 'yes', 0);
  else keyspace.programs.delete(COPIED + item, 0);
}

/** As in Redis, an index that comes with a file covers all keys, whatever SKIPINITIALSCAN has left out. */
function loaded(item: string, text: string): string {
  return item.startsWith(INDEX) ? withInitialScan(text) : text;
}

/**
 * SKIPINITIALSCAN holds where the definition has its place among the writes. It has none if it repeats that
 * of a file, or reaches some groups later: there it would hide documents that the source has.
 */
function streamed(keyspace: Keyspace, item: string, text: string): string {
  const whole = loaded(item, text);
  return keyspace.slots === null && storedText(keyspace, item) !== whole ? text : whole;
}

/** Removes the keys with this prefix, and returns their texts by the rest of their names. */
function take(keyspace: Keyspace, prefix: string): Map<string, string> {
  const taken = new Map<string, string>();
  for (const key of namesWith(keyspace, prefix)) {
    taken.set(key.slice(prefix.length), storedText(keyspace, key) ?? '');
    keyspace.programs.delete(key, 0);
  }
  return taken;
}

/** Stands for each command of a source that is about indexes. No table has it. */
export const sourceDefinition: DataCommand = dataCommand<{
  change: CatalogChange;
  isCopied: boolean;
}>({
  name: 'index definition',
  kind: 'write',
  level: FOURTH_LEVEL,
  arity: -2,
  flags: ['write'],
  group: 'search',
  since: '0.4.0',
  summary: 'Changes an index or alias as the followed server has.',
  complexity: 'O(N) for N indexes and aliases',
  syntax: 'argument [argument ...]',
  effect: null,
  parse: (args) => replying(() => ({ change: readChange(args), isCopied: noteIn(args) === null })),
  run({ keyspace, budget, db }, { change, isCopied }) {
    const catalog: Catalog = {
      names: (kind) => namesOf(keyspace, kind),
      get: (item) => storedText(keyspace, item),
      put(item, text) {
        budget.spendSteps(CHANGE_STEPS);
        put(keyspace, item, text && streamed(keyspace, item, text), isCopied);
      },
    };
    return replying(() => {
      if (isCopied) checkDatabase(change, db.index);
      checkLevel(change, sharedLevel(keyspace));
      applyChange(catalog, change);
      return OK;
    });
  },
});

/** The source has flushed database 0. */
export function dropCopiedIndexes(keyspace: Keyspace): void {
  for (const item of take(keyspace, COPIED).keys()) put(keyspace, item, undefined, false);
}

/** Following has ended. */
export function adoptCopiedIndexes(keyspace: Keyspace): void {
  take(keyspace, COPIED);
}

/** Throws `Malformed`. */
export function stageIndex(keyspace: Keyspace, item: string, text: string): void {
  demand(
    item === COMPLETE || isSearchItem(item, text, sharedLevel(keyspace)),
    'a malformed search index',
  );
  keepText(keyspace, STAGED + item, text, 0);
}

export function dropStagedIndexes(keyspace: Keyspace): void {
  take(keyspace, STAGED);
}

export function hasStagedAllIndexes({ programs }: Keyspace): boolean {
  return programs.has(STAGED + COMPLETE);
}

/** A load ends. If it `replaces` the dataset with a complete file, no other definition stays. */
export function installStagedIndexes(keyspace: Keyspace, replaces: boolean): void {
  const staged = take(keyspace, STAGED);
  const isComplete = staged.delete(COMPLETE);
  const copied = take(keyspace, COPIED);
  for (const item of isComplete && replaces ? catalogItems(keyspace) : copied.keys())
    if (!staged.has(item)) put(keyspace, item, undefined, false);
  for (const [item, text] of staged)
    put(keyspace, item, loaded(item, text), keyspace.isFollowing && !isComplete);
}

/**
 * Deletes the definitions that a complete file lacks, in a group of a standby that is not its head. The head
 * may not know of them. Each deletion keeps the stamp of its definition, so that a newer version wins.
 */
export function dropUnstagedIndexes(keyspace: Keyspace): void {
  const staged = take(keyspace, STAGED);
  for (const item of catalogItems(keyspace).filter((one) => !staged.has(one))) {
    putSearchItem(keyspace, item, undefined);
    const stamp = stampOf(keyspace, item);
    if (stamp !== '') setStamp(keyspace, item, asDeletion(stamp));
  }
}
