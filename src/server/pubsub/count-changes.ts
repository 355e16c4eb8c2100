import type { SubscriptionKind } from '../../commands/pubsub/kinds.ts';
import type { Replica } from '../../replica/replica.ts';
import { KINDS, type SubscriberCount, type Subscriptions } from './subscriptions.ts';

/** If the changed names are longer in all, they are forgotten, and all names are compared instead. */
const MAX_CHANGED_CHARS: number = 256 * 1024;

export type CountSource = Pick<Subscriptions, 'names' | 'count' | 'onChange'>;

/** Finds the numbers of subscribers that differ from those that a reader has been given. */
export class CountChanges {
  readonly #source: CountSource;
  /** What the reader has, by name. */
  readonly #given: Record<SubscriptionKind, Map<string, number>> = {
    channel: new Map(),
    pattern: new Map(),
    shard: new Map(),
  };
  readonly #changed: (readonly [SubscriptionKind, string])[] = [];
  #changedChars: number = Number.POSITIVE_INFINITY;
  /** The nodes whose subscribers were counted. */
  #connected: readonly number[] = [];

  constructor(source: CountSource) {
    this.#source = source;
    source.onChange((kind, name) => {
      this.#changedChars += name.length + 1;
      if (this.#changedChars <= MAX_CHANGED_CHARS) this.#changed.push([kind, name]);
    });
  }

  /** A client has come or gone. {@link take} also notices nodes that have. */
  get hasAny(): boolean {
    return this.#changedChars > 0;
  }

  /** All that the reader has. */
  get given(): SubscriberCount[] {
    return KINDS.flatMap((kind) =>
      [...this.#given[kind]].map(([name, count]) => [kind, name, count] as const),
    );
  }

  /** The reader has got these from elsewhere, and no others. */
  startFrom(counts: readonly SubscriberCount[]): void {
    for (const kind of KINDS) this.#given[kind].clear();
    for (const [kind, name, count] of counts) this.#given[kind].set(name, count);
    this.#changedChars = Number.POSITIVE_INFINITY;
  }

  /** What the reader must be given now. */
  take(replica: Replica): SubscriberCount[] {
    const isWhole = this.#linksChanged(replica) || this.#changedChars > MAX_CHANGED_CHARS;
    const changes: SubscriberCount[] = [];
    for (const [kind, name] of isWhole ? this.#allNames() : this.#changed) {
      const given = this.#given[kind];
      const count = this.#source.count(kind, name);
      if (count === (given.get(name) ?? 0)) continue;
      if (count === 0) given.delete(name);
      else given.set(name, count);
      changes.push([kind, name, count]);
    }
    this.#changed.length = 0;
    this.#changedChars = 0;
    return changes;
  }

  #allNames(): (readonly [SubscriptionKind, string])[] {
    return KINDS.flatMap((kind) =>
      [...this.#given[kind].keys(), ...this.#source.names(kind)].map(
        (name) => [kind, name] as const,
      ),
    );
  }

  #linksChanged({ peers }: Replica): boolean {
    const before = this.#connected;
    const now: number[] = [];
    for (const { id, connected } of peers.all()) if (connected) now.push(id);
    this.#connected = now;
    return now.length !== before.length || now.some((id, i) => id !== before[i]);
  }
}
