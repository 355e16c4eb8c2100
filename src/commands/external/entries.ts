/** The internal commands behind RedisRaft's sharding interface: see FORMAT.md. */

import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { sha1 } from '../../base/sha1.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { slotOfKey } from '../../slots/key-slot.ts';
import { formatRanges, rangeAt, type SlotRange } from '../../slots/ranges.ts';
import { heldBy, type SlotState } from '../../slots/state.ts';
import { wholeState } from '../../slots/unsharding.ts';
import { keepText, storedText } from '../acl/stored-users.ts';
import { readStrings } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { namesWith, setStanding, standingOf } from '../definitions/stamps.ts';
import { DATABASE_OUT_OF_RANGE } from '../errors.ts';
import { results } from '../feed/key-effects.ts';
import {
  BAD_FOOTER,
  dump,
  rejectsModuleValue,
  rejectsNewerPayload,
  restore,
} from '../keys/dump.ts';
import { entryExclusion, type Operation } from '../load/exclusions.ts';
import { scanSome } from '../scan-options.ts';
import { CROSS_SLOT } from '../slots/errors.ts';
import { setMap } from '../slots/slot-entry.ts';
import { StepContext } from '../step.ts';
import type { ShardGroup } from './arguments.ts';
import { LOCK, lockName, ownRange } from './open-slots.ts';
import { addGroup, replaceGroups } from './shard-map.ts';

export const SET_SHARD_GROUPS = 'raft.shardgroup-entry';
export const SCAN_SLOTS = 'raft.scan-slots';
export const IMPORT_KEYS = 'raft.import-keys';
export const LOCK_KEYS = 'raft.lock-keys';
export const UNLOCK_KEYS = 'raft.unlock-keys';

/** In the programs, with a slot: the session key and the highest term of its imports. */
const IMPORT_TERM = 'import-term:';
/** In the programs, with a slot, a database and a key: the session key and the digest of its import. */
const IMPORTED = 'imported:';
/** No DUMP payload begins with this byte. A deadline and a database follow it, then the payload. */
const ENVELOPE = 0xfc;
const ENVELOPE_BYTES = 13;

export const NOT_IMPORTING: ErrorReply = new ErrorReply('ERR not an importing slot');
const NOT_MIGRATING = new ErrorReply('ERR keys are not migratable');
const HAS_RULES = new ErrorReply(
  'ERR listed groups would not have the placement rules of this one. Use CLUSTER MEET, or drop the rules',
);
const COMMON = { kind: 'write', flags: ['write'], group: 'raft', since: '0.2.0' } as const;

export interface ShardGroupChange {
  /** The id of a group that is not sharded yet. */
  readonly cluster: string;
  readonly isExternal: boolean;
  readonly change: { readonly add: ShardGroup } | { readonly replace: readonly ShardGroup[] };
}

/** The map after a change, unless that is invalid or `excluded` objects to what it amounts to. */
export function changedMap(
  keyspace: Keyspace,
  { cluster, isExternal, change }: ShardGroupChange,
  excluded: (keyspace: Keyspace, wanted: Operation) => ErrorReply | null,
): SlotState | ErrorReply {
  const before = keyspace.slots?.state ?? wholeState(cluster, keyspace.formerSlots?.state);
  if ((before.placement?.rules.length ?? 0) > 0) return HAS_RULES;
  const isOrchestrated = isExternal || before.external !== undefined;
  const state =
    'add' in change
      ? addGroup(before, change.add, isOrchestrated)
      : replaceGroups(before, change.replace, isOrchestrated);
  if (isError(state)) return state;
  const ownSlots = (one: SlotState): string => formatRanges(heldBy(one, one.self));
  const { importing = [], migrating = [] } = state.external ?? {};
  const wanted: Operation[] = [];
  if (keyspace.slots === null) wanted.push('first-sharding');
  if (importing.length + migrating.length > 0) wanted.push('key-migration');
  if (ownSlots(state) !== ownSlots(before) || (isOrchestrated && before.external === undefined))
    wanted.push('new-map');
  return wanted.map((one) => excluded(keyspace, one)).find(isError) ?? state;
}

const setShardGroups = dataCommand<ShardGroupChange>({
  ...COMMON,
  name: SET_SHARD_GROUPS,
  arity: 2,
  summary: 'Adds a group to the slot map, or replaces the map.',
  complexity: 'O(N) with N slots',
  syntax: 'change',
  effect: null,
  parse: (args) => JSON.parse(args.string(1)),
  run({ keyspace }, change): Reply {
    const state = changedMap(keyspace, change, entryExclusion);
    if (isError(state)) return state;
    setMap(keyspace, state);
    if (standingOf(keyspace) === 'waiting') setStanding(keyspace, 'apart');
    forgetEndedMigrations(keyspace);
    return OK;
  },
});

function forgetEndedMigrations(keyspace: Keyspace): void {
  const { programs, slots } = keyspace;
  for (const name of namesWith(keyspace, LOCK)) {
    const slot = slotOfKey(name.slice(name.indexOf(':', LOCK.length) + 1));
    if (ownRange(slots?.state, 'migrating', slot) === undefined) programs.delete(name, 0);
  }
  for (const name of [...namesWith(keyspace, IMPORT_TERM), ...namesWith(keyspace, IMPORTED)]) {
    const slot = Number(name.split(':')[1]);
    if (ownRange(slots?.state, 'importing', slot) === undefined) programs.delete(name, 0);
  }
}

interface ScanRequest {
  readonly cursor: number;
  readonly count: number;
  readonly slots: readonly SlotRange[];
}

const scanSlots = dataCommand<ScanRequest>({
  ...COMMON,
  name: SCAN_SLOTS,
  kind: 'read',
  flags: ['readonly'],
  arity: 2,
  summary: 'Returns some keys of these slots.',
  complexity: 'O(N) with N keys looked at',
  syntax: 'request',
  parse: (args) => JSON.parse(args.string(1)),
  run({ db, budget }, request): Reply {
    budget.find(Math.min(request.count, db.size));
    const found: Reply[] = [];
    const next = scanSome(db, request, (key) => {
      const slot = slotOfKey(key);
      if (rangeAt(request.slots, slot) !== undefined) found.push([key, slot]);
    });
    return [next, found];
  },
});

interface ImportRequest {
  readonly term: number;
  readonly session: string;
  /** `db` null: the selected one. `restoring`: a request of RESTORE. */
  readonly keys: readonly {
    readonly key: string;
    readonly bytes: Buffer;
    readonly slot: number;
    readonly db: number | null;
    readonly restoring: unknown;
  }[];
}

/** Below level 3, a module's value is refused like any bad payload: before a key is stored. */
export function rejectsImport(args: Args): ErrorReply | null {
  const request = parseImport(args, rejectsModuleValue);
  return isError(request) ? request : null;
}

/** The same holds below level 5 for a payload that needs that level. */
export function rejectsNewerImport(args: Args): ErrorReply | null {
  const request = parseImport(args, rejectsNewerPayload);
  return request === BAD_FOOTER ? BAD_FOOTER : null;
}

function parseImport(args: Args, rejects?: typeof rejectsModuleValue): ImportRequest | ErrorReply {
  const keys: ImportRequest['keys'][number][] = [];
  for (let i = 3; i + 1 < args.count; i += 2) {
    const bytes = args.bytes(i + 1);
    const isWrapped = bytes[0] === ENVELOPE && bytes.length > ENVELOPE_BYTES;
    const deadline = isWrapped ? String(bytes.readDoubleLE(1)) : '0';
    const payload = isWrapped ? bytes.subarray(ENVELOPE_BYTES) : bytes;
    const key = args.string(i);
    const words = Args.of(['restore', key, deadline, payload, 'REPLACE', 'ABSTTL']);
    const restoring = rejects?.(words) ?? restore.parse(words);
    if (isError(restoring)) return restoring;
    keys.push({
      key,
      bytes,
      slot: slotOfKey(key),
      db: isWrapped ? bytes.readUInt32LE(9) : null,
      restoring,
    });
  }
  return { term: Number(args.string(1)), session: args.string(2), keys };
}

function runImport(context: RunContext, { term, session, keys }: ImportRequest): Reply {
  const { keyspace } = context;
  for (const { slot, db } of keys) {
    const range = ownRange(keyspace.slots?.state, 'importing', slot);
    if (range === undefined) return NOT_IMPORTING;
    if (range.key !== session) return new ErrorReply('ERR invalid migration_session_key');
    const [earlier, highest] = (storedText(keyspace, IMPORT_TERM + slot) ?? '').split(' ');
    if (earlier === session && term < Number(highest)) return new ErrorReply('ERR invalid term');
    if ((db ?? 0) >= keyspace.count) return DATABASE_OUT_OF_RANGE;
  }
  const inner = new StepContext(context);
  for (const { key, bytes, slot, db, restoring } of keys) {
    inner.db = db === null ? context.db : keyspace.database(db);
    const mark = `${IMPORTED}${slot}:${inner.db.index}:${key}`;
    const digest = keyspace.level < FOURTH_LEVEL ? null : `${session} ${sha1(bytes)}`;
    // A repeated or delayed import must not undo what clients have written since the first one.
    if (digest === null || storedText(keyspace, mark) !== digest) {
      const reply = restore.run(inner, restoring);
      if (isError(reply)) return reply;
      if (digest !== null) keepText(keyspace, mark, digest);
    }
    keepText(keyspace, IMPORT_TERM + slot, `${session} ${term}`);
  }
  return OK;
}

const importKeys = dataCommand<ImportRequest>({
  ...COMMON,
  name: IMPORT_KEYS,
  arity: -5,
  summary: 'Stores keys of an importing slot.',
  complexity: 'O(N) with N bytes of the values',
  syntax: 'term session-key key payload [key payload ...]',
  effect: results,
  parse: parseImport,
  run: runImport,
});

/** Returns the entry's index, the importing group, the session key, then keys and payloads in turns. */
function runLock(context: RunContext, keys: readonly string[]): Reply {
  const { keyspace, db } = context;
  const [slot = 0, ...others] = keys.map((key) => slotOfKey(key));
  if (others.some((other) => other !== slot)) return CROSS_SLOT;
  const state = keyspace.slots?.state;
  const range = rangeAt(state?.external?.migrating ?? [], slot);
  const target = rangeAt(state?.external?.importing ?? [], slot)?.group;
  if (range === undefined) return NOT_MIGRATING;
  if (range.group !== state?.self)
    return new ErrorReply("ERR This RedisRaft cluster doesn't own these keys");
  if (target === undefined) return new ErrorReply('ERR no RedisRaft cluster to import keys into');
  if (target === range.group)
    return new ErrorReply('ERR trying to import keys into self RedisCluster');
  const present = [...new Set(keys)].filter((key) => db.has(key));
  const found: Reply[] = [];
  for (const key of present) {
    const payload = dump.run(context, key);
    if (!(payload instanceof Uint8Array)) return payload;
    const envelope = Buffer.alloc(ENVELOPE_BYTES, ENVELOPE);
    envelope.writeDoubleLE(db.deadline(key) ?? 0, 1);
    envelope.writeUInt32LE(db.index, 9);
    found.push(key, Buffer.concat([envelope, payload]));
  }
  for (const key of present) keepText(keyspace, lockName(db.index, key), `at ${keyspace.index}`);
  return [keyspace.index, target, range.key, ...found];
}

const lockKeys = dataCommand<readonly string[]>({
  ...COMMON,
  name: LOCK_KEYS,
  arity: -2,
  summary: 'Locks keys of a migrating slot, and returns their values.',
  complexity: 'O(N) with N bytes of the values',
  syntax: 'key [key ...]',
  effect: null,
  parse: (args) => readStrings(args, 1),
  run: runLock,
});

const unlockKeys = dataCommand<readonly string[]>({
  ...COMMON,
  name: UNLOCK_KEYS,
  arity: -3,
  summary: 'Deletes the keys that the entry at this index has locked.',
  complexity: 'O(N) with N keys',
  syntax: 'index key [key ...]',
  effect: results,
  parse: (args) => readStrings(args, 1),
  run({ keyspace, db }, [index, ...keys]): Reply {
    if (keys.some((key) => storedText(keyspace, lockName(db.index, key)) !== `at ${index}`))
      return new ErrorReply('ERR the migration has ended or begun again');
    for (const key of keys) {
      keyspace.programs.delete(lockName(db.index, key), 0);
      if (db.delete(key)) db.tell(key, 'del');
    }
    return OK;
  },
});

export const externalEntries: readonly DataCommand[] = [
  setShardGroups,
  scanSlots,
  importKeys,
  lockKeys,
  unlockKeys,
];
