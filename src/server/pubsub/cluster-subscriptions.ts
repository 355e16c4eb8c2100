import type { LocalSubscriptions } from '../../commands/local.ts';
import type { SubscriptionKind } from '../../commands/pubsub/kinds.ts';
import type { Message } from '../../keyspace/outbox.ts';
import type { SubscriberReport } from '../../replica/links/published.ts';
import type { Session } from '../session/session.ts';
import { type CountListener, type SubscriberCount, Subscriptions } from './subscriptions.ts';

/** The subscribers of all groups: those of this one, and those that the other leaders have reported. */
export class ClusterSubscriptions implements LocalSubscriptions {
  readonly #group: Subscriptions;
  /** It has no clients. Each other group takes the place of a node. */
  readonly #others: Subscriptions = new Subscriptions({
    changed: () => {},
    isThere: () => true,
    areAskedToo: () => false,
  });
  readonly #reporting: Set<string> = new Set();

  constructor(group: Subscriptions) {
    this.#group = group;
  }

  heard(group: string, { isWhole, counts }: SubscriberReport): void {
    this.#reporting.add(group);
    this.#others.heard(group, counts as readonly SubscriberCount[], isWhole);
  }

  /** The group has left the cluster, or cannot be reached. */
  forget(group: string): void {
    if (this.#reporting.delete(group)) this.#others.heard(group, [], true);
  }

  onChange(listener: CountListener): void {
    this.#group.onChange(listener);
    this.#others.onChange(listener);
  }

  begin(session: Session, kind: SubscriptionKind, names: readonly string[]): void {
    this.#group.begin(session, kind, names);
  }

  end(session: Session, kind: SubscriptionKind, names: readonly string[]): void {
    this.#group.end(session, kind, names);
  }

  own(): null {
    return null;
  }

  names(kind: SubscriptionKind): readonly string[] {
    return this.#group.names(kind).concat(this.#onlyElsewhere(kind));
  }

  nameCount(kind: SubscriptionKind): number {
    return this.#group.nameCount(kind) + this.#onlyElsewhere(kind).length;
  }

  #onlyElsewhere(kind: SubscriptionKind): string[] {
    return this.#others.names(kind).filter((name) => this.#group.count(kind, name) === 0);
  }

  count(kind: SubscriptionKind, name: string): number {
    return this.#group.count(kind, name) + this.#others.count(kind, name);
  }

  receivers(message: Message): number {
    const here = this.#group.receivers(message);
    return this.#reporting.size === 0 ? here : here + this.#others.receivers(message);
  }
}
