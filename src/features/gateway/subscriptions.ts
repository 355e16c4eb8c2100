import type { SubscriptionKind } from '../../commands/pubsub/kinds.ts';
import { subscriberFrames } from '../../replica/links/published.ts';
import type { Core } from '../../server/feature.ts';
import type { GroupLink } from '../sharding/proxy/group-link.ts';

/** Milliseconds for which a gateway goes on watching the groups after its last listener has gone. */
const LINGER = 10_000;

type Parts = Pick<Core, 'pubsub' | 'now' | 'later'>;

/** Tells the leaders what a gateway's clients have subscribed to, so that they send those messages. */
export class SubscriberReports {
  readonly #host: Parts;
  readonly #links: () => readonly GroupLink[];
  /** What the leaders have yet to hear of, by kind and name. */
  readonly #changed: Map<string, readonly [SubscriptionKind, string]> = new Map();
  #neededAt: number = Number.NEGATIVE_INFINITY;

  constructor(host: Parts, links: () => readonly GroupLink[]) {
    this.#host = host;
    this.#links = links;
    host.pubsub.subscriptions.onChange((kind, name) => {
      if (this.#changed.size === 0) host.later(() => this.flush());
      this.#changed.set(kind + name, [kind, name]);
    });
  }

  /** Whether a client listens for messages or for changes of key prefixes, or has until a moment ago. */
  get isWatching(): boolean {
    const { subscriptions, tracking } = this.#host.pubsub;
    const now = this.#host.now();
    if (!subscriptions.isEmpty || tracking.counts().prefixes > 0) this.#neededAt = now;
    return now - this.#neededAt < LINGER;
  }

  flush(): void {
    if (this.#changed.size === 0) return;
    const { subscriptions } = this.#host.pubsub;
    const counts = [...this.#changed.values()].map(
      ([kind, name]) => [kind, name, subscriptions.count(kind, name)] as const,
    );
    this.#changed.clear();
    const frames = [...subscriberFrames({ isWhole: false, counts })];
    for (const link of this.#links()) link.tellFrames(frames);
  }

  /** A new connection knows nothing of the earlier one's subscribers. */
  tellAll(link: GroupLink): void {
    const counts = this.#host.pubsub.subscriptions.counts();
    if (counts.length > 0) link.tellFrames(subscriberFrames({ isWhole: true, counts }));
  }
}
