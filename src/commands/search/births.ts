/**
 * Tells an index from an earlier one of its name, for what nodes keep about it. Its *birth* is the entry
 * that has created it in this group, or 0 if that was below feature level 5.
 */
import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { storedText } from '../../keyspace/string/stored-text.ts';
import { withInitialScan } from '../../search/alter.ts';
import { resolveIndex } from '../../search/catalog.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import { INDEX } from '../../search/item-names.ts';
import type { DataCommand } from '../command.ts';
import { searchCommand } from './declare.ts';

/** Before the name of an index: a key of the system keyspace whose version is the birth. */
const BORN = 'search-born:';

/** An index, as of an entry of its group. */
export interface IndexLife {
  readonly name: string;
  /** -1: there is no index of that name. */
  readonly birth: number;
  readonly asOf: number;
}

export function lifeOf({ programs, index }: Keyspace, name: string): IndexLife {
  const birth = programs.has(INDEX + name) ? Math.max(0, programs.version(BORN + name)) : -1;
  return { name, birth, asOf: index };
}

/**
 * Call before a definition is set or deleted. Other groups send only definitions, so one that adds to the
 * last counts as FT.ALTER, and any other as a new index.
 */
export function noteDefinition(keyspace: Keyspace, name: string, text: string | undefined): void {
  if (keyspace.level < FIFTH_LEVEL) return;
  const old = storedText(keyspace, INDEX + name);
  if (text === undefined) keyspace.programs.delete(BORN + name, 0);
  else if (old === undefined || !text.startsWith(`${withInitialScan(old).slice(0, -1)},`))
    keyspace.programs.set(BORN + name, '', 0);
}

export const indexLife: DataCommand = searchCommand({
  name: 'raft.index-life',
  kind: 'read',
  level: FIFTH_LEVEL,
  arity: 2,
  flags: ['readonly'],
  usesIndex: 'definition',
  since: '0.5.0',
  summary: "Returns an index's own name, the entry that has created it, and the present entry.",
  complexity: 'O(1)',
  syntax: 'index',
  read: ([index = '']) => index,
  run({ keyspace, budget, now }, index) {
    const found = indexesOf(keyspace).find(index);
    if (!budget.isForEntry) found?.uses.requireRenewable();
    // Each read of a cursor asks this, and keeps a temporary index alive.
    found?.uses.note(now);
    const { name, birth, asOf } = lifeOf(keyspace, resolveIndex(keyspace, index) ?? index);
    return [name, birth, asOf];
  },
});
