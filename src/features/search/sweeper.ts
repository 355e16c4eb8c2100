import {
  type Expired,
  expiredIndexes,
  hasExpired,
  isUnchangedSince,
} from '../../commands/search/expired.ts';
import { sweepIndex } from '../../commands/search/expiry-commands.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { withInitialScan } from '../../search/alter.ts';
import { KeyScan } from '../../search/contents/key-scan.ts';
import { SearchIndex } from '../../search/contents/search-index.ts';
import { INDEX } from '../../search/item-names.ts';
import type { Core } from '../../server/feature.ts';
import type { BackgroundTask, Slice } from '../../world/background/budget.ts';
import type { Groups } from '../sharding/groups.ts';
import { BATCH_KEYS } from './dropping.ts';

/** What the parts that end temporary indexes use. */
export interface ExpiryParts
  extends Pick<Core, 'world' | 'events' | 'node' | 'waiting' | 'own' | 'dispatcher'> {
  readonly groups: Groups;
}

/** A pass over all keys, for one expired index. */
interface Pass {
  readonly expired: Expired;
  readonly scan: KeyScan;
  /** The keys of the last entry. Those that a lock has kept call for another pass. */
  sent: string[];
  isComplete: boolean;
}

/** The documents that a small index had at this entry. Deleting them needs no scan. */
interface Known {
  readonly upTo: number;
  readonly keys: readonly string[];
}

/** Whether this node leads, and can append an entry that deletes keys at once. */
export function mayDelete({ dispatcher }: ExpiryParts, replica: Replica): boolean {
  const { servesReads, raft, space, keyspace } = replica;
  if (keyspace.isFollowing || keyspace.isImporting || dispatcher.pause.isOn) return false;
  return servesReads && raft.acceptsProposals && !space.isStuck;
}

/** Finds the documents of expired indexes, and deletes them in batches. A new leader starts over. */
export class Sweeper {
  readonly #host: ExpiryParts;
  #pass: Pass | null = null;
  /** By the names of indexes that may soon expire. */
  readonly #known: Map<string, Known> = new Map();
  /** The last entry that it has appended. */
  #entry = 0;
  /** The revision of the system keyspace at which this leader has found no expired index. */
  #idleAt = -1;
  #hasWork = false;
  readonly #task: BackgroundTask = {
    name: 'expiry',
    pace: () => 'steady',
    run: (slice) => this.#host.node.replica !== null && this.#run(this.#host.node.replica, slice),
  };

  constructor(host: ExpiryParts) {
    this.#host = host;
    host.events.memberTick.add((replica) => this.#wake(replica));
    host.events.turnEnded.add((replica) => {
      if (this.#hasWork || this.#known.size > 0) this.#wake(replica);
    });
    host.events.closing.add(() => host.world.background.cancel(this.#task));
    host.events.leadershipChanged.add(() => {
      this.#pass = null;
      this.#entry = 0;
      this.#idleAt = -1;
      this.#hasWork = false;
      this.#known.clear();
    });
  }

  /** Call when the index may expire as of the last applied entry, with which it is up to date. */
  expect({ applied }: Replica, { name, keys, isVisible }: SearchIndex): void {
    if (keys.size > BATCH_KEYS) return;
    const documents = Array.from(keys.firstWhere(keys.size, isVisible), (id) => keys.text(id));
    this.#known.set(name, { upTo: applied, keys: documents });
  }

  #send(replica: Replica, { name, upTo }: Expired, keys: readonly string[], isLast: boolean): void {
    const words = [sweepIndex.name, name, `${upTo}`, isLast ? 'last' : 'more', ...keys];
    this.#entry = replica.appender.own(Args.of(words));
    replica.touch();
  }

  /** Returns whether it has appended an entry. */
  #sendKnown(replica: Replica, slice: Slice): boolean {
    if (this.#known.size === 0) return false;
    const before = this.#entry;
    for (const expired of expiredIndexes(replica.keyspace)) {
      const known = this.#known.get(expired.name);
      if (known?.upTo !== expired.upTo) continue;
      this.#known.delete(expired.name);
      this.#send(replica, expired, known.keys, true);
      if (slice.isOver()) break;
    }
    return this.#entry !== before;
  }

  #isDue(replica: Replica): boolean {
    const { keyspace, applied } = replica;
    const { programs } = keyspace;
    if (programs.revision === this.#idleAt) return false;
    if (!mayDelete(this.#host, replica) || applied < this.#entry) return false;
    this.#hasWork = hasExpired(keyspace);
    if (this.#hasWork) return true;
    this.#idleAt = programs.revision;
    this.#pass = null;
    for (const name of this.#known.keys())
      if (!programs.has(INDEX + name)) this.#known.delete(name);
    return false;
  }

  #wake(replica: Replica): void {
    if (this.#isDue(replica)) this.#host.world.background.runSoon(this.#task);
  }

  /** Returns whether it wants another slice. */
  #run(replica: Replica, slice: Slice): boolean {
    if (!this.#isDue(replica) || this.#sendKnown(replica, slice)) return false;
    const { keyspace } = replica;
    const db = keyspace.database(0);
    this.#pass ??= {
      expired: expiredIndexes(keyspace)[0] as Expired,
      scan: new KeyScan(db),
      sent: [],
      isComplete: true,
    };
    const pass = this.#pass;
    const { expired, scan } = pass;
    if (pass.sent.some((key) => isDoomed(keyspace, expired, key))) pass.isComplete = false;
    pass.sent = nextDocuments(keyspace, pass, slice);
    if (scan.left > 0 && pass.sent.length === 0) return true;
    if (scan.left === 0) this.#pass = null;
    if (pass.sent.length > 0 || pass.isComplete)
      this.#send(replica, expired, pass.sent, scan.left === 0 && pass.isComplete);
    return false;
  }
}

function isDoomed(keyspace: Keyspace, { after, upTo }: Expired, key: string): boolean {
  const db = keyspace.database(0);
  return isUnchangedSince(db, key, upTo) && db.stampOf(key) > after;
}

/** An index of only these keys tells which were documents, by the type, the FILTER and the fields. */
function nextDocuments(keyspace: Keyspace, { expired, scan }: Pass, slice: Slice): string[] {
  const index = new SearchIndex(keyspace, withInitialScan(expired.definition));
  const found: string[] = [];
  while (found.length < BATCH_KEYS && !slice.isOver()) {
    const key = scan.next(keyspace.index);
    if (key === undefined) break;
    if (!index.prefixes.covers(key) || !isDoomed(keyspace, expired, key)) continue;
    index.visit(key);
    if (index.isVisible(index.keys.find(key))) found.push(key);
  }
  return found;
}
