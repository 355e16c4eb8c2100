import { entryBytesFor } from '../budget/budget.ts';
import { OOM } from '../commands/errors.ts';
import type { ErrorReply } from '../resp/reply.ts';
import type { MemoryUse, ProcessFacts } from '../world/world.ts';
import { MEMORY_FULL } from './errors.ts';
import { Ceiling, type Fill } from './eviction/ceiling.ts';
import type { Evictor } from './eviction/evictor.ts';

const MEGABYTE = 1024 * 1024;
/** Bytes of the heap that V8 keeps for new objects. */
const YOUNG_GENERATION = 24 * MEGABYTE;
/** Most bytes beyond a limit that may be used until it is known how much is garbage. */
export const MOST_DOUBT: number = 48 * MEGABYTE;
/** Safe part of the rest, for old objects. */
const SAFE_PART = 0.78;
/** Heap pages are never quite full. */
const WASTE_PART = 1 / 16;
/** Once applied, a small command takes about this many times its bytes. */
const GROWTH = 3;
/** Commands, or bytes from clients, between two looks. */
const LOOK_COMMANDS = 64;
const LOOK_BYTES = 256 * 1024;
/** Memory used since the last collection counts as data if it is less than this part of a limit. */
const CERTAIN_PART = 1 / 32;
/** Garbage is collected when less than this part of a limit is left. */
const EARLY_PART = 1 / 16;
const CLIENTS_PART = 1 / 4;
const CLIENTS_PART_WHEN_FULL = 1 / 16;
/** Requested collections take at most one part in this many of the time. */
const COLLECTION_SHARE = 4;
const LEAST_INTERVAL = 100;
/** The same for collections without a change in the dataset: departed clients may have freed memory. */
const HOPE_SHARE = 20;
const LEAST_HOPE_INTERVAL = 5000;

export interface MemoryGuardSetup {
  readonly memory: Pick<ProcessFacts, 'limits' | 'memory' | 'collectGarbage'>;
  readonly settings: { readonly maxmemory: number; readonly maxmemoryClients: number };
  /** Knows about `maxmemory`. */
  readonly evictor: Pick<Evictor, 'isFull' | 'canEvict' | 'followsCeiling' | 'used'>;
  /** Counted where clients are served. */
  readonly statistics: { readonly commands: number; readonly netInput: number };
  readonly now: () => number;
  /** Bytes proposed and not applied yet. */
  readonly unappliedBytes: () => number;
  /**
   * Bytes of keys outside the heap. They count as part of it, so that its limit bounds a dataset of
   * small values of any type.
   */
  readonly cellBytes: () => number;
  /** Changes with each applied entry. */
  readonly applied: () => number;
  /** Takes a snapshot if entries are new: deleted large values stay in memory until it lacks them. */
  readonly save: () => void;
  /** Bytes of such values, if snapshots can be taken. */
  readonly deadBytes: () => number;
}

/**
 * Decides when commands that need memory must be refused: if the dataset is above `maxmemory`, or
 * shortly before the heap or the machine is full. What they hold includes garbage, so near their
 * limits a collection is requested; what counts is how much is alive after it.
 */
export class MemoryGuard {
  readonly #setup: MemoryGuardSetup;
  readonly #heapLimit: number;
  /** Bytes beyond the limit that may be used until it is known how much is garbage. */
  readonly #heapDoubt: number;
  #use: MemoryUse;
  /** The heap or the machine is nearly full. */
  #isFull = false;
  peak = 0;
  readonly ceiling: Ceiling = new Ceiling();
  #commands = 0;
  #netInput = 0;
  /** As of the last full garbage collection. */
  #collections: number;
  #applied = 0;
  /** Bytes of deleted values that waited for a snapshot then; and the most that it may have found alive. */
  #dead = 0;
  #deadFound = 0;
  /** When a collection was requested; null: none is under way. */
  #askedAt: number | null = null;
  #nextCollection = 0;
  /** From then on a collection is worthwhile even if no entry was applied. */
  #hopeAt = 0;

  constructor(setup: MemoryGuardSetup) {
    this.#setup = setup;
    const { limits } = setup.memory;
    this.#heapLimit = heapForData(limits.heap);
    this.#heapDoubt = doubtFor(limits.heap);
    this.#use = setup.memory.memory();
    this.#collections = this.#use.collections;
  }

  /** Why a command that may need memory is refused now; null: it is not. */
  get refusal(): ErrorReply | null {
    const { evictor, statistics } = this.#setup;
    const passed = Math.abs(statistics.commands - this.#commands) >= LOOK_COMMANDS;
    if (passed || Math.abs(statistics.netInput - this.#netInput) >= LOOK_BYTES) this.look();
    if (this.#isFull && !this.awaitsEviction) return MEMORY_FULL;
    return evictor.isFull ? OOM : null;
  }

  /** The memory is full, but writes can wait for keys to be evicted. */
  get awaitsEviction(): boolean {
    const { evictor } = this.#setup;
    return this.#isFull && !this.ceiling.isFutile && evictor.followsCeiling && evictor.canEvict;
  }

  /** Whether the heap or the machine is nearly full, whatever `maxmemory` says. */
  get isExhausted(): boolean {
    return this.#isFull;
  }

  /**
   * Bytes that all clients together may hold in commands and replies: `maxmemory-clients`, or by
   * default a part of what the node may use, less while that is nearly full.
   */
  get clientBytes(): number {
    const { settings, memory } = this.#setup;
    const { maxmemory, maxmemoryClients } = settings;
    // A negative setting is a percentage of `maxmemory`.
    const bytes = maxmemoryClients < 0 ? (maxmemory * -maxmemoryClients) / 100 : maxmemoryClients;
    if (bytes > 0) return bytes;
    return memory.limits.usable * (this.#isFull ? CLIENTS_PART_WHEN_FULL : CLIENTS_PART);
  }

  /**
   * Bytes that all clients may hold before a large reply is refused. It stays below the default of
   * {@link clientBytes}, also if the reply fills the memory, so its client is not disconnected halfway.
   * `maxmemory-clients` can only raise it: a lower setting asks for disconnections.
   */
  replyBytes(noEvict: boolean): number {
    const { settings, memory, evictor } = this.#setup;
    const { usable } = memory.limits;
    const free = Math.max(
      this.#isFull ? 0 : usable - evictor.used,
      usable * CLIENTS_PART_WHEN_FULL,
    );
    const bytes = noEvict ? free : Math.min(free, usable * CLIENTS_PART);
    return settings.maxmemoryClients === 0 ? bytes : Math.max(bytes, this.clientBytes);
  }

  /** Called periodically too, in case no commands arrive. */
  look(): void {
    const { memory, statistics, unappliedBytes, now, save } = this.#setup;
    this.#commands = statistics.commands;
    this.#netInput = statistics.netInput;
    this.#use = memory.memory();
    const isFresh = this.#use.collections !== this.#collections;
    if (isFresh) this.#collected(now());
    const { total, live } = this.#use;
    const cells = this.#setup.cellBytes();
    const heap = this.#use.heap + cells;
    const liveHeap = this.#use.liveHeap + cells;
    const { usable } = memory.limits;
    this.peak = Math.max(this.peak, total);
    if (isFresh) this.#measure(liveHeap, live);
    else if (this.ceiling.bytes < Number.POSITIVE_INFINITY)
      this.ceiling.relax(this.#fill(liveHeap, Math.min(live, total)), now());
    const coming = GROWTH * unappliedBytes();
    this.#isFull =
      isAbove(this.#heapLimit, heap + coming, liveHeap, this.#heapDoubt) ||
      isAbove(usable, total + coming, live, MOST_DOUBT);
    const wanted =
      this.#mayHelp(this.#heapLimit, heap, liveHeap) || this.#mayHelp(usable, total, live);
    if (!wanted || this.#askedAt !== null || now() < this.#nextCollection) return;
    if (this.#isFull || this.refusal !== null) save();
    this.#askedAt = now();
    memory.collectGarbage();
  }

  /** Evicting cannot free what only waits for a snapshot: it would add to it. */
  #measure(heap: number, total: number): void {
    const { evictor, save } = this.#setup;
    const { used, limit } = this.#fill(heap, total);
    this.ceiling.measured({ used: used - this.#deadFound, limit }, evictor.used);
    if (used > limit * (1 - EARLY_PART) && this.#dead > limit * CERTAIN_PART) save();
  }

  #fill(heap: number, total: number): Fill {
    const { usable } = this.#setup.memory.limits;
    return heap / this.#heapLimit > total / usable
      ? { used: heap, limit: this.#heapLimit }
      : { used: total, limit: usable };
  }

  /** Near or above the limit, where a collection could change that. */
  #mayHelp(limit: number, used: number, live: number): boolean {
    if (used <= limit * (1 - EARLY_PART)) return false;
    if (!isCertain(limit, used, live)) return true;
    if (used <= limit) return false;
    if (this.#deadFound > 0) return true;
    return this.#setup.applied() !== this.#applied || this.#setup.now() >= this.#hopeAt;
  }

  #collected(now: number): void {
    const took = this.#askedAt === null ? 0 : now - this.#askedAt;
    this.#askedAt = null;
    this.#nextCollection = now + Math.max(LEAST_INTERVAL, took * (COLLECTION_SHARE - 1));
    this.#hopeAt = now + Math.max(LEAST_HOPE_INTERVAL, took * (HOPE_SHARE - 1));
    this.#collections = this.#use.collections;
    this.#applied = this.#setup.applied();
    // A snapshot that ended during the collection has released its values too late for it.
    const dead = this.#setup.deadBytes();
    this.#deadFound = Math.max(dead, this.#dead);
    this.#dead = dead;
  }
}

/** The last collection was so recent that all used memory counts as alive. */
function isCertain(limit: number, used: number, live: number): boolean {
  return used - live <= limit * CERTAIN_PART;
}

/** `doubt`: bytes beyond the limit that may be used while they may be garbage. */
function isAbove(limit: number, used: number, live: number, doubt: number): boolean {
  return used > limit && (live > limit || used > limit + doubt || isCertain(limit, used, live));
}

/** Bytes of a heap that the dataset may fill. The rest is for the last entries, and for deleting. */
export function heapForData(heap: number): number {
  const reserve = YOUNG_GENERATION + entryBytesFor(heap) + heap * WASTE_PART;
  return Math.min(Math.max(heap - reserve, heap / 2), safeHeap(heap) - doubtFor(heap));
}

/** With more than this alive, V8 may give up after several collections in a row that found no garbage. */
export function safeHeap(heap: number): number {
  return (heap - YOUNG_GENERATION) * SAFE_PART;
}

function doubtFor(heap: number): number {
  return Math.min(MOST_DOUBT, safeHeap(heap) / 8);
}
