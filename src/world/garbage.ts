import { getHeapStatistics } from 'node:v8';
import { MessageChannel } from 'node:worker_threads';
import { IS_BUN } from './memory-limits.ts';
import type { MemoryUse } from './world.ts';

/**
 * V8 starts a collection when the memory outside its heap has grown by this many bytes since the
 * last one.
 */
const PRESSURE = 80 * 1024 * 1024;
/** Growth of that memory at which one is started here, before V8 does at 64 MB: an arena adds 32. */
const EARLY_PRESSURE = 30 * 1024 * 1024;
/** A smaller heap is collected quickly in any case. */
const LARGE_HEAP = 128 * 1024 * 1024;

/**
 * How much memory this thread uses, and how much of it was alive at V8's last full collection.
 * Between two of those, garbage cannot be told from data.
 */
export class Garbage {
  #collections = 0;
  #live: number;
  #liveHeap: number;
  /** The least memory outside the heap since then. */
  #leastExternal = Number.POSITIVE_INFINITY;
  #isForestalling = false;
  readonly #sentinels: FinalizationRegistry<null>;

  constructor() {
    const { heap, external } = this.#now();
    this.#liveHeap = heap;
    this.#live = heap + external;
    // Collections of only the young generation do not trigger it.
    this.#sentinels = new FinalizationRegistry(() => this.#collected());
    this.#sentinels.register({}, null);
  }

  get use(): MemoryUse {
    const { heap, external } = this.#now();
    this.#forestall(heap, external);
    return {
      heap,
      total: heap + external,
      liveHeap: this.#liveHeap,
      live: this.#live,
      collections: this.#collections,
    };
  }

  /**
   * Makes V8 start a collection, in small steps alongside all other work; `gc()` would stop
   * everything for a second per ten million keys. Growing memory outside the heap is what triggers
   * it.
   */
  collect(): void {
    const { port1 } = new MessageChannel();
    try {
      const pressure = new ArrayBuffer(PRESSURE);
      // Once sent away it no longer counts, and it was never touched.
      port1.postMessage(null, [pressure]);
    } catch {
      // There is not even that much address space: V8 has reasons enough to collect.
    } finally {
      port1.close();
    }
  }

  /**
   * While V8's own limit is exceeded, every new buffer pays 5 to 10 ms of the collection, which adds up
   * to a pause of a second with ten million keys. One that starts earlier runs in the background.
   */
  #forestall(heap: number, external: number): void {
    this.#leastExternal = Math.min(this.#leastExternal, external);
    if (this.#isForestalling || heap < LARGE_HEAP) return;
    this.#isForestalling = external - this.#leastExternal > EARLY_PRESSURE;
    if (this.#isForestalling) this.collect();
  }

  #collected(): void {
    const { heap, external } = this.#now();
    this.#collections++;
    this.#leastExternal = external;
    this.#isForestalling = false;
    this.#liveHeap = heap;
    this.#live = heap + external;
    this.#sentinels.register({}, null);
  }

  #now(): { readonly heap: number; readonly external: number } {
    if (IS_BUN) {
      // Bun's imitation of V8's statistics visits every object, and its heap includes the external memory.
      const { heapUsed, external } = process.memoryUsage();
      return { heap: Math.max(0, heapUsed - external), external };
    }
    const statistics = getHeapStatistics();
    return { heap: statistics.used_heap_size, external: statistics.external_memory };
  }
}

/** Only the inspector's collection shrinks the heap at once. Its session opens no port. */
export async function releaseMemory(): Promise<void> {
  try {
    const session = new (await import('node:inspector')).Session();
    session.connect();
    session.post('HeapProfiler.collectGarbage', () => setImmediate(() => session.disconnect()));
  } catch {
    // A runtime without an inspector keeps the memory until it collects by itself.
  }
}
