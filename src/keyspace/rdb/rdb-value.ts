import type { StreamId, Uint64 } from '../stream/id.ts';
import type { SavedNode } from '../stream/node.ts';
import type { StringValue } from '../string/value.ts';

/**
 * A value between its RDB form and the keyspace. Fully checked except for duplicate elements, which
 * are found when it is built. Texts are flat latin1 strings.
 */
export type RdbValue =
  | RdbString
  | RdbList
  | RdbSet
  | RdbSortedSet
  | RdbHash
  | RdbStream
  | RdbModule;

/** Only its framing is checked: its type reads the items when it is built. */
export interface RdbModule {
  readonly type: 'module';
  readonly name: string;
  /** The module's encoding version. */
  readonly version: number;
  /** With their end mark. A view of the bytes that were decoded. */
  readonly items: Buffer;
  /** About their size when unpacked. */
  readonly bytes: number;
}

export interface RdbString {
  readonly type: 'string';
  readonly value: StringValue;
}

export interface RdbList {
  readonly type: 'list';
  readonly elements: readonly string[];
}

export interface RdbSet {
  readonly type: 'set';
  readonly members: readonly string[];
}

export interface RdbSortedSet {
  readonly type: 'zset';
  readonly members: readonly string[];
  /** Score of each member; never NaN. */
  readonly scores: readonly number[];
}

export interface RdbHash {
  readonly type: 'hash';
  /** Field, value, field, value, … */
  readonly pairs: readonly string[];
  /** Each field's deadline in ms since the epoch, 0 for none. Undefined if no field has one. */
  readonly deadlines: readonly number[] | undefined;
}

export interface RdbPending {
  readonly id: StreamId;
  readonly deliveredAt: number;
  readonly deliveries: Uint64;
}

export interface RdbConsumer {
  readonly name: string;
  /** Times in ms since the epoch. */
  readonly seenAt: number;
  /** -1: it never received anything. */
  readonly activeAt: number;
  readonly pending: readonly RdbPending[];
}

export interface RdbGroup {
  readonly name: string;
  readonly lastId: StreamId;
  /** -1: unknown. */
  readonly entriesRead: Uint64;
  readonly consumers: readonly RdbConsumer[];
  /** Entries released by XNACK, in order. The consumer "" has them too. */
  readonly released?: readonly RdbPending[];
}

export interface RdbStream {
  readonly type: 'stream';
  /** In increasing order of their ids. */
  readonly nodes: readonly SavedNode[];
  /** Not less than the id of any entry. */
  readonly lastId: StreamId;
  readonly maxDeletedId: StreamId;
  readonly entriesAdded: Uint64;
  readonly groups: readonly RdbGroup[];
  /** What `XADD IDMP` remembers, still encoded. Absent in the forms before Redis 8.6. */
  readonly producers?: Buffer;
}
