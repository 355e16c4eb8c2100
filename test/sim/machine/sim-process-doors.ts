import type { Prng } from '../../../src/base/prng.ts';
import type { LinkWorld } from '../../../src/replica/links/peer-link.ts';
import { BackgroundBudget } from '../../../src/world/background/budget.ts';
import type { Directory } from '../../../src/world/directory.ts';
import { sharedScripts } from '../../../src/world/lua-scripts.ts';
import type { SnapshotStores } from '../../../src/world/snapshot-store.ts';
import type {
  Files,
  MemoryLimits,
  MemoryUse,
  Network,
  ProcessFacts,
  Random,
  Timer,
  Timers,
  World,
} from '../../../src/world/world.ts';
import { SimEvent } from './event-queue.ts';
import { ProcessClock } from './sim-clock.ts';
import type { Delivery, SimProcess } from './sim-process.ts';

/** Nobody is in it, and after a while it says so. */
function emptyDirectory(process: SimProcess): Directory {
  return {
    ask: (_settings, _question, done) => {
      const reason = 'the directory has nobody of this name';
      new ProcessTimers(process).after(1, () => done({ kind: 'stranger', reason }));
    },
  };
}

export interface ProcessDoors {
  readonly bootId: number;
  readonly random: Prng;
  readonly network: Network;
  readonly files: Files;
  readonly diskSpace: NonNullable<ProcessFacts['diskSpace']>;
  readonly snapshots: SnapshotStores;
  readonly log: (line: string) => void;
}

/** The world as one process sees it. */
export function worldOf(process: SimProcess, doors: ProcessDoors): World {
  return {
    clock: new ProcessClock(process),
    random: new ProcessRandom(doors.random),
    timers: new ProcessTimers(process),
    background: new BackgroundBudget(new ProcessClock(process), new ProcessTimers(process)),
    network: doors.network,
    files: doors.files,
    snapshots: doors.snapshots,
    directory: emptyDirectory(process),
    scripts: sharedScripts,
    process: Object.assign(new SimProcessFacts(process, doors), { bootId: doors.bootId }),
  };
}

/** The same for a second thread, which has no files. */
export function threadWorldOf(process: SimProcess, network: Network, random: Prng): LinkWorld {
  return {
    clock: new ProcessClock(process),
    timers: new ProcessTimers(process),
    network,
    random: new ProcessRandom(random),
  };
}

class ProcessRandom implements Random {
  readonly #random: Prng;

  constructor(random: Prng) {
    this.#random = random;
  }

  uint32(): number {
    return this.#random.uint32();
  }
}

class ProcessTimers implements Timers {
  readonly #process: SimProcess;

  constructor(process: SimProcess) {
    this.#process = process;
  }

  after(delay: number, callback: () => void): Timer {
    return new SimTimer(this.#process, delay, callback);
  }

  turnEnd(callback: () => void): void {
    this.#process.turnEnd(callback);
  }
}

/** Fires when the machine's clock shows it, on a whole millisecond, like libuv's timers. */
class SimTimer extends SimEvent implements Timer, Delivery {
  readonly #process: SimProcess;
  readonly #due: number;
  #callback: (() => void) | null;

  constructor(process: SimProcess, delay: number, callback: () => void) {
    super();
    process.enter(0);
    this.#process = process;
    this.#callback = callback;
    this.#due = Math.ceil(process.clock.localAt(process.localNow()) + Math.max(delay, 0));
    this.#schedule();
  }

  cancel(): void {
    this.#callback = null;
  }

  fire(): void {
    if (this.#callback === null || !this.#process.alive) return;
    // The clock may have been slowed down meanwhile.
    if (this.#process.clock.localAt(this.#process.kernel.now) < this.#due) this.#schedule();
    else this.#process.enqueue(this);
  }

  deliver(): void {
    const callback = this.#callback;
    if (callback === null) return;
    this.#callback = null;
    this.#process.trace('timer', this.#due);
    callback();
  }

  #schedule(): void {
    const { clock, kernel } = this.#process;
    const time = clock.trueAt(this.#due);
    // While the clock stands still it looks again every millisecond.
    kernel.schedule(this, Number.isFinite(time) ? time : kernel.now + 1);
  }
}

/** Bytes of memory that every process appears to use. */
const USED: number = 32 * 1024 * 1024;

class SimProcessFacts implements ProcessFacts {
  readonly pid: number;
  readonly os: string = 'linux';
  readonly architecture: string = 'x64';
  readonly maxOpenFiles: number = Number.POSITIVE_INFINITY;
  readonly diskSpace: ProcessDoors['diskSpace'];
  readonly runtime: string = 'simulation';
  readonly limits: MemoryLimits = { machine: 256 * USED, usable: 200 * USED, heap: 128 * USED };
  readonly #process: SimProcess;
  readonly #log: (line: string) => void;

  constructor(process: SimProcess, { log, diskSpace }: ProcessDoors) {
    this.diskSpace = diskSpace;
    this.pid = process.pid;
    this.#process = process;
    this.#log = log;
  }

  memory(): MemoryUse {
    return { heap: USED, total: USED, liveHeap: USED, live: USED, collections: 0 };
  }

  resident(): number {
    return 2 * USED;
  }

  releaseMemory(): void {}

  collectGarbage(): void {}

  beat(): void {}

  cpu(): { readonly user: number; readonly system: number } {
    return { user: this.#process.cpuUsed / 1000, system: 0 };
  }

  log(line: string): void {
    this.#log(line);
  }
}
