import type { ByteReader } from '../snapshot/byte-reader.ts';
import { type Consumer, ConsumerGroup, type GroupListener, type Pending } from '../stream/group.ts';
import { compareIds, formatId, idAfter, MIN_ID, type StreamId } from '../stream/id.ts';
import { placeOfName } from '../stream/names.ts';
import {
  decodeId,
  decodeInt64,
  decodeTime,
  decodeUint64,
  encodeId,
  encodeInt64,
  encodeUint64,
} from '../stream/snapshot-records.ts';
import type { Stream } from '../stream/stream.ts';
import { demand, MAX_CHANGE_BYTES, MAX_CHANGES, type PatchWriter, type Sender } from './patch.ts';

/** Operations. These numbers are in logs forever. */
export const PUT_GROUP = 6;
export const REMOVE_GROUP = 7;
const PUT_CONSUMER = 8;
const REMOVE_CONSUMER = 9;
const PUT_PENDING = 10;
const REMOVE_PENDING = 11;
export const PUT_RELEASED = 12;

/** Cost of an operation besides its names. */
const GROUP_COST = 256;
const CONSUMER_COST = 256;
const PENDING_COST = 96;

/** Unsent changes of all groups of a stream. */
interface Tally {
  changes: number;
  bytes: number;
}

/** Sends consumer groups one after another, and again those that change. */
export class GroupsSender implements Sender, GroupListener {
  readonly #stream: Stream;
  /** The groups that the target has. */
  readonly #sent: Map<ConsumerGroup, GroupProgress> = new Map();
  /** The groups with something to send. */
  readonly #waiting: Set<ConsumerGroup>;
  readonly #removed: string[] = [];
  readonly #tally: Tally = { changes: 0, bytes: 0 };

  constructor(stream: Stream) {
    this.#stream = stream;
    this.#waiting = new Set(stream.groups);
    stream.listener = this;
  }

  get isValid(): boolean {
    return this.#stream.listener === this;
  }

  get backlog(): number {
    let cost = this.#removed.length * GROUP_COST;
    for (const group of this.#waiting) cost += this.#sent.get(group)?.backlog ?? group.memory();
    return cost;
  }

  beforeAdd(group: ConsumerGroup): void {
    this.#waiting.add(group);
  }

  beforeRemove(group: ConsumerGroup): void {
    this.#waiting.delete(group);
    this.#sent.get(group)?.forget();
    if (this.#sent.delete(group)) this.#removed.push(group.name);
  }

  beforePosition(group: ConsumerGroup): void {
    this.#waiting.add(group);
  }

  beforeConsumer(group: ConsumerGroup, name: string): void {
    this.#sent.get(group)?.noteConsumer(name);
    this.#changed(group);
  }

  beforePending(group: ConsumerGroup, id: StreamId): void {
    this.#sent.get(group)?.notePending(id);
    this.#changed(group);
  }

  write(patch: PatchWriter): void {
    for (let name = this.#removed.at(-1); name !== undefined; name = this.#removed.at(-1)) {
      if (!patch.begin(REMOVE_GROUP, GROUP_COST + name.length)) return;
      patch.into.text(name);
      this.#removed.pop();
    }
    for (const group of this.#waiting) {
      if (!patch.beginPrefix(PUT_GROUP, GROUP_COST + group.name.length)) return;
      patch.into.text(group.name);
      encodeId(group.lastId, patch.into);
      encodeInt64(group.entriesRead, patch.into);
      const progress = this.#sent.get(group) ?? new GroupProgress(group, this.#tally);
      this.#sent.set(group, progress);
      if (!progress.write(patch)) return;
      this.#waiting.delete(group);
    }
  }

  close(): void {
    if (this.isValid) this.#stream.listener = undefined;
    this.#sent.clear();
    this.#waiting.clear();
  }

  #changed(group: ConsumerGroup): void {
    this.#waiting.add(group);
    if (this.#tally.changes > MAX_CHANGES || this.#tally.bytes > MAX_CHANGE_BYTES) this.close();
  }
}

/** Apart from those changed, the target has the consumers and pending entries before two cursors. */
class GroupProgress {
  readonly #group: ConsumerGroup;
  readonly #tally: Tally;
  #nextName = '';
  /** Undefined after the greatest id. */
  #nextId: StreamId | undefined = MIN_ID;
  /** Pending entries that the target has as they are. */
  #sentPending = 0;
  readonly #consumers: Set<string> = new Set();
  readonly #pending: Map<string, StreamId> = new Map();

  constructor(group: ConsumerGroup, tally: Tally) {
    this.#group = group;
    this.#tally = tally;
  }

  get backlog(): number {
    const { consumers, pending } = this.#group;
    const names = consumers.length - placeOfName(consumers, this.#nextName) + this.#consumers.size;
    const ids = Math.max(0, pending.size - this.#sentPending) + this.#pending.size;
    return GROUP_COST + names * CONSUMER_COST + ids * PENDING_COST;
  }

  /** Also beyond the cursor: a pending entry may have brought its consumer to the target. */
  noteConsumer(name: string): void {
    if (this.#consumers.has(name)) return;
    this.#consumers.add(name);
    this.#tally.changes++;
    this.#tally.bytes += name.length;
  }

  notePending(id: StreamId): void {
    if (this.#nextId !== undefined && compareIds(id, this.#nextId) >= 0) return;
    const key = formatId(id.ms, id.seq);
    if (this.#pending.has(key)) return;
    this.#pending.set(key, id);
    this.#tally.changes++;
    if (this.#group.find(id) !== undefined) this.#sentPending--;
  }

  /** The group is gone, and its changes no longer count. */
  forget(): void {
    this.#tally.changes -= this.#consumers.size + this.#pending.size;
    for (const name of this.#consumers) this.#tally.bytes -= name.length;
  }

  /**
   * Returns whether nothing is left. Pending entries go first, so that a consumer has none at the
   * target when it is removed.
   */
  write(patch: PatchWriter): boolean {
    return (
      this.#writeChangedPending(patch) &&
      this.#writeNewPending(patch) &&
      this.#writeConsumers(patch)
    );
  }

  #writeChangedPending(patch: PatchWriter): boolean {
    for (const [key, id] of this.#pending) {
      const pending = this.#group.find(id);
      if (pending !== undefined) {
        if (!this.#putPending(id, pending, patch)) return false;
      } else {
        if (!patch.begin(REMOVE_PENDING, PENDING_COST)) return false;
        encodeId(id, patch.into);
      }
      this.#pending.delete(key);
      this.#tally.changes--;
    }
    return true;
  }

  #writeNewPending(patch: PatchWriter): boolean {
    if (this.#nextId === undefined) return true;
    let fits = true;
    this.#group.forEachPending((id, pending) => {
      fits = this.#putPending(id, pending, patch);
      if (fits) this.#nextId = idAfter(id);
      return fits;
    }, this.#nextId);
    return fits;
  }

  #putPending(
    id: StreamId,
    { consumer, time, count, released }: Pending,
    patch: PatchWriter,
  ): boolean {
    const operation = released === undefined ? PUT_PENDING : PUT_RELEASED;
    if (!patch.begin(operation, PENDING_COST + consumer.name.length)) return false;
    encodeId(id, patch.into);
    if (released === undefined) patch.into.text(consumer.name);
    encodeUint64(released ?? patch.time(time), patch.into);
    encodeUint64(count, patch.into);
    this.#sentPending++;
    return true;
  }

  #writeConsumers(patch: PatchWriter): boolean {
    const { consumers } = this.#group;
    for (let i = placeOfName(consumers, this.#nextName); i < consumers.length; i++) {
      const { name } = consumers[i] as Consumer;
      if (!this.#writeConsumer(name, patch)) return false;
      this.#nextName = `${name}\0`;
    }
    for (const name of this.#consumers) if (!this.#writeConsumer(name, patch)) return false;
    return true;
  }

  #writeConsumer(name: string, patch: PatchWriter): boolean {
    const consumer = this.#group.consumer(name);
    const operation = consumer === undefined ? REMOVE_CONSUMER : PUT_CONSUMER;
    if (!patch.begin(operation, CONSUMER_COST + name.length)) return false;
    patch.into.text(name);
    if (consumer !== undefined) {
      encodeInt64(patch.time(consumer.seenTime), patch.into);
      encodeInt64(patch.time(consumer.activeTime), patch.into);
    }
    if (this.#consumers.delete(name)) {
      this.#tally.changes--;
      this.#tally.bytes -= name.length;
    }
    return true;
  }
}

/** Creates a group or moves it. */
export function putGroup(stream: Stream, from: ByteReader): ConsumerGroup {
  const name = from.text();
  const lastId = decodeId(from);
  const entriesRead = decodeInt64(from);
  const group = stream.group(name) ?? new ConsumerGroup(name, lastId, entriesRead);
  if (group.stream === undefined) stream.addGroup(group);
  group.lastId = lastId;
  group.entriesRead = entriesRead;
  return group;
}

/** Applies an operation on a consumer or a pending entry. */
export function patchGroup(group: ConsumerGroup, operation: number, from: ByteReader): void {
  if (operation === PUT_PENDING) {
    const id = decodeId(from);
    const consumer = consumerOf(group, from.text());
    group.put(id, { consumer, time: Number(decodeUint64(from)), count: decodeUint64(from) });
  } else if (operation === PUT_RELEASED) {
    const id = decodeId(from);
    const released = Number(decodeUint64(from));
    group.release(id, decodeUint64(from), released);
  } else if (operation === REMOVE_PENDING) {
    group.acknowledge(decodeId(from));
  } else if (operation === PUT_CONSUMER) {
    const consumer = consumerOf(group, from.text());
    consumer.seenTime = decodeTime(from);
    consumer.activeTime = decodeTime(from);
  } else {
    demand(operation === REMOVE_CONSUMER, 'an unknown operation');
    const consumer = group.consumer(from.text());
    if (consumer !== undefined) group.removeConsumer(consumer);
  }
}

function consumerOf(group: ConsumerGroup, name: string): Consumer {
  return group.consumer(name) ?? group.addConsumer(name, 0);
}
