import { SECOND_LEVEL } from '../../../base/feature-level.ts';
import { sha1 } from '../../../base/sha1.ts';
import {
  type Definition,
  existsAt,
  valueOfItem,
  wordsOfDefinitions,
} from '../../../commands/definitions/items.ts';
import {
  allStamps,
  authorOf,
  stampOf,
  stampsVersion,
  standingOf,
} from '../../../commands/definitions/stamps.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { isError, type Reply } from '../../../resp/reply.ts';
import { textIn } from '../../../resp/reply-parts.ts';
import type { Calls } from '../calls/calls.ts';
import type { GroupsHost } from '../host.ts';

/** Bounds of one message, and so of one entry. A larger item goes alone. */
const BATCH_ITEMS = 500;
const BATCH_BYTES = 256 * 1024;

/** A group's stamps at one moment. */
export class Catalog {
  readonly keyspace: Keyspace;
  readonly version: number;
  readonly isComplete: boolean;
  readonly stamps: ReadonlyMap<string, string>;
  #digest = '';

  constructor(keyspace: Keyspace) {
    this.keyspace = keyspace;
    this.version = stampsVersion(keyspace);
    this.isComplete = standingOf(keyspace) === 'complete';
    this.stamps = allStamps(keyspace);
  }

  get digest(): string {
    this.#digest ||= sha1(JSON.stringify([...this.stamps]));
    return this.#digest;
  }
}

/** Brings the definitions of one other group up to date, one round at a time. */
export class Recipient {
  readonly #host: GroupsHost;
  readonly #calls: Calls;
  readonly #group: string;
  readonly #roundEnded: () => void;
  /** Its stamps, as far as known. */
  #known: Map<string, string> = new Map();
  #offerAt = 0;
  #isBusy = false;
  #hasFailed = false;
  /** It has this group's own changes up to this {@link Catalog.version}. */
  version = -1;
  /** The version at which it had exactly the same stamps. */
  agreedAt = -1;
  /** Its answer to the last offer. */
  answer: { readonly isComplete: boolean; readonly rank: string; readonly level: number } | null =
    null;
  /** Clients do not wait for it until it has answered again. */
  isLate = false;

  constructor(host: GroupsHost, calls: Calls, group: string, roundEnded: () => void) {
    this.#host = host;
    this.#calls = calls;
    this.#group = group;
    this.#roundEnded = roundEnded;
  }

  /** Begins a round if one is due. `isAwaited`: a client waits, so other groups' changes go along. */
  serve(catalog: Catalog, isAwaited: boolean): void {
    if (this.#isBusy) return;
    if (this.#host.now() >= this.#offerAt) this.#offer(catalog);
    else if (catalog.isComplete && catalog.version > this.version && !this.#hasFailed) {
      const self = catalog.keyspace.slots?.state.self;
      const items = this.#lacking(catalog).filter(([, stamp]) =>
        isAwaited ? authorOf(stamp) !== this.#group : authorOf(stamp) === self,
      );
      this.#isBusy = true;
      this.#send(catalog, items, false);
    }
  }

  #offer(catalog: Catalog): void {
    this.#isBusy = true;
    this.#call(['OFFER', this.#group, catalog.digest], (reply) => {
      const [standing, rank, words, level = SECOND_LEVEL] = Array.isArray(reply) ? reply : [];
      const isComplete = standing === 'complete';
      this.answer = { isComplete, rank: textIn(rank), level: Number(level) };
      this.#offerAt = this.#host.now() + this.#host.settings.raftShardgroupUpdateInterval;
      this.#known = new Map(Array.isArray(words) ? [] : catalog.stamps);
      if (!Array.isArray(words)) this.agreedAt = catalog.version;
      else {
        for (let i = 0; i < words.length; i += 2)
          this.#known.set(textIn(words[i]), textIn(words[i + 1]));
      }
      if (catalog.isComplete) this.#send(catalog, this.#lacking(catalog), !isComplete);
      else this.#finish(-1);
    });
  }

  /** The latest first, since they are sent from the end. */
  #lacking({ stamps }: Catalog): [item: string, stamp: string][] {
    return [...stamps]
      .filter(
        ([item, stamp]) =>
          existsAt(this.answer?.level ?? SECOND_LEVEL, item) &&
          stamp > (this.#known.get(item) ?? ''),
      )
      .sort(([, a], [, b]) => Number(a < b) - Number(a > b));
  }

  #send(catalog: Catalog, items: [item: string, stamp: string][], completes: boolean): void {
    const { keyspace } = catalog;
    if (this.#host.node.replica?.snapshots.isLoading !== false) {
      this.#fail('this node is loading a snapshot');
      return;
    }
    const batch: Definition[] = [];
    for (let bytes = 0; items.length > 0 && batch.length < BATCH_ITEMS && bytes < BATCH_BYTES; ) {
      const [item] = items.pop() as [string, string];
      const definition = {
        item,
        stamp: stampOf(keyspace, item),
        value: valueOfItem(keyspace, item),
      };
      if (definition.stamp !== '') batch.push(definition);
      bytes += definition.value.length;
    }
    if (batch.length === 0 && !completes) {
      this.#finish(catalog.version);
      return;
    }
    const isLast = items.length === 0;
    const action = completes && isLast ? 'complete' : 'merge';
    this.#call(['DEFINE', this.#group, action, ...wordsOfDefinitions(batch)], () => {
      for (const { item, stamp } of batch) this.#known.set(item, stamp);
      if (isLast) this.#finish(catalog.version);
      else this.#send(catalog, items, completes);
    });
  }

  #call(words: readonly string[], then: (reply: Reply) => void): void {
    const answered = (reply: Reply): void => {
      if (isError(reply)) this.#fail(reply.text);
      else then(reply);
    };
    // An offer writes nothing, so a cluster without changes needs no second connection.
    const lane = words[0] === 'DEFINE' ? 'definitions' : 'slots';
    this.#calls.toGroup(this.#group, ['RAFT.SLOTS', ...words], answered, lane);
  }

  #finish(version: number): void {
    this.version = version;
    this.#isBusy = false;
    this.#hasFailed = false;
    this.isLate = false;
    this.#roundEnded();
  }

  #fail(why: string): void {
    const { settings, logger } = this.#host;
    const hasTimedOut = why.startsWith('TIMEOUT');
    // The exchange of slot maps reports groups that do not answer.
    if (!this.#hasFailed && !hasTimedOut)
      logger.warning(`Cannot send users, functions and scripts to group ${this.#group}: ${why}`);
    this.#isBusy = false;
    this.#hasFailed = true;
    this.isLate = true;
    // A call that times out has paced its own attempts, and a pause would leave the group with old users.
    this.#offerAt = this.#host.now() + (hasTimedOut ? 0 : settings.raftElectionTimeout);
  }
}
