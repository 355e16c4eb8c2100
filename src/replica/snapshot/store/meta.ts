import { Packr, Unpackr } from 'msgpackr/index-no-eval';
import { crc32c } from '../../../../raftlog/index.ts';
import { FIRST_LEVEL, NEWEST_LEVEL, unsupportedLevel } from '../../../base/feature-level.ts';
import { asLogIndex, asTerm, asUnixMs, type LogIndex, type Term } from '../../../base/ids.ts';
import { MAX_DATABASES } from '../../../keyspace/database-count.ts';
import type { FeedState, SavedWithFeed } from '../../../keyspace/feed.ts';
import type { SavedDatabase } from '../../../keyspace/saved.ts';
import type { SnapshotFacts } from '../../../keyspace/snapshot-loading.ts';
import type { StreamLimits } from '../../../keyspace/stream/limits.ts';
import type { ConfigurationAt } from '../../../raft/setup.ts';
import { packConfiguration, unpackConfiguration } from '../../entry.ts';
import type { Origin } from '../../entry-header.ts';
import {
  areSound,
  type PackedOrigin,
  type PackedOutcomes,
  packOrigin,
  packOutcomes,
  type SavedOutcomes,
  unpackOrigin,
  unpackOutcomes,
} from '../../outcomes/saved.ts';
import { SnapshotError } from './errors.ts';

/** Key of the head of the snapshot that counts. Written last, in a batch of its own. */
export const META_KEY: Buffer = Buffer.from([1]);
/** Key of the head of a snapshot that is being received from another node. */
export const INCOMING_KEY: Buffer = Buffer.from([1, 1]);

const packr = new Packr({ useRecords: false });
const unpackr = new Unpackr({ useRecords: false });

/** A blocked command in a snapshot. */
export interface SavedWaiter {
  readonly id: LogIndex;
  readonly db: number;
  /** The command's name. */
  readonly command: string;
  /** Its parsed request, as it was when the command blocked. */
  readonly request: unknown;
  /** In the log's time; Infinity: no timeout. */
  readonly deadline: number;
  /** From level 2 on. */
  readonly origin?: Origin | null;
}

/** The head of a snapshot: what it is of, and everything that has no record of its own. */
export interface SnapshotMeta {
  readonly clusterId: string;
  /** The snapshot is the state after this entry. */
  readonly index: LogIndex;
  readonly term: Term;
  /** Chain of the log up to there. */
  readonly chain: number;
  readonly configuration: ConfigurationAt;
  /** All node ids ever used, in the order in which they joined. */
  readonly usedIds: readonly number[];
  readonly waiters: readonly SavedWaiter[];
  /** From level 2 on. Absent: there are none. */
  readonly outcomes?: readonly SavedOutcomes[];
  readonly keyspace: SavedWithFeed;
  readonly facts: SnapshotFacts;
  /** When it was made, in ms of the epoch, by the clock of the node that made it. */
  readonly time: number;
}

/** The place of a backup among those that were taken together. */
export interface SetPart {
  readonly id: string;
  /** The ids of all groups, in the order of their files. */
  readonly groups: readonly string[];
  /** Its own place among them, from 0. */
  readonly index: number;
}

/** A snapshot's head as it is in a store. */
export interface StoredMeta {
  readonly generation: number;
  readonly meta: SnapshotMeta;
  /** Only in a file of `backup --all`. Releases up to 0.3 ignore it. */
  readonly set?: SetPart | undefined;
}

export function packMeta({ generation, meta, set }: StoredMeta): Buffer {
  const { keyspace, facts, configuration } = meta;
  const body = packr.pack([
    keyspace.level ?? FIRST_LEVEL,
    generation,
    meta.clusterId,
    [meta.index, meta.term, meta.chain, meta.time],
    [configuration.index, packConfiguration(configuration.configuration)],
    meta.usedIds,
    meta.waiters.map(packWaiter),
    [
      ...[keyspace.clock, keyspace.index, keyspace.expired, keyspace.expiredFields],
      ...[keyspace.deletions, keyspace.entryBytes ?? null],
      ...(keyspace.timeOffset === undefined ? [] : [keyspace.timeOffset]),
    ],
    keyspace.databases.map(packDatabase),
    [facts.snapshot, facts.nextId, facts.totals.records, facts.totals.sum, facts.totals.bytes],
    keyspace.streamLimits ? [keyspace.streamLimits.entries, keyspace.streamLimits.bytes] : null,
    keyspace.programs ? packDatabase(keyspace.programs) : null,
    ...laterFields(meta, set),
  ]);
  const bytes = Buffer.allocUnsafe(4 + body.length);
  bytes.writeUInt32LE(crc32c(body, 0, body.length, 0) >>> 0, 0);
  bytes.set(body, 4);
  return bytes;
}

/** What later levels add. Fields that are not needed at the end are left out. */
function laterFields(
  { keyspace: { checksum, feed, replaced }, outcomes = [] }: SnapshotMeta,
  set: SetPart | undefined,
): unknown[] {
  const fields = [checksum ?? 0, outcomes.map(packOutcomes)];
  if (set !== undefined) return [...fields, feed ?? null, replaced?.map(packDatabase) ?? null, set];
  if (replaced !== undefined) return [...fields, feed ?? null, replaced.map(packDatabase)];
  if (feed !== undefined) return [...fields, feed];
  return fields.slice(0, outcomes.length > 0 ? 2 : Number(checksum !== undefined));
}

/** Throws an error with the reason if {@link packMeta} did not write these bytes. */
export function unpackMeta(bytes: Buffer): StoredMeta {
  if (bytes.length < 4 || bytes.readUInt32LE(0) !== crc32c(bytes, 4, bytes.length, 0) >>> 0) {
    throw new SnapshotError(
      'SNAPSHOT_DAMAGED',
      'the snapshot metadata is damaged: its checksum does not match',
    );
  }
  const stored = unpackStored(bytes);
  const wrong =
    stored.set === undefined || isSetPart(stored.set) ? nonsenseIn(stored.meta) : 'its backup set';
  if (wrong !== null)
    throw new SnapshotError('SNAPSHOT_DAMAGED', `invalid snapshot metadata: ${wrong}`);
  return stored;
}

function isSetPart({ id, groups, index }: SetPart): boolean {
  if (typeof id !== 'string' || !/^[\w-]{1,64}$/.test(id) || !Array.isArray(groups)) return false;
  return (
    groups.every((group) => typeof group === 'string') && Number.isInteger(index) && index in groups
  );
}

function unpackStored(bytes: Buffer): StoredMeta {
  const [
    level,
    generation,
    clusterId,
    point,
    configuration,
    usedIds,
    waiters,
    state,
    databases,
    facts,
    streamLimits,
    programs,
    checksum = 0,
    outcomes = [],
    feed,
    replaced,
    set,
  ] = unpackr.unpack(bytes.subarray(4)) as Packed;
  if (!(level >= FIRST_LEVEL && level <= NEWEST_LEVEL)) {
    throw new SnapshotError('SNAPSHOT_FORMAT', unsupportedLevel('the snapshot', level));
  }
  return {
    generation,
    ...(set && { set }),
    meta: {
      clusterId,
      index: asLogIndex(point[0]),
      term: asTerm(point[1]),
      chain: point[2],
      time: point[3],
      configuration: {
        index: asLogIndex(configuration[0]),
        configuration: unpackConfiguration(configuration[1]),
      },
      usedIds,
      waiters: waiters.map(unpackWaiter),
      ...(outcomes.length > 0 && { outcomes: outcomes.map(unpackOutcomes) }),
      keyspace: {
        ...unpackState(state),
        databases: databases.map(unpackDatabase),
        streamLimits: streamLimits ? unpackLimits(streamLimits) : undefined,
        programs: programs ? unpackDatabase(programs) : undefined,
        ...(level > FIRST_LEVEL && { level, checksum }),
        ...(feed && { feed }),
        ...(replaced && { replaced: replaced.map(unpackDatabase) }),
      },
      facts: {
        snapshot: facts[0],
        nextId: facts[1],
        totals: { records: facts[2], sum: facts[3], bytes: facts[4] },
      },
    },
  };
}

function unpackState(state: Packed[7]): Omit<SavedWithFeed, 'databases'> {
  return {
    clock: asUnixMs(state[0]),
    index: asLogIndex(state[1]),
    expired: state[2],
    expiredFields: state[3],
    deletions: state[4],
    entryBytes: state[5] ?? undefined,
    ...(state[6] !== undefined && { timeOffset: state[6] }),
  };
}

function unpackLimits([entries, bytes]: [number, number]): StreamLimits {
  return { entries, bytes };
}

function packDatabase(database: SavedDatabase): PackedDatabase {
  return [database.id, database.keys, database.clearedAt, database.swappedAt];
}

function unpackDatabase([id, keys, clearedAt, swappedAt]: PackedDatabase): SavedDatabase {
  return { id, keys, clearedAt: asLogIndex(clearedAt), swappedAt: asLogIndex(swappedAt) };
}

function packWaiter({ id, db, command, request, deadline, origin }: SavedWaiter): PackedWaiter {
  if (!origin) return [id, db, command, request, deadline];
  return [id, db, command, request, deadline, packOrigin(origin)];
}

function unpackWaiter([id, db, command, request, deadline, origin]: PackedWaiter): SavedWaiter {
  const waiter = { id: asLogIndex(id), db, command, request, deadline };
  return origin === undefined ? waiter : { ...waiter, origin: unpackOrigin(origin) };
}

/** No log is as long, and no date as late. */
const MOST = 2 ** 50;

/**
 * What is out of range, or null. The checksum proves that the bytes are intact, not that they make
 * sense.
 */
function nonsenseIn(meta: SnapshotMeta): string | null {
  const { index, term, time, chain, usedIds, configuration, keyspace, facts, waiters } = meta;
  const { clock, databases, deletions, expired, expiredFields } = keyspace;
  const numbers = {
    index,
    term,
    chain,
    'configuration index': configuration.index,
    deletions,
    expired,
    'expired fields': expiredFields,
    'next id': facts.nextId,
    snapshot: facts.snapshot,
    records: facts.totals.records,
    bytes: facts.totals.bytes,
    'replication offset': keyspace.feed?.offset ?? 0,
    'time offset': keyspace.timeOffset ?? 0,
  };
  for (const [name, value] of Object.entries(numbers)) {
    if (!Number.isInteger(value) || value < 0 || value > MOST) return `${name} ${value}`;
  }
  for (const value of [time, clock]) {
    if (!Number.isFinite(value) || Math.abs(value) > MOST) return `time ${value}`;
  }
  if (configuration.index > index) return 'its configuration is of a later entry';
  if (typeof meta.clusterId !== 'string' || meta.clusterId.length > 32) return 'its cluster id';
  if (!usedIds.every((id) => Number.isInteger(id) && id > 0)) return 'a node id';
  if (databases.length > MAX_DATABASES) return `${databases.length} databases`;
  const keysAreRight = [...databases, ...(keyspace.replaced ?? [])].every(
    ({ keys }) => Number.isInteger(keys) && keys >= 0,
  );
  if (!keysAreRight) return 'its number of keys';
  if (meta.outcomes?.every(areSound) === false) return 'the outcome of a command';
  const waitersAreRight = waiters.every(
    ({ id, db, command }) =>
      Number.isInteger(id) && Number.isInteger(db) && typeof command === 'string',
  );
  return waitersAreRight ? null : 'a blocked command';
}

type PackedDatabase = [number, number, number, number];
type PackedWaiter = [number, number, string, unknown, number, PackedOrigin?];

/** What {@link packMeta} packs; protected by the checksum. */
type Packed = [
  number,
  number,
  string,
  [number, number, number, number],
  [number, Uint8Array],
  number[],
  PackedWaiter[],
  [number, number, number, number, number, (number | null)?, number?],
  PackedDatabase[],
  [number, number, number, number, number],
  ([number, number] | null)?,
  (PackedDatabase | null)?,
  number?,
  PackedOutcomes[]?,
  (FeedState | null)?,
  (PackedDatabase[] | null)?,
  SetPart?,
];
