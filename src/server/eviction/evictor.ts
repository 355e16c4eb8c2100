import { type LogIndex, NO_INDEX, NO_TERM, type Term } from '../../base/ids.ts';
import { EVICT } from '../../commands/keys/evict.ts';
import { EMPTY_BYTES } from '../../keyspace/state.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import type { BackgroundTask, Slice } from '../../world/background/budget.ts';
import type { IndexMemory } from '../node/services/services.ts';
import type { Shared } from '../node/shared.ts';
import { evictable, evictionOrder, Victims } from './victims.ts';

/** Writes wait while the dataset is above the limit by more than this part of it. */
const TOLERATED_PART = 1 / 64;
/** Keys at once: with few, a slow network would free memory more slowly than clients fill it. */
const MAX_CHOSEN = 8000;

export interface EvictorHost
  extends Pick<Shared, 'world' | 'settings' | 'events' | 'node' | 'services' | 'now'> {
  readonly backpressure: { readonly awaitsIndexes: boolean };
}

/**
 * Keeps the dataset and its indexes below `maxmemory`, or below what the node can hold if that is less.
 * Only the leader chooses keys, by what it knows of their use,
 * and all nodes delete them when they apply its entries. More are chosen when those are applied and
 * indexed, so that it is known what they have freed.
 */
export class Evictor {
  readonly #host: EvictorHost;
  readonly #victims: Victims;
  readonly #ceiling: () => number;
  /** The last entry, and its term. */
  #index: LogIndex = NO_INDEX;
  #term: Term = NO_TERM;
  /** The indexes have freed what the entries up to this one have deleted. */
  #indexedUpTo: LogIndex = NO_INDEX;
  /** The bytes that an unfinished choice is to free, or 0. */
  #goal = 0;
  readonly #task: BackgroundTask = {
    name: 'eviction',
    pace: () => (this.isBehind ? 'urgent' : 'prompt'),
    run: (slice) => this.#evict(slice),
  };
  #peak = 0;
  #exceededSince: number | null = null;
  #exceeded = 0;

  constructor(host: EvictorHost, ceiling: () => number) {
    this.#ceiling = ceiling;
    this.#host = host;
    this.#victims = new Victims(host.settings);
    host.events.closing.add(() => host.world.background.cancel(this.#task));
  }

  get indexes(): IndexMemory | undefined {
    const { node, services } = this.#host;
    return node.replica === null ? undefined : services.indexMemory?.(node.replica.keyspace);
  }

  /** What counts against `maxmemory`: the dataset, and this node's indexes. */
  get used(): number {
    const keyspace = this.#host.node.replica?.keyspace;
    if (keyspace === undefined) return EMPTY_BYTES;
    // An import was admitted for the size of its keys. Nothing else may make it evict what it loads.
    if (keyspace.isImporting) return keyspace.bytes - keyspace.replaced.bytes;
    return keyspace.bytes + (this.indexes?.memory.usedBytes ?? 0);
  }

  get peak(): number {
    return Math.max(this.#peak, this.used);
  }

  /** The size above which an evicting policy evicts; infinite: there is none so far. */
  get limit(): number {
    const setting = this.#host.settings.maxmemory || Number.POSITIVE_INFINITY;
    const ceiling = this.#ceiling();
    return ceiling < setting && this.followsCeiling ? ceiling : setting;
  }

  get canEvict(): boolean {
    const { settings, node } = this.#host;
    const { replica } = node;
    if (replica === null || !this.#isEvicting) return false;
    // What other nodes send or receive is for the leader to decide.
    return !replica.isLeader || evictable(replica.keyspace, settings) > 0;
  }

  /** The policy evicts, unless the indexes would exceed the limit without any key. */
  get #isEvicting(): boolean {
    const { settings, node } = this.#host;
    if (node.replica === null || evictionOrder(settings) === null) return false;
    const fixedBytes = this.indexes?.memory.fixedBytes ?? 0;
    return fixedBytes === 0 || EMPTY_BYTES + fixedBytes < this.limit;
  }

  /** A load or a source must not lose keys only because this node is too small for them. */
  get followsCeiling(): boolean {
    const keyspace = this.#host.node.replica?.keyspace;
    return keyspace?.isImporting === false && !keyspace.isFollowing;
  }

  /** The dataset is above `maxmemory`, and evicting cannot help. */
  get isFull(): boolean {
    const { settings, node, backpressure } = this.#host;
    if (settings.maxmemory === 0 || this.used <= settings.maxmemory) return false;
    // Writes wait for the indexer anyway, which may be removing deleted documents.
    if (backpressure.awaitsIndexes && node.replica?.isLeader === true) return false;
    return !this.canEvict && !this.#awaitsExpiry;
  }

  /** Expired keys are being deleted, so no write is refused and no live key is evicted for their memory. */
  get #awaitsExpiry(): boolean {
    const { replica } = this.#host.node;
    return replica?.appender.isExpiring === true && mayEvict(replica);
  }

  /** Only locked keys were found. Writes must not wait then, because one of them ends the lock. */
  get awaitsUnlock(): boolean {
    const { hasMetLock, freed } = this.#victims;
    return (
      hasMetLock &&
      freed === 0 &&
      this.#host.node.replica?.keyspace.crossGroup.ledger.hasLocks === true
    );
  }

  /** Writes come faster than memory is freed, so they must wait. */
  get isBehind(): boolean {
    const { settings, node } = this.#host;
    const { limit } = this;
    if (limit === Number.POSITIVE_INFINITY) return false;
    if (evictionOrder(settings) === null) return this.used > limit && this.#awaitsExpiry;
    const { replica } = node;
    if (replica?.servesReads !== true || !replica.raft.acceptsProposals) return false;
    if (replica.keyspace.isFollowing) return false;
    const coming = this.used + replica.unappliedBytes;
    return (
      coming > limit * (1 + TOLERATED_PART) &&
      (this.used <= limit || this.canEvict || this.#awaitsExpiry)
    );
  }

  /** Milliseconds for which the dataset has been above the limit while keys are evicted; 0: it is not. */
  get exceededTime(): number {
    return this.#exceededSince === null ? 0 : Math.ceil(this.#host.now() - this.#exceededSince);
  }

  get totalExceededTime(): number {
    return this.#exceeded + this.exceededTime;
  }

  /** The last entry of this term that evicts keys. */
  lastEntry(term: Term): LogIndex {
    return term === this.#term ? this.#index : NO_INDEX;
  }

  /** Entries were applied, or settings changed. */
  advance(): void {
    const { replica } = this.#host.node;
    if (replica === null) return;
    this.#peak = this.peak;
    const isExceeded = this.#excess > 0;
    this.#watch(isExceeded);
    if (isExceeded && mayEvict(replica) && !this.#awaitsEntries(replica))
      this.#host.world.background.runSoon(this.#task);
  }

  /** The indexer has done what it can for the entries up to this one. */
  noteIndexed(entry: LogIndex): void {
    this.#indexedUpTo = entry;
  }

  get #excess(): number {
    return this.#isEvicting ? this.used - this.limit : 0;
  }

  #awaitsEntries({ raft, applied }: Replica): boolean {
    if (raft.term !== this.#term) return false;
    return ((this.indexes?.bytes ?? 0) > 0 ? this.#indexedUpTo : applied) < this.#index;
  }

  /** Returns whether the slice has ended before enough keys were chosen. */
  #evict(slice: Slice): boolean {
    const { replica } = this.#host.node;
    const victims = this.#victims;
    let goal = this.#goal;
    this.#goal = 0;
    if (replica === null || this.#excess <= 0 || !mayEvict(replica) || this.#awaitsExpiry)
      return false;
    if (this.#awaitsEntries(replica)) victims.resume(replica.keyspace, this.indexes);
    else {
      victims.begin(replica.keyspace, this.indexes);
      goal = this.#excess;
    }
    while (victims.freed < goal && victims.count < MAX_CHOSEN) {
      if (slice.isOver()) {
        this.#goal = goal;
        return true;
      }
      const words = victims.choose(goal, replica.keyspace.clock, slice);
      if (words.length === 0) break;
      this.#term = replica.raft.term;
      this.#index = replica.appender.own(Args.of([EVICT, ...words]));
      replica.touch();
    }
    return false;
  }

  /** Counts uses as the settings say. On every node, since each may lead one day. */
  configure(): void {
    const { settings, node } = this.#host;
    if (node.replica === null) return;
    const { lfuLogFactor: logFactor, lfuDecayTime: decayMinutes } = settings;
    const isCounting = evictionOrder(settings) === 'lfu';
    node.replica.keyspace.accesses.counting = isCounting ? { logFactor, decayMinutes } : null;
    node.replica.keyspace.accesses.countsReads = evictionOrder(settings) !== 'lrm';
  }

  #watch(isExceeded: boolean): void {
    if (isExceeded) this.#exceededSince ??= this.#host.now();
    else if (this.#exceededSince !== null) {
      this.#exceeded += this.exceededTime;
      this.#exceededSince = null;
    }
  }
}

function mayEvict({ servesReads, raft, space, keyspace }: Replica): boolean {
  return servesReads && raft.acceptsProposals && space.refusal === null && !keyspace.isFollowing;
}
