import { randomFillSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { BackgroundBudget } from './background/budget.ts';
import { DiskSpace } from './disk-space.ts';
import { Garbage, releaseMemory } from './garbage.ts';
import { LogOutput } from './log-output.ts';
import { RealThreadProbe } from './long-turns/thread-probe.ts';
import { TurnMeter } from './long-turns/turn-meter.ts';
import { sharedScripts } from './lua-scripts.ts';
import { availableMemory, CurrentLimits, heapLimit } from './memory-limits.ts';
import { useNativeCrc } from './native-crc.ts';
import { RealNetwork } from './network/real-network.ts';
import { RealClock, RealTimers } from './real-clock.ts';
import { RealDirectory } from './real-directory.ts';
import { meteredFiles } from './real-files.ts';
import { RealSnapshotStores } from './real-snapshot-store.ts';
import type { MemoryUse, ProcessFacts, Random, World } from './world.ts';

export interface RealWorldOptions {
  /** The file to append the log to; empty or absent: standard output. */
  readonly logFile?: string;
  /** Memory of the machine or the container, in bytes; absent: the system is asked. */
  readonly memory?: number;
  /** The counter of {@link ProcessFacts.beat}. */
  readonly pulse?: Int32Array;
}

/** The world of this machine and this process. */
export function openRealWorld(options: RealWorldOptions = {}): World {
  useNativeCrc();
  const facts = new RealProcess(options);
  const clock = new RealClock();
  const timers = new RealTimers();
  const meter = new TurnMeter(new RealThreadProbe(), (callback) => timers.turnEnd(callback));
  timers.turnEnds.onEnded = () => meter.turnEnded();
  return {
    clock,
    random: new RealRandom(),
    timers,
    background: new BackgroundBudget(clock, timers),
    network: new RealNetwork((line) => facts.log(line), timers),
    meter,
    files: meteredFiles(meter),
    snapshots: new RealSnapshotStores(),
    directory: new RealDirectory(),
    process: facts,
    scripts: sharedScripts,
  };
}

/** Random numbers from the system, fetched many at a time. */
export class RealRandom implements Random {
  readonly #pool = new Uint32Array(256);
  #next: number = this.#pool.length;

  uint32(): number {
    if (this.#next === this.#pool.length) {
      randomFillSync(this.#pool);
      this.#next = 0;
    }
    const value = this.#pool[this.#next] as number;
    this.#next += 1;
    return value;
  }
}

/** Only Linux has this in a file. */
function openFilesLimit(): number {
  try {
    const found = /^Max open files +([0-9]+)/m.exec(readFileSync('/proc/self/limits', 'utf8'));
    return found === null ? Number.POSITIVE_INFINITY : Number(found[1]);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

function bootId(): number {
  try {
    return (
      Number.parseInt(readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').slice(0, 8), 16) ||
      0
    );
  } catch {
    return 0;
  }
}

class RealProcess implements ProcessFacts {
  readonly pid: number = process.pid;
  readonly bootId: number = bootId();
  readonly os: string = process.platform;
  readonly architecture: string = process.arch;
  readonly runtime: string = `node ${process.versions.node}`;
  readonly limits: CurrentLimits;
  readonly #output: LogOutput;
  readonly #pulse: Int32Array | null;
  readonly #diskSpaces: Map<string, DiskSpace> = new Map();
  readonly #garbage = new Garbage();
  readonly maxOpenFiles: number = openFilesLimit();

  constructor({ logFile, memory, pulse }: RealWorldOptions) {
    this.#output = new LogOutput(logFile ?? '');
    this.#pulse = pulse ?? null;
    const machine = memory ?? availableMemory();
    this.limits = new CurrentLimits(machine, heapLimit(machine));
  }

  memory(): MemoryUse {
    return this.#garbage.use;
  }

  resident(): number {
    return process.memoryUsage.rss();
  }

  diskSpace(path: string): ReturnType<DiskSpace['of']> {
    const space = this.#diskSpaces.get(path) ?? new DiskSpace();
    this.#diskSpaces.set(path, space);
    return space.of(path);
  }

  releaseMemory(): void {
    void releaseMemory();
  }

  collectGarbage(): void {
    this.#garbage.collect();
  }

  beat(): void {
    this.limits.refresh(performance.now());
    if (this.#pulse !== null) Atomics.add(this.#pulse, 0, 1);
  }

  cpu(): { readonly user: number; readonly system: number } {
    const usage = process.cpuUsage();
    return { user: usage.user / 1e6, system: usage.system / 1e6 };
  }

  log(line: string): void {
    this.#output.write(`${line}\n`);
  }
}
