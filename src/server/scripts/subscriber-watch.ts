import { NO_TERM, type Term } from '../../base/ids.ts';
import type { SubscriptionKind } from '../../commands/pubsub/kinds.ts';
import { loggedCounts, SET_SUBSCRIBERS } from '../../commands/scripting/subscribers.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import type { Subscriptions } from '../pubsub/subscriptions.ts';

const KINDS: readonly SubscriptionKind[] = ['channel', 'pattern', 'shard'];
/** If the changed names are longer in all, they are forgotten, and all names are compared instead. */
const MAX_CHANGED_CHARS: number = 256 * 1024;
/** An entry ends with the name that makes it longer. */
const MAX_ENTRY_CHARS: number = 256 * 1024;

/** Appends the changes in numbers of subscribers, but only when a script may ask for them. */
export class SubscriberWatch {
  readonly #subscriptions: Subscriptions;
  /** What the log says, including entries that are not applied yet. */
  readonly #logged: Record<SubscriptionKind, Map<string, number>> = {
    channel: new Map(),
    pattern: new Map(),
    shard: new Map(),
  };
  readonly #changed: (readonly [SubscriptionKind, string])[] = [];
  #changedChars = 0;
  #term: Term = NO_TERM;
  /** The nodes whose subscribers were counted. */
  #connected: readonly number[] = [];

  constructor(subscriptions: Subscriptions) {
    this.#subscriptions = subscriptions;
    subscriptions.onChange = (kind, name) => {
      this.#changedChars += name.length + 1;
      if (this.#changedChars <= MAX_CHANGED_CHARS) this.#changed.push([kind, name]);
    };
  }

  /** All entries of earlier terms are applied. */
  update(replica: Replica): void {
    const isNewTerm = replica.raft.term !== this.#term;
    if (isNewTerm) this.#beginTerm(replica);
    const isWhole =
      this.#linksChanged(replica) || isNewTerm || this.#changedChars > MAX_CHANGED_CHARS;
    if (!isWhole && this.#changedChars === 0) return;
    for (const kind of KINDS) {
      const names = isWhole
        ? [...this.#logged[kind].keys(), ...this.#subscriptions.names(kind)]
        : this.#changed.filter(([of]) => of === kind).map(([, name]) => name);
      this.#append(replica, kind, names);
    }
    this.#changed.length = 0;
    this.#changedChars = 0;
  }

  #beginTerm({ raft, keyspace }: Replica): void {
    this.#term = raft.term;
    for (const kind of KINDS) {
      const logged = this.#logged[kind];
      logged.clear();
      loggedCounts(keyspace, kind)?.forEach((name, count) => {
        logged.set(name, Number(count));
      });
    }
  }

  #linksChanged({ raft, peers }: Replica): boolean {
    const before = this.#connected;
    const now: number[] = [];
    for (const { id } of raft.configuration.members)
      if (peers.link(id)?.connected === true) now.push(id);
    this.#connected = now;
    return now.length !== before.length || now.some((id, i) => id !== before[i]);
  }

  #append({ appender }: Replica, kind: SubscriptionKind, names: readonly string[]): void {
    const logged = this.#logged[kind];
    const words: string[] = [];
    let chars = 0;
    for (const name of names) {
      const count = this.#subscriptions.count(kind, name);
      if (count === (logged.get(name) ?? 0)) continue;
      if (count === 0) logged.delete(name);
      else logged.set(name, count);
      words.push(name, String(count));
      chars += name.length;
      if (chars < MAX_ENTRY_CHARS) continue;
      appender.own(Args.of([SET_SUBSCRIBERS, kind, ...words.splice(0)]));
      chars = 0;
    }
    if (words.length > 0) appender.own(Args.of([SET_SUBSCRIBERS, kind, ...words]));
  }
}
