import type { DigestSink } from '../collection.ts';
import { flat } from '../flat.ts';
import { DeliveryIndex } from './delivery-index.ts';
import { feedId, feedInteger, type StreamId, sumOf, type Uint64 } from './id.ts';
import { getUint64, ID_WORDS, idAt, setUint64 } from './id-list.ts';
import { type ChunkWatch, IdTable, type Place } from './id-table.ts';
import { indexOfName, insertByName } from './names.ts';

/** Words of a pending entry after those of its id: the consumer's slot, and two integers. */
const SLOT: number = ID_WORDS;
const TIME: number = ID_WORDS + 1;
const COUNT: number = ID_WORDS + 3;
export const PENDING_WORDS = 5;
/** The slot of a released entry, which has its place in the order of release instead of a time. */
const NO_SLOT = 0xffffffff;

/** Measured bytes besides names: of a group, a consumer, and a pending entry in both their tables. */
const GROUP_BYTES = 1300;
const CONSUMER_BYTES = 750;
const PENDING_BYTES = 80;

/** An unknown number of entries read. */
export const UNKNOWN_READ = -1;

const MAX_INT64: bigint = 2n ** 63n - 1n;

/** One more, but never more than a signed 64-bit integer holds. */
export function countUp(count: Uint64): Uint64 {
  return count === MAX_INT64 ? count : sumOf(count, 1);
}

/** An unacknowledged entry: the consumer that last got it, when (in ms), and the number of deliveries. */
export interface Pending {
  readonly consumer: Consumer;
  readonly time: number;
  readonly count: Uint64;
  /**
   * Set while XNACK has released it: entries with lower numbers are claimed first. Its consumer is then
   * {@link ConsumerGroup.nobody}, and its time 0.
   */
  readonly released?: number;
}

/** Whether it may be claimed by id at `now`. */
export function isIdle({ time, released }: Pending, now: number, minIdle: number): boolean {
  return released !== undefined || now - time >= minIdle;
}

/** What a consumer has besides its pending entries. */
export interface ConsumerFacts {
  readonly name: string;
  /** Its number in the group. */
  readonly slot: number;
  readonly seenTime: number;
  readonly activeTime: number;
}

const NOBODY: ConsumerFacts = { name: '', slot: NO_SLOT, seenTime: 0, activeTime: -1 };

export class Consumer implements ConsumerFacts {
  readonly name: string;
  readonly slot: number;
  /** Ids of the entries it has not acknowledged. Changed only by its group. */
  readonly pending: IdTable;
  readonly #group: ConsumerGroup;
  #seenTime: number;
  #activeTime: number;

  constructor(group: ConsumerGroup, facts: ConsumerFacts, pending: IdTable = new IdTable(0)) {
    this.#group = group;
    this.name = facts.name;
    this.slot = facts.slot;
    this.#seenTime = facts.seenTime;
    this.#activeTime = facts.activeTime;
    this.pending = pending;
  }

  /** When it last called, in ms since the epoch. */
  get seenTime(): number {
    return this.#seenTime;
  }

  set seenTime(time: number) {
    this.#group.beforeConsumer(this);
    this.#seenTime = time;
  }

  /** When it last received entries; -1: never. */
  get activeTime(): number {
    return this.#activeTime;
  }

  set activeTime(time: number) {
    this.#group.beforeConsumer(this);
    this.#activeTime = time;
  }

  /** Visits pending ids in order from `from` on until `visit` returns false; it must change nothing. */
  forEachPending(visit: (id: StreamId) => boolean, from?: StreamId): void {
    this.pending.walk((words, at) => visit(idAt(words, at)), from);
  }
}

/** Snapshots that hold the group in parts are told of changes in advance. */
export interface GroupWatch extends ChunkWatch {
  /** The group's own data is about to change. */
  beforeGroup(): void;
  /** A consumer is about to be added to a slot or removed from it. */
  beforeSlot(slot: number): void;
  /** The consumer in a slot is about to change. */
  beforeConsumer(slot: number): void;
}

/** Told in advance of changes that may have to be rolled back. */
export interface GroupUndo {
  /** The last id or the number of entries read is about to change. */
  beforePosition(group: ConsumerGroup): void;
  /** A consumer is about to be added, changed or removed. */
  beforeConsumer(group: ConsumerGroup, name: string): void;
  /** The same for a pending entry. */
  beforePending(group: ConsumerGroup, id: StreamId): void;
}

/** A copy to another Raft group is told of the same, and of groups that come and go. */
export interface GroupListener extends GroupUndo {
  beforeAdd(group: ConsumerGroup): void;
  beforeRemove(group: ConsumerGroup): void;
}

/** What a group needs of its stream. */
export interface GroupOwner {
  /** Memory of all its groups, which these keep up to date. */
  groupBytes: number;
  readonly undo: GroupUndo | undefined;
  readonly listener: GroupListener | undefined;
}

/** A consumer group: how far it has read, and what its consumers have not acknowledged. */
export class ConsumerGroup {
  readonly name: string;
  /** Set when it is added to a stream. */
  stream: GroupOwner | undefined = undefined;
  #consumerBytes = 0;
  #lastId: StreamId;
  #entriesRead: number | bigint;
  #parts: GroupWatch | undefined = undefined;
  readonly #pending: IdTable;
  /** In name order. */
  readonly #consumers: Consumer[] = [];
  /** Made when first needed. Not part of the state, nor of {@link memory}: it only saves searches. */
  #deliveries: DeliveryIndex | undefined = undefined;
  /** Consumers by slot. Free slots are reused. */
  readonly #slots: (Consumer | undefined)[] = [];
  #nobody: Consumer | undefined = undefined;

  constructor(
    name: string,
    lastId: StreamId,
    entriesRead: number | bigint,
    pending: IdTable = new IdTable(PENDING_WORDS),
  ) {
    this.name = flat(name);
    this.#lastId = lastId;
    this.#entriesRead = entriesRead;
    this.#pending = pending;
  }

  /** Id of the last entry delivered. */
  get lastId(): StreamId {
    return this.#lastId;
  }

  set lastId(id: StreamId) {
    this.#parts?.beforeGroup();
    this.stream?.undo?.beforePosition(this);
    this.stream?.listener?.beforePosition(this);
    this.#lastId = id;
  }

  /** Number of entries up to that one, including deleted ones; or {@link UNKNOWN_READ}. */
  get entriesRead(): number | bigint {
    return this.#entriesRead;
  }

  set entriesRead(count: number | bigint) {
    this.#parts?.beforeGroup();
    this.stream?.undo?.beforePosition(this);
    this.stream?.listener?.beforePosition(this);
    this.#entriesRead = count;
  }

  /** Set once a snapshot holds the stream in parts. */
  get parts(): GroupWatch | undefined {
    return this.#parts;
  }

  set parts(parts: GroupWatch | undefined) {
    this.#parts = parts;
    this.#pending.watch = parts;
  }

  /** The consumers in name order. */
  get consumers(): readonly Consumer[] {
    return this.#consumers;
  }

  /** Ids of all pending entries. */
  get pending(): Pick<IdTable, 'size' | 'first' | 'last' | 'chunks' | 'countBetween'> {
    return this.#pending;
  }

  /** Holds the released entries. It is not among the consumers. */
  get nobody(): Consumer {
    this.#nobody ??= new Consumer(this, NOBODY);
    return this.#nobody;
  }

  get releasedCount(): number {
    return this.#nobody?.pending.size ?? 0;
  }

  /** Makes an entry pending without an owner, to be claimed after those released before. */
  release(id: StreamId, count: Uint64, released: number = this.#lastReleased() + 1): void {
    this.put(id, { consumer: this.nobody, time: 0, count, released });
  }

  #lastReleased(): number {
    return this.releasedCount === 0 ? 0 : this.deliveries().lastReleased();
  }

  /** In the order of their release. */
  releasedIds(): StreamId[] {
    return this.releasedCount === 0
      ? []
      : [...this.deliveries().idsUpTo(0)].slice(0, this.releasedCount);
  }

  consumer(name: string): Consumer | undefined {
    return this.#consumers[indexOfName(this.#consumers, name)];
  }

  /** Adds a new consumer, last seen at `time`. */
  addConsumer(name: string, time: number): Consumer {
    this.stream?.undo?.beforeConsumer(this, name);
    this.stream?.listener?.beforeConsumer(this, name);
    const free = this.#slots.indexOf(undefined);
    const slot = free === -1 ? this.#slots.length : free;
    const facts = { name: flat(name), slot, seenTime: time, activeTime: -1 };
    const consumer = new Consumer(this, facts);
    this.#insertConsumer(consumer);
    return consumer;
  }

  /** The times of a consumer are about to change. */
  beforeConsumer({ slot, name }: Consumer): void {
    this.#parts?.beforeConsumer(slot);
    this.stream?.undo?.beforeConsumer(this, name);
    this.stream?.listener?.beforeConsumer(this, name);
  }

  /** The consumer in a slot. */
  inSlot(slot: number): Consumer | undefined {
    return this.#slots[slot];
  }

  /**
   * Restores the consumers of a group that was created with its pending entries. Returns whether
   * every entry belongs to a consumer.
   */
  restoreConsumers(consumers: readonly ConsumerFacts[]): boolean {
    for (const facts of consumers) this.#insertConsumer(new Consumer(this, facts));
    let isOwned = true;
    this.#pending.walk((words, at) => {
      const { ms, seq } = idAt(words, at);
      const owner = isReleased(words, at) ? this.nobody : this.#slots[words[at + SLOT] as number];
      owner?.pending.add(ms, seq);
      isOwned = owner !== undefined;
      return isOwned;
    });
    return isOwned;
  }

  /** Removes a consumer with all its pending entries. Returns how many there were. */
  removeConsumer(consumer: Consumer): number {
    const { size } = consumer.pending;
    while (consumer.pending.size > 0) this.acknowledge(consumer.pending.last);
    this.stream?.undo?.beforeConsumer(this, consumer.name);
    this.stream?.listener?.beforeConsumer(this, consumer.name);
    this.#consumerBytes -= consumerMemory(consumer);
    this.#grew(-consumerMemory(consumer));
    this.#parts?.beforeSlot(consumer.slot);
    this.#slots[consumer.slot] = undefined;
    this.#consumers.splice(indexOfName(this.#consumers, consumer.name), 1);
    return size;
  }

  find(id: StreamId): Pending | undefined {
    const place = this.#pending.find(id.ms, id.seq);
    return place === undefined ? undefined : this.#read(place.words, place.at);
  }

  /** Makes an entry pending, or updates one that is. */
  put(id: StreamId, pending: Pending): void {
    const { consumer } = pending;
    this.stream?.undo?.beforePending(this, id);
    this.stream?.listener?.beforePending(this, id);
    let place = this.#pending.edit(id.ms, id.seq);
    if (place === undefined) {
      place = this.#pending.add(id.ms, id.seq);
      this.#grew(PENDING_BYTES);
      consumer.pending.add(id.ms, id.seq);
    } else {
      this.#deliveries?.remove(place.words, place.at);
      const owner = this.#owner(place.words, place.at);
      if (owner !== consumer) {
        owner.pending.remove(id.ms, id.seq);
        consumer.pending.add(id.ms, id.seq);
      }
    }
    write(place, pending);
    this.#deliveries?.add(place.words, place.at);
  }

  /** The pending entries by the time of their last delivery. */
  deliveries(): Pick<DeliveryIndex, 'countUpTo' | 'idsUpTo' | 'lastReleased'> {
    if (this.#deliveries !== undefined) return this.#deliveries;
    const index = new DeliveryIndex(TIME, isReleased);
    this.#pending.walk((words, at) => {
      index.add(words, at);
      return true;
    });
    this.#deliveries = index;
    return index;
  }

  /** Returns whether the entry was pending. */
  acknowledge(id: StreamId): boolean {
    const place = this.#pending.find(id.ms, id.seq);
    if (place === undefined) return false;
    this.stream?.undo?.beforePending(this, id);
    this.stream?.listener?.beforePending(this, id);
    this.#grew(-PENDING_BYTES);
    this.#deliveries?.remove(place.words, place.at);
    this.#owner(place.words, place.at).pending.remove(id.ms, id.seq);
    return this.#pending.remove(id.ms, id.seq);
  }

  /** Visits pending entries in order until `visit` returns false. `visit` must change nothing. */
  forEachPending(visit: (id: StreamId, pending: Pending) => boolean, from?: StreamId): void {
    this.#pending.walk((words, at) => visit(idAt(words, at), this.#read(words, at)), from);
  }

  copy(): ConsumerGroup {
    const copy = new ConsumerGroup(this.name, this.lastId, this.entriesRead, this.#pending.copy());
    for (const consumer of this.#consumers) {
      copy.#insertConsumer(new Consumer(copy, consumer, consumer.pending.copy()));
    }
    if (this.#nobody !== undefined)
      copy.#nobody = new Consumer(copy, NOBODY, this.#nobody.pending.copy());
    return copy;
  }

  /** Approximate size in bytes. */
  memory(): number {
    return (
      GROUP_BYTES + this.name.length + this.#consumerBytes + this.#pending.size * PENDING_BYTES
    );
  }

  feed(sink: DigestSink): void {
    sink.text(this.name);
    feedId(sink, this.lastId);
    feedInteger(sink, this.entriesRead);
    sink.number(this.#consumers.length);
    for (const { name, seenTime, activeTime } of this.#consumers) {
      sink.text(name);
      sink.number(seenTime);
      sink.number(activeTime);
    }
    sink.number(this.#pending.size);
    this.forEachPending((id, { consumer, time, count }) => {
      feedId(sink, id);
      sink.text(consumer.name);
      sink.number(time);
      feedInteger(sink, count);
      return true;
    });
    for (const id of this.releasedIds()) feedId(sink, id);
  }

  #insertConsumer(consumer: Consumer): void {
    this.#parts?.beforeSlot(consumer.slot);
    while (this.#slots.length < consumer.slot) this.#slots.push(undefined);
    this.#slots[consumer.slot] = consumer;
    insertByName(this.#consumers, consumer);
    this.#consumerBytes += consumerMemory(consumer);
    this.#grew(consumerMemory(consumer));
  }

  #grew(bytes: number): void {
    if (this.stream !== undefined) this.stream.groupBytes += bytes;
  }

  #owner(words: Uint32Array, at: number): Consumer {
    if (isReleased(words, at)) return this.nobody;
    // Every other pending entry belongs to a consumer, and is removed with it.
    return this.#slots[words[at + SLOT] as number] as Consumer;
  }

  #read(words: Uint32Array, at: number): Pending {
    const consumer = this.#owner(words, at);
    const time = Number(getUint64(words, at + TIME));
    const count = getUint64(words, at + COUNT);
    return isReleased(words, at)
      ? { consumer, time: 0, count, released: time }
      : { consumer, time, count };
  }
}

function consumerMemory({ name }: Consumer): number {
  return CONSUMER_BYTES + name.length;
}

function isReleased(words: Uint32Array, at: number): boolean {
  return words[at + SLOT] === NO_SLOT;
}

function write({ words, at }: Place, { consumer, time, count, released }: Pending): void {
  words[at + SLOT] = consumer.slot;
  setUint64(words, at + TIME, released ?? time);
  setUint64(words, at + COUNT, count);
}
