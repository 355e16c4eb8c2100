import { fail } from '../../base/assert.ts';
import type { UndoLog } from '../undo/undoable.ts';
import type { ConsumerGroup, GroupUndo } from './group.ts';
import { compareParts, type StreamId } from './id.ts';
import type { StreamNode } from './node.ts';
import { type HeldReceipt, type ProducerFacts, Producers, receiptBytes } from './producers.ts';

/** Records changes to the nodes of a stream, from which the earlier nodes can be rebuilt. */
export class StreamNodesUndo {
  readonly #log: UndoLog;
  /** Each edited or removed node as it was; null for one that was added. */
  readonly #originals: Map<StreamNode, StreamNode | null> = new Map();

  constructor(log: UndoLog) {
    this.#log = log;
  }

  beforeAdd(node: StreamNode): void {
    this.#originals.set(node, null);
  }

  beforeEdit(node: StreamNode): void {
    if (!this.#originals.has(node)) this.#keep(node, node.copy());
  }

  beforeRemove(node: StreamNode): void {
    const original = this.#originals.get(node);
    if (original === null) this.#originals.delete(node);
    else if (original === undefined) this.#keep(node, node);
  }

  /** Copies of the nodes as they were, in order. */
  restore(current: readonly StreamNode[]): StreamNode[] {
    const nodes = current.filter((node) => !this.#originals.has(node));
    for (const node of this.#originals.values()) if (node !== null) nodes.push(node);
    nodes.sort((a, b) => compareParts(a.firstMs, a.firstSeq, b.firstMs, b.firstSeq));
    return nodes.map((node) => node.copy());
  }

  #keep(node: StreamNode, original: StreamNode): void {
    this.#originals.set(node, original);
    this.#log.retain(node.memory);
  }
}

/** Bytes of a recorded id with the facts of its delivery. */
const PENDING_BYTES = 100;
/** After many changes for its size a group is copied, which is far more compact than more records. */
const MIN_RECORDS = 64;
const COPIED_BYTES_PER_RECORD = 2000;

/**
 * Records changes to the groups of a stream. A rollback works on copies: a snapshot being written
 * may still need the groups as they are.
 */
export class StreamGroupsUndo implements GroupUndo {
  readonly #log: UndoLog;
  readonly #current: readonly ConsumerGroup[];
  #rewound: Map<string, ConsumerGroup> | undefined = undefined;
  /** Number of pending entries recorded for each group; Infinity once it is copied whole. */
  readonly #recorded: Map<ConsumerGroup, number> = new Map();
  /** Only the first position of a group is needed, and one read moves it for every entry. */
  #lastMoved: ConsumerGroup | undefined = undefined;

  constructor(log: UndoLog, current: readonly ConsumerGroup[]) {
    this.#log = log;
    this.#current = current;
  }

  get #groups(): Map<string, ConsumerGroup> {
    this.#rewound ??= new Map(this.#current.map((group) => [group.name, group.copy()]));
    return this.#rewound;
  }

  beforeAdd({ name }: ConsumerGroup): void {
    this.#log.record(0, () => this.#groups.delete(name));
  }

  beforeRemove(group: ConsumerGroup): void {
    if (!this.#isCopied(group)) this.#recordWhole(group);
  }

  beforePosition(group: ConsumerGroup): void {
    if (group === this.#lastMoved || this.#isCopied(group)) return;
    this.#lastMoved = group;
    const { lastId, entriesRead } = group;
    this.#log.record(0, () => {
      const copy = this.#copyOf(group);
      copy.lastId = lastId;
      copy.entriesRead = entriesRead;
    });
  }

  beforeConsumer(group: ConsumerGroup, name: string): void {
    if (this.#isCopied(group)) return;
    const { seenTime, activeTime = -1 } = group.consumer(name) ?? {};
    this.#log.record(name.length, () => {
      const copy = this.#copyOf(group);
      const consumer = copy.consumer(name) ?? copy.addConsumer(name, 0);
      if (seenTime === undefined) {
        copy.removeConsumer(consumer);
      } else {
        consumer.seenTime = seenTime;
        consumer.activeTime = activeTime;
      }
    });
  }

  beforePending(group: ConsumerGroup, id: StreamId): void {
    if (this.#isCopied(group)) return;
    const recorded = this.#recorded.get(group) ?? 0;
    if (recorded > MIN_RECORDS && recorded * COPIED_BYTES_PER_RECORD > group.memory()) {
      this.#recorded.set(group, Number.POSITIVE_INFINITY);
      this.#recordWhole(group.copy());
      return;
    }
    this.#recorded.set(group, recorded + 1);
    const pending = group.find(id);
    this.#log.record(PENDING_BYTES, () => {
      const copy = this.#copyOf(group);
      if (pending === undefined) {
        copy.acknowledge(id);
      } else if (pending.released !== undefined) {
        copy.release(id, pending.count, pending.released);
      } else {
        const consumer =
          copy.consumer(pending.consumer.name) ?? fail('a consumer is restored before its entries');
        copy.put(id, { ...pending, consumer });
      }
    });
  }

  /** Copies of the groups as they were, once the log is undone. */
  restore(): Iterable<ConsumerGroup> {
    return this.#groups.values();
  }

  #isCopied(group: ConsumerGroup): boolean {
    return this.#recorded.get(group) === Number.POSITIVE_INFINITY;
  }

  /** `group` must not change afterwards. */
  #recordWhole(group: ConsumerGroup): void {
    this.#log.record(group.memory(), () => this.#groups.set(group.name, group.copy()));
  }

  #copyOf({ name }: ConsumerGroup): ConsumerGroup {
    return this.#groups.get(name) ?? fail('a group is restored before its content');
  }
}

/** Keeps the receipts that are removed. Those that are added have later places. */
export class StreamProducersUndo {
  readonly #log: UndoLog;
  readonly #current: Producers;
  readonly #facts: ProducerFacts;
  readonly #end: number;
  readonly #removed: HeldReceipt[] = [];

  constructor(log: UndoLog, current: Producers) {
    this.#log = log;
    this.#current = current;
    this.#facts = current.facts;
    this.#end = current.nextPlace;
    current.listeners.add(this.#keep);
  }

  close(): void {
    this.#current.listeners.delete(this.#keep);
  }

  /** A copy of the producers as they were. */
  restore(): Producers {
    const left = [...this.#current.from(0)].filter(({ place }) => place < this.#end);
    const receipts = left.concat(this.#removed).sort((a, b) => a.place - b.place);
    return Producers.of(this.#facts, receipts);
  }

  readonly #keep = (receipt: HeldReceipt): void => {
    if (receipt.place >= this.#end) return;
    this.#removed.push(receipt);
    this.#log.retain(receiptBytes(receipt));
  };
}
