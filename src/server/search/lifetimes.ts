import { expireIndex } from '../../commands/search/definition-commands.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Replica } from '../../replica/replica.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import type { SearchIndex } from '../../search/contents/search-index.ts';
import type { Uses } from '../../search/contents/uses.ts';
import { definedAt } from '../../search/unscanned.ts';
import type { OwnCommands } from '../node/own-commands.ts';
import type { Shared } from '../node/shared.ts';
import type { Identity } from '../session/own-session.ts';
import { BATCH_KEYS, dropInBatches } from './dropping.ts';
import { runFlow } from './flow.ts';

const LEADER: Identity = { name: '', user: 'default', isNode: true, db: 0, protocol: 2 };
/** Milliseconds that another group has to tell of a use. */
const GRACE = 1000;
/** It tells at most so many times in a lifetime. */
const REPORTS = 4;

interface LifetimesHost extends Pick<Shared, 'events' | 'logger'> {
  readonly own: OwnCommands;
}

interface Watch {
  /** Whether this group decides when the index expires. */
  readonly decides: boolean;
  /** When it last told the other groups of a use. */
  toldAt: number;
  /** A command of its own is under way. */
  isBusy: boolean;
}

/**
 * Drops the indexes with TEMPORARY that nobody uses, through the log. Only a leader sees all uses, so it
 * keeps the timers. As in Redis, a new leader starts them anew. Of several groups, that with slot 0 decides.
 */
export class Lifetimes {
  readonly #host: LifetimesHost;
  #watches: WeakMap<Uses, Watch> = new WeakMap();

  constructor(host: LifetimesHost) {
    this.#host = host;
    host.events.memberTick.add((replica) => this.#look(replica));
    host.events.leadershipChanged.add(() => this.#forget());
  }

  #forget(): void {
    this.#watches = new WeakMap();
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
      // It may not have followed the catalog yet.
      if (lifetime !== null && indexesOf(keyspace).find(index.name) === index)
        this.#check(keyspace, index, lifetime, clock.read());
    }
  }

  #check(keyspace: Keyspace, index: SearchIndex, lifetime: number, now: number): void {
    const { uses } = index;
    let watch = this.#watches.get(uses);
    const decides = keyspace.slots?.serves(0) !== false;
    if (watch?.decides !== decides) {
      watch = { decides, toldAt: 0, isBusy: false };
      this.#watches.set(uses, watch);
      uses.noteAlone(now);
    }
    // Searches wait for a build, and only count once they run.
    if (index.isBuilding) uses.noteAlone(now);
    if (watch.isBusy) return;
    if (!decides) {
      if (uses.lastAlone > watch.toldAt && now >= watch.toldAt + lifetime / REPORTS)
        this.#tell(index, watch, now);
      return;
    }
    const grace = keyspace.slots?.servesAll === false ? GRACE : 0;
    if (now >= uses.last + lifetime + grace && index.changedKeys === 0)
      this.#drop(keyspace, index, watch, now);
  }

  /** FT.INFO reaches all groups, and is a use in each. */
  #tell({ name }: SearchIndex, watch: Watch, now: number): void {
    watch.isBusy = true;
    this.#host.own.run(['ft.info', name], (reply) => {
      watch.isBusy = false;
      if (!isError(reply)) watch.toldAt = now;
    });
  }

  #drop(keyspace: Keyspace, { name, keys, uses }: SearchIndex, watch: Watch, now: number): void {
    const { own, logger } = this.#host;
    const done = (reply: Reply): void => {
      watch.isBusy = false;
      uses.noteShared(now + GRACE);
      if (isError(reply))
        logger.warning(
          `Cannot drop the temporary index ${JSON.stringify(name)} yet: ${reply.text}`,
        );
    };
    watch.isBusy = true;
    const version = definedAt(keyspace, name);
    const drop = [expireIndex.name, `${version}`];
    const isSame = (): boolean => definedAt(keyspace, name) === version;
    if (keyspace.slots?.servesAll !== false && keys.size <= BATCH_KEYS)
      own.run([...drop, name], done);
    else runFlow(own, dropInBatches(LEADER, [name], drop), done, isSame);
  }
}
