import { IndexUsage } from '../../budget/index-usage.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import { documentLimit, indexLimit, isUnlimited, UNLIMITED } from '../../search/contents/limits.ts';
import type { SearchIndex } from '../../search/contents/search-index.ts';
import { EXPIRING } from '../../search/contents/uses.ts';
import { refuse } from '../../search/errors.ts';
import type { Schema } from '../../search/schema.ts';
import type { RunContext } from '../command.ts';
import { SLOT_LOCKED } from '../cross-group/scope.ts';
import { INDEX, resolveIndex } from './catalog.ts';
import { isMarkedIdle } from './expired.ts';

const BUILD_STEPS_PER_KEY = 20_000;
/** An entry that creates an index and uses it must build it without a break. */
const MAX_KEYS_AT_ONCE = 2000;

/** A client's command on an index, which it calls by this name or alias. */
export interface IndexUse {
  readonly command: string;
  readonly index: string;
  /** It deletes the documents, or has them deleted later. */
  readonly writes?: boolean;
}

/** A user of an index must have permission for every key that could ever be in it. */
export function requireRights({ rights }: RunContext, use: IndexUse, { prefixes }: Schema): void {
  if (rights?.opensPrefixes({ ...use, prefixes }) === false)
    refuse('NOPERM No permissions to access all keys with the prefixes of the index');
}

/** Undefined: there is no such index. */
export function permittedIndex(context: RunContext, use: IndexUse): SearchIndex | undefined {
  const index = checkedIndex(context, use);
  if (index === undefined) return undefined;
  index.uses.note(context.now);
  // The deciding group does not see this command. A leader holds it, unless it is in a script.
  if (isMarkedIdle(context.keyspace, index.name)) refuse(EXPIRING);
  return index;
}

function checkedIndex(context: RunContext, use: IndexUse): SearchIndex | undefined {
  const index = indexesOf(context.keyspace).find(use.index);
  if (index === undefined) return undefined;
  requireRights(context, use, index.schema);
  if (!context.budget.isForEntry) index.uses.requireRenewable();
  return index;
}

/**
 * The same, brought up to date. That is free, because nodes differ in what is left to do. But a script that
 * has just made all nodes start over pays for a build, or it could repeat that without end.
 */
export function currentIndex(context: RunContext, use: IndexUse): SearchIndex | undefined {
  const { keyspace, budget } = context;
  const index = checkedIndex(context, use);
  if (index === undefined) return undefined;
  index.uses.note(context.now);
  const { size, journal, history } = index.db;
  const name = resolveIndex(keyspace, use.index) ?? use.index;
  const definedAt = keyspace.programs.version(INDEX + name);
  if (journal !== undefined && Math.max(definedAt, history.swappedAt) === keyspace.index) {
    if (size > MAX_KEYS_AT_ONCE)
      refuse(
        `ERR the index has yet to be built from ${size} keys. Use it after this script or transaction`,
      );
    budget.spendSteps(size * BUILD_STEPS_PER_KEY);
  }
  if (budget.isForEntry && !isUnlimited(keyspace, budget)) catchUpInEntry(context, index, name);
  else bringUpToDate(context, index);
  return index;
}

/** The memory guard does not run within an entry, so all indexes that it searches must fit together. */
function catchUpInEntry({ keyspace, budget }: RunContext, index: SearchIndex, name: string): void {
  budget.indexUsage ??= new IndexUsage();
  const limit = indexLimit(keyspace);
  const room = budget.indexUsage.roomFor(name, limit);
  if (room <= 0 || !index.catchUp(documentLimit(keyspace), room)) {
    budget.indexUsage.noteRefusal(name);
    refuse(
      `OOM the indexes that this command, script or transaction uses need more than ${limit} bytes. ` +
        'Search fewer at once, delete documents, or give the nodes more memory',
    );
  }
  budget.indexUsage.note(name, index.weight);
}

/**
 * The memory guard cannot interrupt this, so it is refused for an index that no memory of this size
 * holds.
 */
export function bringUpToDate({ keyspace, budget }: RunContext, index: SearchIndex): void {
  if (isUnlimited(keyspace, budget)) {
    index.catchUp(UNLIMITED, UNLIMITED);
    return;
  }
  const limit = documentLimit(keyspace);
  // A read may also use a larger index that this node has found room for.
  const most = Math.max(indexLimit(keyspace), budget.isForEntry ? 0 : index.weight + limit);
  if (!index.catchUp(limit, most))
    refuse(
      `OOM the index needs more than ${most} bytes. Delete documents, or give the nodes more memory`,
    );
}

/** A command that no coordinator has divided among the groups must not answer for only one. */
export function requireAllKeys({ slots, crossGroup }: Keyspace, command: string): void {
  if (slots?.servesAll === false)
    refuse(
      `CROSSSLOT ${command} concerns all groups, and here it reaches only one. Send it outside scripts and MULTI`,
    );
  if (
    crossGroup.scope === null &&
    crossGroup.ledger.conflict({ slots: 'all', isShared: false }) !== undefined
  )
    refuse(SLOT_LOCKED.text);
}
