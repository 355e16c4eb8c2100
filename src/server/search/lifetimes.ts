import { MAX_NAME_BYTES } from '../../commands/search/catalog.ts';
import { idleUpTo } from '../../commands/search/expired.ts';
import { expireIndex, markIdle } from '../../commands/search/expiry-commands.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import type { SearchIndex } from '../../search/contents/search-index.ts';
import type { Uses } from '../../search/contents/uses.ts';
import { UNKNOWN_INDEX } from '../../search/errors.ts';
import { definedAt } from '../../search/unscanned.ts';
import type { OwnCommands } from '../node/own-commands.ts';
import type { Shared } from '../node/shared.ts';
import { BATCH_KEYS } from './dropping.ts';
import { mayDelete, Sweeper, type SweeperHost } from './sweeper.ts';

/** Milliseconds that another group has to tell of a use. */
const GRACE = 1000;
/** It tells at most so many times in a lifetime. */
const REPORTS = 4;
/** No index or alias can have this name. */
const NO_NAME: string = '-'.repeat(MAX_NAME_BYTES + 1);

interface LifetimesHost extends SweeperHost, Pick<Shared, 'waiting'> {
  readonly own: OwnCommands;
}

interface Watch {
  /** Whether this group decides when the index expires. */
  readonly decides: boolean;
  /** When it last told the other groups of a use. */
  toldAt: number;
  /** When all groups have last answered it. */
  reachedAt: number;
  /** A command of its own is under way. */
  isBusy: boolean;
  /** Its last entry that has marked the index as idle, or as used. */
  markedAt: number;
}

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
  readonly #host: LifetimesHost;
  readonly #sweeper: Sweeper;
  #watches: WeakMap<Uses, Watch> = new WeakMap();
  readonly #endings: Map<SearchIndex, Ending> = new Map();

  constructor(host: LifetimesHost) {
    this.#host = host;
    this.#sweeper = new Sweeper(host);
    host.events.memberTick.add((replica) => this.#look(replica));
    host.events.turnEnded.add((replica) => this.#advance(replica));
    host.events.leadershipChanged.add(() => this.#forget());
  }

  #forget(): void {
    this.#watches = new WeakMap();
    for (const index of this.#endings.keys()) this.#release(index);
  }

  #release(index: SearchIndex): void {
    index.uses.phase = 'living';
    this.#endings.delete(index);
    this.#host.waiting.wake('index');
  }

  #look(replica: Replica): void {
    const { keyspace, clock } = replica;
    // A copy's indexes go when those of its source do.
    if (!replica.servesReads || keyspace.isFollowing || keyspace.isImporting) {
      this.#forget();
      return;
    }
    for (const index of indexesOf(keyspace).present()) {
      const { lifetime } = index.schema;
      if (lifetime === null || index.uses.phase !== 'living') continue;
      // It may not have followed the catalog yet.
      if (indexesOf(keyspace).find(index.name) === index)
        this.#check(replica, index, lifetime, clock.read());
    }
    this.#advance(replica);
  }

  #check(replica: Replica, index: SearchIndex, lifetime: number, now: number): void {
    const { uses } = index;
    const { slots } = replica.keyspace;
    let watch = this.#watches.get(uses);
    const decides = slots?.serves(0) !== false;
    if (watch?.decides !== decides) {
      watch = { decides, toldAt: 0, reachedAt: 0, isBusy: false, markedAt: 0 };
      this.#watches.set(uses, watch);
      uses.noteAlone(now);
    }
    // Searches wait for a build, and only count once they run.
    if (index.isBuilding) uses.noteAlone(now);
    const isAlone = slots?.servesAll !== false;
    if (!isAlone && uses.lastAlone > watch.toldAt && now >= watch.toldAt + lifetime / REPORTS)
      this.#tell(index, watch, now);
    if (!mayDelete(this.#host, replica) || index.changedKeys > 0) return;
    const end = uses.last + lifetime;
    this.#mark(replica, index, watch, !decides && now >= end);
    if (!decides || now < end) return;
    if (!isAlone && watch.reachedAt < end) this.#reach(replica, watch);
    else if (isAlone || now >= watch.reachedAt + GRACE) {
      uses.phase = 'due';
      this.#endings.set(index, { lastUse: uses.last, entry: replica.raft.last });
    }
  }

  /** FT.INFO reaches all groups, and is a use in each. */
  #tell({ name }: SearchIndex, watch: Watch, now: number): void {
    this.#askAll(watch, name, (reply) => {
      if (!isError(reply)) watch.toldAt = now;
    });
  }

  /** A group that is out of reach cannot tell of its uses. Asking for no index is no use. */
  #reach({ clock }: Replica, watch: Watch): void {
    this.#askAll(watch, NO_NAME, (reply) => {
      if (isError(reply) && reply.text === UNKNOWN_INDEX) watch.reachedAt = clock.read();
    });
  }

  #askAll(watch: Watch, name: string, done: (reply: Reply) => void): void {
    if (watch.isBusy) return;
    watch.isBusy = true;
    this.#host.own.run(['ft.info', name], (reply) => {
      watch.isBusy = false;
      done(reply);
    });
  }

  /** The mark says which documents go when this group hears that the index has gone. */
  #mark(replica: Replica, { name }: SearchIndex, watch: Watch, isIdle: boolean): void {
    const { keyspace, applied, appender } = replica;
    if (applied < watch.markedAt || isIdle === idleUpTo(keyspace, name) > 0) return;
    const words = [markIdle.name, name, `${definedAt(keyspace, name)}`, `${isIdle ? applied : 0}`];
    watch.markedAt = appender.own(Args.of(words));
    replica.touch();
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
        indexesOf(replica.keyspace).find(name) === index;
      if (isUnused && mayDelete(this.#host, replica)) ending.entry = this.#expire(replica, index);
      else this.#release(index);
    }
  }

  /** Returns its last entry. The documents of a small index need no search for them. */
  #expire(replica: Replica, { name, uses, keys, isVisible }: SearchIndex): number {
    const { keyspace, applied, appender } = replica;
    const words = [expireIndex.name, name, `${definedAt(keyspace, name)}`, `${applied}`];
    const entry = appender.own(Args.of(words));
    uses.phase = 'ended';
    replica.touch();
    if (keys.size > BATCH_KEYS) return entry;
    const documents = Array.from(keys.firstWhere(keys.size, isVisible), (id) => keys.text(id));
    return this.#sweeper.send(replica, { name, upTo: applied }, documents, true);
  }
}
