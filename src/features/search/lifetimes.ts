import { expireIndex } from '../../commands/search/expiry-commands.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import type { SearchIndex } from '../../search/contents/search-index.ts';
import type { Uses } from '../../search/contents/uses.ts';
import { definedAt } from '../../search/unscanned.ts';
import { Agreement } from './agreement.ts';
import { type ExpiryParts, mayDelete, Sweeper } from './sweeper.ts';

/** The end of an index, during which commands on it wait. */
interface Ending {
  /** Its last use when the leader decided. */
  readonly lastUse: number;
  /** The entry that must be applied before the next step. */
  entry: number;
}

/**
 * Drops the indexes with TEMPORARY that nobody uses, through the log. Only a leader sees all uses, so it
 * keeps the timers. As in Redis, a new leader starts them anew. Of several groups, that with slot 0 decides.
 */
export class Lifetimes {
  readonly #host: ExpiryParts;
  readonly #sweeper: Sweeper;
  readonly #agreement: Agreement;
  /** The indexes whose timers this leader has started. */
  #timed: WeakSet<Uses> = new WeakSet();
  readonly #endings: Map<SearchIndex, Ending> = new Map();

  constructor(host: ExpiryParts) {
    this.#host = host;
    this.#sweeper = new Sweeper(host);
    this.#agreement = new Agreement(host, this.#sweeper, (replica, index) =>
      this.#timeLeft(replica, index),
    );
    host.events.memberTick.add((replica) => this.#look(replica));
    host.events.turnEnded.add((replica) => this.#advance(replica));
    host.events.leadershipChanged.add(() => this.#forget());
  }

  #forget(): void {
    this.#timed = new WeakSet();
    for (const index of this.#endings.keys()) this.#release(index);
  }

  #release(index: SearchIndex): void {
    index.uses.phase = 'living';
    this.#endings.delete(index);
    this.#host.waiting.wake('index');
  }

  #look(replica: Replica): void {
    const { keyspace } = replica;
    // A copy's indexes go when those of its source do.
    if (!replica.servesReads || keyspace.isFollowing || keyspace.isImporting) {
      this.#forget();
      return;
    }
    for (const index of indexesOf(keyspace).present()) {
      if (index.schema.lifetime === null || index.uses.phase !== 'living') continue;
      replica.idleness.stayAwake();
      // It may not have followed the catalog yet.
      if (indexesOf(keyspace).find(index.name) === index) this.#check(replica, index);
    }
    this.#advance(replica);
  }

  #timeLeft({ clock }: Replica, { uses, schema, isBuilding }: SearchIndex): number {
    const now = clock.read();
    // Searches wait for a build, and only count once they run.
    if (isBuilding || !this.#timed.has(uses)) uses.note(now);
    this.#timed.add(uses);
    return uses.last + (schema.lifetime ?? Number.POSITIVE_INFINITY) - now;
  }

  #check(replica: Replica, index: SearchIndex): void {
    const isInUse = this.#timeLeft(replica, index) > 0;
    if (!mayDelete(this.#host, replica)) return;
    if (this.#agreement.isOutdated(replica, index)) this.#agreement.withdraw(replica, index);
    else if (!isInUse && this.#decides(replica) && index.changedKeys === 0)
      this.#agreement.ask(replica, index, () => this.#beginEnd(replica, index));
  }

  #decides({ keyspace }: Replica): boolean {
    return keyspace.slots?.serves(0) !== false || this.#host.groups.store.isExternal;
  }

  #beginEnd(replica: Replica, index: SearchIndex): void {
    index.uses.phase = 'due';
    this.#endings.set(index, { lastUse: index.uses.last, entry: replica.raft.last });
    replica.turns.request();
  }

  /** The entries that were under way at the decision may have used the index. */
  #advance(replica: Replica): void {
    for (const [index, ending] of this.#endings) {
      if (replica.applied < ending.entry) continue;
      const { uses, name } = index;
      const isUnused =
        uses.phase === 'due' &&
        uses.last === ending.lastUse &&
        index.changedKeys === 0 &&
        this.#decides(replica) &&
        indexesOf(replica.keyspace).find(name) === index;
      if (isUnused && mayDelete(this.#host, replica)) ending.entry = this.#expire(replica, index);
      else this.#release(index);
    }
  }

  /** Returns its entry. */
  #expire(replica: Replica, index: SearchIndex): number {
    const { keyspace, applied, appender } = replica;
    const { name, uses } = index;
    this.#sweeper.expect(replica, index);
    uses.phase = 'ended';
    replica.touch();
    return appender.own(
      Args.of([expireIndex.name, name, `${definedAt(keyspace, name)}`, `${applied}`]),
    );
  }
}
