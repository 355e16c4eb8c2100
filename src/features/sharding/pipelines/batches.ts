import { fail } from '../../../base/assert.ts';
import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { ClientQueue, Destination } from '../../../server/proxy/client-queue.ts';
import { SLOTS } from '../../../slots/key-slot.ts';
import type { JobParts } from '../cross-group/job.ts';
import { AGAIN, type Result } from '../cross-group/result.ts';
import type { SlotStore } from '../slot-store.ts';
import { Batch } from './batch.ts';
import { firstStretch, MAX_BYTES, MAX_OPERATIONS, type Stretch } from './stretch.ts';

/** A read of changing keys takes up to about so many round trips, the last ones under locks. */
const ROUND_TRIPS_OF_READ = 8;
/** The proxy's name for where the commands of a stretch are. Nothing follows them there. */
const IN_BATCH: Destination = {
  accepts: () => false,
  send: () => fail('a stretch is taken whole'),
};

interface Waiting {
  readonly stretch: Stretch;
  readonly since: number;
}

/** Decides when the stretches of this node's pipelines run, and which run together. */
export class Batches {
  readonly #parts: JobParts;
  readonly #store: Pick<SlotStore, 'view' | 'isApart'>;
  /** In the order of their arrival. A client has at most one. */
  #waiting: Waiting[] = [];
  readonly #running: Set<Batch> = new Set();
  /** For each slot, how often running batches lock it. It is allocated with the first stretch. */
  #locks: Uint32Array = new Uint32Array(0);
  #hasNews = false;

  constructor(parts: JobParts, store: Pick<SlotStore, 'view' | 'isApart'>) {
    this.#parts = parts;
    this.#store = store;
    parts.host.events.tick.add(() => this.#expire());
  }

  /** Takes a stretch from the front of a queue that has nothing under way. Returns false if there is none. */
  take(queue: ClientQueue): boolean {
    const { host, cluster, sessions } = this.#parts;
    const { mode, transport } = queue.session;
    if (!mode.crossesGroups || transport.kind !== 'socket' || host.node.level < FOURTH_LEVEL)
      return false;
    if (this.#store.view === null || this.#store.isApart) return false;
    const isReachable = (group: string): boolean => sessions.isReachable(group);
    const stretch = firstStretch(
      { table: host.table, view: cluster.view, isReachable },
      queue.waiting,
    );
    if (stretch === null) return false;
    if (this.#locks.length === 0) this.#locks = new Uint32Array(SLOTS);
    host.proxy.handOver(stretch.commands, IN_BATCH);
    this.#waiting.push({ stretch, since: host.now() });
    this.#changed();
    return true;
  }

  #changed(): void {
    if (!this.#hasNews) this.#parts.host.touch();
    this.#hasNews = true;
  }

  /** At the end of a turn: starts the stretches that no running batch is in the way of. */
  flush(): void {
    if (!this.#hasNews) return;
    this.#hasNews = false;
    const blocked: Waiting[] = [];
    for (let rest = this.#waiting.splice(0); rest.length > 0; )
      rest = this.#startNext(rest, blocked);
    for (const { stretch } of blocked) this.#count(stretch, -1);
    this.#waiting = blocked.concat(this.#waiting);
  }

  /** Starts one batch, and returns the stretches that may yet form others. */
  #startNext(candidates: readonly Waiting[], blocked: Waiting[]): Waiting[] {
    const stretches: Stretch[] = [];
    const rest: Waiting[] = [];
    let [operations, bytes] = [0, 0];
    for (const waiting of candidates) {
      const { stretch } = waiting;
      const hasRoom =
        operations + stretch.slots.length <= MAX_OPERATIONS && bytes + stretch.bytes <= MAX_BYTES;
      if (!hasRoom || stretch.key !== (stretches[0] ?? stretch).key) rest.push(waiting);
      else if (stretch.slots.some((slot) => slot >= 0 && this.#locks[slot] !== 0)) {
        // Its slots count as taken for those behind it, which could otherwise keep it waiting forever.
        this.#count(stretch, 1);
        blocked.push(waiting);
      } else {
        stretches.push(stretch);
        operations += stretch.slots.length;
        bytes += stretch.bytes;
      }
    }
    if (stretches.length > 0)
      this.#start(stretches, stretches.length === 1 && stretches.every(isLong));
    return rest;
  }

  #count({ slots }: Stretch, change: 1 | -1): void {
    const locks = this.#locks;
    for (const slot of slots) if (slot >= 0) locks[slot] = (locks[slot] as number) + change;
  }

  #start(stretches: readonly Stretch[], isPersistent: boolean): void {
    const batch = new Batch(this.#parts, stretches);
    this.#running.add(batch);
    if (batch.takesLocks) for (const stretch of stretches) this.#count(stretch, 1);
    batch.run(isPersistent, (result) => this.#ended(batch, result, isPersistent));
  }

  #ended(batch: Batch, result: Result | null, wasPersistent: boolean): void {
    const { stretches } = batch;
    this.#running.delete(batch);
    if (batch.takesLocks) for (const stretch of stretches) this.#count(stretch, -1);
    if (this.#waiting.length > 0) this.#changed();
    if (result?.kind === 'done') batch.answer(result.replies);
    else if (result?.kind === 'unanswered') batch.answer(result.error);
    else {
      this.#parts.counters.retries++;
      for (const stretch of stretches) {
        const readsAgain =
          result === AGAIN && !wasPersistent && !stretch.isWrite && isLong(stretch);
        if (readsAgain) this.#start([stretch], true);
        else this.#parts.host.proxy.sendSingly(stretch.commands);
      }
    }
  }

  /** Sent singly, a command waits only for its own group, and for those of the commands before it. */
  #expire(): void {
    const { host, cluster } = this.#parts;
    if (this.#running.size === 0) return;
    const limit = host.now() - cluster.electionTimeout;
    for (const batch of this.#running)
      if (batch.startedAt < limit && batch.giveUp()) this.#ended(batch, null, true);
    const isStuck = [...this.#running].some(({ startedAt }) => startedAt < limit);
    if (!isStuck) return;
    const overdue = this.#waiting.filter(({ since }) => since < limit);
    this.#waiting = this.#waiting.filter(({ since }) => since >= limit);
    for (const { stretch } of overdue) host.proxy.sendSingly(stretch.commands);
  }
}

function isLong({ roundTrips }: Stretch): boolean {
  return roundTrips > ROUND_TRIPS_OF_READ;
}
