import type { UnixMs } from '../../base/ids.ts';
import { Prng } from '../../base/prng.ts';
import type { EvictionPolicy, Settings } from '../../config/settings.ts';
import type { Candidates, EvictionOrder } from '../../keyspace/candidates.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Ledger } from '../../slots/commit/ledger.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import type { Slice } from '../../world/background/budget.ts';
import type { IndexMemory } from '../node/services/services.ts';
import { EvictionPool } from './pool.ts';

/** Bounds of one entry, which all nodes must apply without a pause. One key is always allowed. */
const MAX_KEYS = 1000;
const MAX_NAME_BYTES = 65_536;
/** Samples per key, however many are configured. */
const MAX_SAMPLES = 64;
/** Rounds of samples that bring nothing new, before a search is given up until the next turn. */
const MAX_VAIN_ROUNDS = 16;

const ORDERS: Readonly<Record<EvictionPolicy, EvictionOrder | null>> = {
  'volatile-lru': 'lru',
  'volatile-lfu': 'lfu',
  'volatile-random': 'random',
  'volatile-ttl': 'ttl',
  'volatile-lrm': 'lrm',
  'allkeys-lru': 'lru',
  'allkeys-lfu': 'lfu',
  'allkeys-random': 'random',
  'allkeys-lrm': 'lrm',
  noeviction: null,
};

export type ChoiceSettings = Pick<Settings, 'maxmemoryPolicy' | 'maxmemorySamples'>;

/** Null: nothing is evicted. */
export function evictionOrder({ maxmemoryPolicy }: ChoiceSettings): EvictionOrder | null {
  return ORDERS[maxmemoryPolicy];
}

function isVolatile({ maxmemoryPolicy }: ChoiceSettings): boolean {
  return maxmemoryPolicy.startsWith('volatile-');
}

/** Number of keys that the policy allows to evict. */
export function evictable(keyspace: Keyspace, settings: ChoiceSettings): number {
  let count = 0;
  for (const db of keyspace.databases()) {
    count += isVolatile(settings) ? db.deadlines : db.size;
  }
  return count;
}

/** Chooses the keys to evict: the best of random samples, and of what earlier samples have left. */
export class Victims {
  readonly #settings: ChoiceSettings;
  readonly #pool: EvictionPool = new EvictionPool();
  /** Which keys it looks at need not be a secret. */
  readonly #random: Prng = new Prng(0, 0);
  /** Names of the keys of this choice, which are still there until it is applied. */
  readonly #chosen: Set<string> = new Set();
  #databases: readonly Candidates[] = [];
  #words: string[] = [];
  #slots: SlotView | null = null;
  #ledger: Ledger | null = null;
  #indexes: IndexMemory | null = null;
  /** This choice has passed over a key that a transaction across groups has locked. */
  hasMetLock = false;
  /** Bytes that the keys of this choice take, also in indexes. */
  freed = 0;

  constructor(settings: ChoiceSettings) {
    this.#settings = settings;
  }

  /** All keys chosen earlier are gone, or stay. */
  begin(keyspace: Keyspace, indexes?: IndexMemory): void {
    this.resume(keyspace, indexes);
    this.hasMetLock = false;
    this.#chosen.clear();
    this.freed = 0;
  }

  /** The number of keys in this choice. */
  get count(): number {
    return this.#chosen.size;
  }

  /** The choice goes on in a later turn. */
  resume(keyspace: Keyspace, indexes?: IndexMemory): void {
    this.#databases = keyspace.databases().map(({ candidates }) => candidates);
    this.#slots = keyspace.slots;
    this.#ledger = keyspace.crossGroup.ledger;
    this.#indexes = indexes !== undefined && indexes.bytes > 0 ? indexes : null;
  }

  /**
   * Chooses keys for one entry, until all that were chosen since {@link begin} take `bytes` bytes.
   * Returns for each its database, its name and its version.
   */
  choose(bytes: number, now: UnixMs, slice?: Slice): readonly string[] {
    const order = evictionOrder(this.#settings);
    if (order === null) return [];
    this.#words = [];
    this.#pool.order = order;
    let vain = 0;
    let names = 0;
    while (this.freed < bytes && this.#words.length < MAX_KEYS * 3 && names < MAX_NAME_BYTES) {
      this.#sample(order, now);
      const freed = this.#take(order, now);
      if (freed === 0 && ++vain === MAX_VAIN_ROUNDS) break;
      if (freed === 0) continue;
      vain = 0;
      this.freed += freed;
      names += this.#words.at(-2)?.length ?? 0;
      if (slice?.isOver() === true) break;
    }
    return this.#words;
  }

  #sample(order: EvictionOrder, now: UnixMs): void {
    const isOnlyVolatile = isVolatile(this.#settings);
    let total = 0;
    for (const candidates of this.#databases) total += candidates.count(isOnlyVolatile);
    if (total === 0) return;
    const samples = order === 'random' ? 1 : Math.min(this.#settings.maxmemorySamples, MAX_SAMPLES);
    for (let i = 0; i < samples; i++) {
      let at = this.#random.below(total);
      let db = 0;
      for (const candidates of this.#databases) {
        const count = candidates.count(isOnlyVolatile);
        if (at < count) {
          this.#offer(db, candidates.idAt(at, isOnlyVolatile), order, now);
          break;
        }
        at -= count;
        db++;
      }
    }
  }

  #offer(db: number, id: number, order: EvictionOrder, now: UnixMs): void {
    const candidates = this.#databases[db];
    if (candidates === undefined) return;
    const rank = candidates.rank(id, order, now);
    if (this.#chosen.size > 0 && this.#chosen.has(candidates.key(id))) return;
    this.#pool.offer(db, candidates, id, rank);
  }

  #isLocked(db: number, key: string): boolean {
    if (this.#slots === null || this.#ledger?.hasLocks !== true) return false;
    return (
      this.#ledger.conflict({ slots: [this.#slots.slotOf(db, key)], isShared: false }) !== undefined
    );
  }

  /** Chooses the best one that is still as it was. Returns its bytes; 0: there is none. */
  #take(order: EvictionOrder, now: UnixMs): number {
    for (;;) {
      const best = this.#pool.take();
      if (best === undefined) return 0;
      const { db, key, rank } = best;
      const candidates = this.#databases[db];
      const id = candidates?.find(key) ?? -1;
      if (candidates === undefined || id === -1 || this.#chosen.has(key)) continue;
      if (this.#slots?.serves(this.#slots.slotOf(db, key)) === false) continue;
      if (this.#isLocked(db, key)) {
        this.hasMetLock = true;
        continue;
      }
      // It was used since.
      if (candidates.rank(id, order, now) < rank) continue;
      this.#chosen.add(key);
      this.#words.push(String(db), key, String(candidates.version(id)));
      return candidates.bytes(id) + (db === 0 ? (this.#indexes?.bytesOf(key) ?? 0) : 0);
    }
  }
}
