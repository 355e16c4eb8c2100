import type { Message } from '../../../keyspace/outbox.ts';
import type { SubscriberReport } from '../../../replica/links/published.ts';
import {
  KINDS,
  type SubscriberCount,
  type Subscriptions,
} from '../../../server/pubsub/subscriptions.ts';

/** On a leader: what the clients of one gateway have subscribed to. It adds them to the group's counts. */
export class GatewaySubscribers {
  readonly #all: Subscriptions;
  /** By kind and name. */
  readonly #counts: Map<string, SubscriberCount> = new Map();

  constructor(all: Subscriptions) {
    this.#all = all;
  }

  /** Returns false if the report is malformed. */
  heard(report: SubscriberReport): boolean {
    const counts = report.counts as readonly SubscriberCount[];
    if (!counts.every(([kind, , count]) => KINDS.includes(kind) && count >>> 0 === count))
      return false;
    if (report.isWhole) this.clear();
    for (const count of counts) this.#set(count);
    return true;
  }

  clear(): void {
    for (const [kind, name] of [...this.#counts.values()]) this.#set([kind, name, 0]);
  }

  #set(count: SubscriberCount): void {
    const [kind, name, now] = count;
    const before = this.#counts.get(kind + name)?.[2] ?? 0;
    if (now > 0) this.#counts.set(kind + name, count);
    else this.#counts.delete(kind + name);
    this.#all.setAtGateways([kind, name, this.#all.atGateways(kind, name) + now - before]);
  }

  wants({ kind, channel }: Message): boolean {
    if (this.#counts.size === 0) return false;
    if (this.#counts.has(kind + channel)) return true;
    if (kind === 'shard') return false;
    return this.#all.patternsFor(channel).some((pattern) => this.#counts.has(`pattern${pattern}`));
  }
}
