import type { Message } from '../../../keyspace/outbox.ts';
import type { SubscriberReport } from '../../../replica/links/published.ts';
import type { SubscriberCount, Subscriptions } from '../../../server/pubsub/subscriptions.ts';

/** On a leader: what the clients of one gateway have subscribed to. It adds them to the group's counts. */
export class GatewaySubscribers {
  readonly #all: Subscriptions;
  /** By kind and name. */
  readonly #counts: Map<string, SubscriberCount> = new Map();

  constructor(all: Subscriptions) {
    this.#all = all;
  }

  heard({ isWhole, counts }: SubscriberReport): void {
    if (isWhole) this.clear();
    for (const count of counts as readonly SubscriberCount[]) this.#set(count);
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
