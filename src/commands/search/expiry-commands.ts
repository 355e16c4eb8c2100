/** The entries by which leaders end a temporary index: see `search/SPEC.md`. */

import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { OK } from '../../resp/reply.ts';
import { INDEX } from '../../search/item-names.ts';
import { definedAt } from '../../search/unscanned.ts';
import type { DataCommand } from '../command.ts';
import { stampAsExpired } from '../definitions/stamps.ts';
import { results } from '../feed/key-effects.ts';
import { searchCommand } from './declare.ts';
import { removeIndex } from './definition-commands.ts';
import { expiredIndexes, isUnchangedSince, noteExpiry, setExpired, setIdle } from './expired.ts';

const OF_LEADER = {
  kind: 'write',
  level: FIFTH_LEVEL,
  flags: ['write'],
  since: '0.5.0',
} as const;

/** The version is that of the definition, since another index may have taken the name meanwhile. */
const ON_DEFINITION = {
  ...OF_LEADER,
  arity: 4,
  complexity: 'O(1)',
  syntax: 'index version entry',
  read: ([name = '', version, upTo]: readonly string[]) => ({
    name,
    version: Number(version),
    upTo: Number(upTo),
  }),
} as const;

export const markIdle: DataCommand = searchCommand({
  ...ON_DEFINITION,
  name: 'raft.index-idle',
  summary: 'Agrees that a temporary index may expire, as of this entry. 0 withdraws that.',
  run({ keyspace }, { name, version, upTo }) {
    if (definedAt(keyspace, name) === version) setIdle(keyspace, name, upTo);
    return OK;
  },
});

export const expireIndex: DataCommand = searchCommand({
  ...ON_DEFINITION,
  name: 'raft.index-expire',
  summary: 'Drops a temporary index, and dooms the documents that are not newer than this entry.',
  run({ keyspace }, { name, version, upTo }) {
    // A transaction that has locked all slots may be searching it.
    const lock = keyspace.crossGroup.ledger.conflict(
      { slots: 'all', isShared: false },
      '',
      ({ slots }) => slots === 'all',
    );
    if (lock !== undefined || definedAt(keyspace, name) !== version) return OK;
    noteExpiry(keyspace, name, upTo);
    removeIndex(keyspace, name);
    stampAsExpired(keyspace, INDEX + name);
    return OK;
  },
});

function isLocked({ slots, crossGroup }: Keyspace, key: string): boolean {
  if (slots === null) return false;
  const claim = { slots: [slots.slotOf(0, key)], isShared: false };
  return crossGroup.ledger.conflict(claim) !== undefined;
}

export const sweepIndex: DataCommand = searchCommand({
  ...OF_LEADER,
  name: 'raft.index-sweep',
  arity: -4,
  effect: results,
  event: 'del',
  summary: 'Deletes documents of an expired index, unless they are newer than this entry.',
  complexity: 'O(N) for N keys',
  syntax: 'index entry <more | last> [key ...]',
  read: ([name = '', upTo, place, ...keys]) => ({
    name,
    upTo: Number(upTo),
    isLast: place === 'last',
    keys,
  }),
  run({ keyspace, db }, { name, upTo, isLast, keys }) {
    const all = expiredIndexes(keyspace);
    const others = all.filter((one) => one.name !== name || one.upTo !== upTo);
    if (others.length === all.length) return OK;
    const doomed = keys.filter((key) => isUnchangedSince(db, key, upTo));
    const free = doomed.filter((key) => !isLocked(keyspace, key));
    for (const key of free) db.delete(key);
    if (isLast && free.length === doomed.length) setExpired(keyspace, others);
    return OK;
  },
});
