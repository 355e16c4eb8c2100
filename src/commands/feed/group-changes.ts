import type { ConsumerGroup, GroupListener, Pending } from '../../keyspace/stream/group.ts';
import type { StreamId } from '../../keyspace/stream/id.ts';
import type { Stream } from '../../keyspace/stream/stream.ts';
import type { Call } from '../command.ts';
import { idReply } from '../stream/replies.ts';

/**
 * Replicas may lack XNACK, so they get an XCLAIM for the consumer "" that ends in these words. Redis
 * ignores the IDLE, and makes the entries as idle as they can be. balsa releases them.
 */
export const RELEASE_MARK: readonly string[] = ['IDLE', '0', 'TIME', '0'];

interface OfGroup {
  hasMoved: boolean;
  readonly consumers: string[];
  readonly ids: StreamId[];
}

/** Notes what one command does to the consumer groups of a stream. */
export class GroupChanges implements GroupListener {
  readonly #key: string;
  readonly #stream: Stream;
  /** That of a slot move, which must go on hearing. */
  readonly #other: GroupListener | undefined;
  readonly #groups: Map<ConsumerGroup, OfGroup> = new Map();

  constructor(key: string, stream: Stream) {
    this.#key = key;
    this.#stream = stream;
    this.#other = stream.listener;
    stream.listener = this;
  }

  close(): void {
    this.#stream.listener = this.#other;
  }

  beforePosition(group: ConsumerGroup): void {
    this.#other?.beforePosition(group);
    this.#of(group).hasMoved = true;
  }

  beforeConsumer(group: ConsumerGroup, name: string): void {
    this.#other?.beforeConsumer(group, name);
    if (group.consumer(name) === undefined) this.#of(group).consumers.push(name);
  }

  beforePending(group: ConsumerGroup, id: StreamId): void {
    this.#other?.beforePending(group, id);
    this.#of(group).ids.push(id);
  }

  beforeAdd(group: ConsumerGroup): void {
    this.#other?.beforeAdd(group);
  }

  beforeRemove(group: ConsumerGroup): void {
    this.#other?.beforeRemove(group);
  }

  send(call: Call): void {
    const key = this.#key;
    for (const [group, { hasMoved, consumers, ids }] of this.#groups) {
      for (const name of consumers) call.send(['XGROUP', 'CREATECONSUMER', key, group.name, name]);
      this.#sendPending(call, group, ids);
      if (hasMoved) call.send(['XGROUP', 'SETID', key, ...positionOf(group)]);
    }
  }

  /** Entries that were delivered together share a command. */
  #sendPending(call: Call, group: ConsumerGroup, ids: readonly StreamId[]): void {
    const acknowledged: string[] = [];
    const runs: { readonly pending: Pending; readonly ids: string[] }[] = [];
    for (const id of ids) {
      const pending = group.find(id);
      const last = runs.at(-1);
      if (pending === undefined) acknowledged.push(idReply(id));
      else if (last !== undefined && isSame(last.pending, pending)) last.ids.push(idReply(id));
      else runs.push({ pending, ids: [idReply(id)] });
    }
    if (acknowledged.length > 0) call.send(['XACK', this.#key, group.name, ...acknowledged]);
    for (const run of runs) {
      const { consumer, time, count, released } = run.pending;
      const options = ['TIME', String(time), 'RETRYCOUNT', String(count), 'FORCE', 'JUSTID'];
      if (released !== undefined) options.push(...RELEASE_MARK);
      call.send(['XCLAIM', this.#key, group.name, consumer.name, '0', ...run.ids, ...options]);
    }
  }

  #of(group: ConsumerGroup): OfGroup {
    const changes = this.#groups.get(group) ?? { hasMoved: false, consumers: [], ids: [] };
    this.#groups.set(group, changes);
    return changes;
  }
}

/** A group's name and place, as XGROUP CREATE and SETID take them. */
export function positionOf({ name, lastId, entriesRead }: ConsumerGroup): string[] {
  return [name, idReply(lastId), 'ENTRIESREAD', String(entriesRead)];
}

function isSame(a: Pending, b: Pending): boolean {
  return a.consumer === b.consumer && a.time === b.time && a.count === b.count;
}
