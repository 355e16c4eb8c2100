import type { Collection, DigestSink } from '../collection.ts';
import type { UndoLog } from '../undo/undoable.ts';
import { StreamEntries, type StreamTrim } from './entries.ts';
import type { StreamFields } from './fields.ts';
import {
  type ConsumerGroup,
  countUp,
  type GroupListener,
  type GroupOwner,
  UNKNOWN_READ,
} from './group.ts';
import {
  compareIds,
  differenceOf,
  feedId,
  feedInteger,
  idAfter,
  isZeroId,
  MIN_ID,
  type StreamId,
  sumOf,
} from './id.ts';
import type { StreamLimits } from './limits.ts';
import { indexOfName, insertByName } from './names.ts';
import type { StreamNode } from './node.ts';
import type { NodeWatch } from './nodes.ts';
import { type ProducerFacts, Producers, type ReceiptPage } from './producers.ts';
import { StreamGroupsUndo, StreamNodesUndo, StreamProducersUndo } from './undo.ts';

/** Approximate memory of a stream without entries and groups, with half of what snapshots add. */
const EMPTY_STREAM_BYTES = 1500;

/** Snapshots that hold the stream in parts are told of changes in advance. */
export interface StreamWatch extends NodeWatch {
  add(item: StreamNode | ReceiptPage): void;
  remove(item: StreamNode | ReceiptPage): void;
  addGroup(group: ConsumerGroup): void;
  /** A group is removed, and does not change afterwards. */
  removeGroup(group: ConsumerGroup): void;
}

/** A log of entries, each with an id and some fields, and the groups that read it. */
export class Stream implements Collection, GroupOwner {
  readonly type = 'stream';
  readonly entries: StreamEntries;
  /** Every entry added from now on has a higher id. */
  lastId: StreamId = MIN_ID;
  /** The greatest id that was deleted individually, not by trimming; 0-0 if there is none. */
  maxDeletedId: StreamId = MIN_ID;
  /** Number of entries ever added. */
  entriesAdded: number | bigint = 0;
  groupBytes = 0;
  /** Undefined until the stream is first used or configured for `XADD IDMP`. */
  producers: Producers | undefined = undefined;
  /** Set while a transaction may be rolled back. */
  undo: StreamGroupsUndo | undefined = undefined;
  /** Set while the stream is copied to another Raft group. */
  listener: GroupListener | undefined = undefined;
  /** In name order. */
  readonly #groups: ConsumerGroup[] = [];
  #parts: StreamWatch | undefined = undefined;
  #producersUndo: StreamProducersUndo | undefined = undefined;

  constructor(entries: StreamEntries = new StreamEntries()) {
    this.entries = entries;
  }

  get size(): number {
    return this.entries.length;
  }

  /** Set once a snapshot holds the stream in parts. */
  get parts(): StreamWatch | undefined {
    return this.#parts;
  }

  set parts(parts: StreamWatch | undefined) {
    this.#parts = parts;
    this.entries.nodes.parts = parts;
    if (this.producers !== undefined) this.producers.parts = parts;
  }

  /** Its producers, which start with these facts if it has none yet. */
  useProducers(facts: ProducerFacts): Producers {
    this.producers ??= new Producers(facts);
    this.producers.parts = this.#parts;
    return this.producers;
  }

  /** The groups in name order. */
  get groups(): readonly ConsumerGroup[] {
    return this.#groups;
  }

  /** The id for an entry added at `time` (ms since the epoch); undefined if none is left. */
  nextId(time: number): StreamId | undefined {
    return time > this.lastId.ms ? { ms: time, seq: 0 } : idAfter(this.lastId);
  }

  /** Adds an entry. Its id must be above the last one. */
  append(id: StreamId, fields: StreamFields, limits?: StreamLimits): void {
    this.entries.append(id, fields, limits);
    this.lastId = id;
    this.entriesAdded = countUp(this.entriesAdded);
  }

  /** Deletes one entry. Returns whether it existed. */
  delete(id: StreamId): boolean {
    if (!this.entries.delete(id)) return false;
    if (compareIds(id, this.maxDeletedId) > 0) this.maxDeletedId = id;
    return true;
  }

  /** Removes entries from the front. Returns how many. */
  trim(trim: StreamTrim, limits?: StreamLimits): number {
    return this.entries.trim(trim, limits);
  }

  group(name: string): ConsumerGroup | undefined {
    return this.#groups[indexOfName(this.#groups, name)];
  }

  /** Adds a group, whose name must be new. */
  addGroup(group: ConsumerGroup): void {
    this.parts?.addGroup(group);
    this.undo?.beforeAdd(group);
    this.listener?.beforeAdd(group);
    group.stream = this;
    this.groupBytes += group.memory();
    insertByName(this.#groups, group);
  }

  /** Returns whether the group existed. */
  removeGroup(name: string): boolean {
    const index = indexOfName(this.#groups, name);
    if (index === -1) return false;
    const group = this.#groups[index] as ConsumerGroup;
    this.parts?.removeGroup(group);
    this.undo?.beforeRemove(group);
    this.listener?.beforeRemove(group);
    this.groupBytes -= group.memory();
    this.#groups.splice(index, 1);
    return true;
  }

  /** Notes that a group has received the entry with this id. */
  noteRead(group: ConsumerGroup, id: StreamId): void {
    if (compareIds(id, group.lastId) <= 0) return;
    const counting =
      group.entriesRead !== UNKNOWN_READ &&
      compareIds(group.lastId, this.entries.first) >= 0 &&
      !this.#hasGapsAfter(group.lastId);
    if (counting) group.entriesRead = countUp(group.entriesRead);
    else if (this.entriesAdded !== 0) group.entriesRead = this.#entriesUpTo(id);
    group.lastId = id;
  }

  /** Number of entries a group has not received yet; undefined if deletions make that unknown. */
  lag(group: ConsumerGroup): number | bigint | undefined {
    if (this.entriesAdded === 0 || this.size === 0) return 0;
    const { first } = this.entries;
    if (compareIds(group.lastId, first) < 0 && compareIds(this.maxDeletedId, first) < 0) {
      return this.size;
    }
    const known = group.entriesRead !== UNKNOWN_READ && !this.#hasGapsAfter(group.lastId);
    const read = known ? group.entriesRead : this.#entriesUpTo(group.lastId);
    return read === UNKNOWN_READ ? undefined : differenceOf(this.entriesAdded, read);
  }

  encoding(): string {
    return 'stream';
  }

  memory(): number {
    const producerBytes = this.producers?.memory() ?? 0;
    return EMPTY_STREAM_BYTES + this.entries.nodes.memory + this.groupBytes + producerBytes;
  }

  track(log: UndoLog): () => Stream {
    const { lastId, maxDeletedId, entriesAdded } = this;
    const nodes = new StreamNodesUndo(log);
    const groups = new StreamGroupsUndo(log, this.#groups);
    this.entries.nodes.undo = nodes;
    this.undo = groups;
    const producers = this.producers && new StreamProducersUndo(log, this.producers);
    this.#producersUndo = producers;
    return () => {
      const stream = Object.assign(new Stream(), { lastId, maxDeletedId, entriesAdded });
      for (const node of nodes.restore(this.entries.nodes.toArray())) stream.entries.adopt(node);
      for (const group of groups.restore()) stream.addGroup(group);
      stream.producers = producers?.restore();
      return stream;
    };
  }

  untrack(): void {
    this.entries.nodes.undo = undefined;
    this.undo = undefined;
    this.#producersUndo?.close();
    this.#producersUndo = undefined;
  }

  copy(): Stream {
    const copy = new Stream(this.entries.copy());
    copy.lastId = this.lastId;
    copy.maxDeletedId = this.maxDeletedId;
    copy.entriesAdded = this.entriesAdded;
    for (const group of this.#groups) copy.addGroup(group.copy());
    copy.producers = this.producers?.copy();
    return copy;
  }

  feed(sink: DigestSink): void {
    feedId(sink, this.lastId);
    feedId(sink, this.maxDeletedId);
    feedInteger(sink, this.entriesAdded);
    sink.number(this.size);
    // Where nodes end affects what an approximate trim removes.
    this.entries.forEachNode(({ first, listpackBytes }) => {
      feedId(sink, first);
      sink.number(listpackBytes);
    });
    this.entries.walk((entry) => {
      feedId(sink, entry.id);
      const fields = entry.fields();
      sink.number(fields.length);
      for (const part of fields) {
        if (typeof part === 'string') sink.text(part);
        else sink.bytes(part);
      }
      return true;
    });
    for (const group of this.#groups) group.feed(sink);
    this.producers?.feed(sink);
  }

  /** Whether an entry at or after `id` may have been deleted individually. */
  #hasGapsAfter(id: StreamId): boolean {
    if (this.size === 0 || isZeroId(this.maxDeletedId)) return false;
    return compareIds(id, this.maxDeletedId) <= 0;
  }

  /** Number of entries added up to the one with this id, or {@link UNKNOWN_READ}. */
  #entriesUpTo(id: StreamId): number | bigint {
    const added = this.entriesAdded;
    if (added === 0) return 0;
    const beforeEnd = compareIds(id, this.lastId);
    if (this.size === 0 && beforeEnd <= 0) return added;
    if (!isZeroId(id) && compareIds(id, this.maxDeletedId) < 0) return UNKNOWN_READ;
    if (beforeEnd >= 0) return beforeEnd === 0 ? added : UNKNOWN_READ;
    const { first } = this.entries;
    const whole = isZeroId(this.maxDeletedId) || compareIds(this.maxDeletedId, first) < 0;
    const beforeFirst = compareIds(id, first);
    if (!whole || beforeFirst > 0) return UNKNOWN_READ;
    const trimmed = differenceOf(added, this.size);
    return beforeFirst < 0 || trimmed < 0 ? trimmed : sumOf(trimmed, 1);
  }
}
