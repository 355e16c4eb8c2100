import { NO_TERM, type Term } from '../../base/ids.ts';
import { loggedCounts, SET_SUBSCRIBERS } from '../../commands/scripting/subscribers.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { CountChanges, type CountSource } from '../pubsub/count-changes.ts';
import { KINDS, type SubscriberCount } from '../pubsub/subscriptions.ts';

/** An entry ends with the name that makes it longer. */
const MAX_ENTRY_CHARS: number = 256 * 1024;

/** Appends the changes in numbers of subscribers, but only when a script may ask for them. */
export class SubscriberWatch {
  /** Its reader is the log, including entries that are not applied yet. */
  readonly #changes: CountChanges;
  #term: Term = NO_TERM;

  constructor(source: CountSource) {
    this.#changes = new CountChanges(source);
  }

  /** All entries of earlier terms are applied. */
  update(replica: Replica): void {
    if (replica.raft.term !== this.#term) this.#beginTerm(replica);
    const changes = this.#changes.take(replica);
    if (changes.length > 0) append(replica, changes);
  }

  #beginTerm({ raft, keyspace }: Replica): void {
    this.#term = raft.term;
    const logged: SubscriberCount[] = [];
    for (const kind of KINDS) {
      loggedCounts(keyspace, kind)?.forEach((name, count) => {
        logged.push([kind, name, Number(count)]);
      });
    }
    this.#changes.startFrom(logged);
  }
}

function append({ appender }: Replica, changes: readonly SubscriberCount[]): void {
  for (const kind of KINDS) {
    const words: string[] = [];
    let chars = 0;
    for (const [of, name, count] of changes) {
      if (of !== kind) continue;
      words.push(name, String(count));
      chars += name.length;
      if (chars < MAX_ENTRY_CHARS) continue;
      appender.own(Args.of([SET_SUBSCRIBERS, kind, ...words.splice(0)]));
      chars = 0;
    }
    if (words.length > 0) appender.own(Args.of([SET_SUBSCRIBERS, kind, ...words]));
  }
}
