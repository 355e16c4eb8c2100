import { assert } from '../../../src/base/assert.ts';
import type { Prng } from '../../../src/base/prng.ts';
import type { LinkWorld } from '../../../src/replica/links/peer-link.ts';
import type { World } from '../../../src/world/world.ts';
import { TestEvent } from './event-queue.ts';
import { SimClock } from './sim-clock.ts';
import { type CrashKind, SimDisk } from './sim-disk.ts';
import { SimFiles } from './sim-files.ts';
import type { Way } from './sim-inode.ts';
import type { SimKernel } from './sim-kernel.ts';
import type { NetworkHost, SimNetwork } from './sim-network.ts';
import type { CpuOptions, DiskOptions } from './sim-options.ts';
import { type PeersHear, ProcessGone, SimProcess } from './sim-process.ts';
import { threadWorldOf, worldOf } from './sim-process-doors.ts';
import { ProcessNetwork } from './sim-process-network.ts';
import { SimSnapshotStores } from './sim-snapshot-store.ts';
import type { SimSocket } from './sim-socket.ts';

/** Longest initial uptime of a machine, in milliseconds. */
const LONGEST_UPTIME = 1e9;

export interface CrashOptions {
  /**
   * `kill`: the process dies, and what it wrote stays in the system's memory. `power`: unsynced
   * data is lost, torn or kept at random. Default: `power`.
   */
  readonly kind?: CrashKind;
  /**
   * `reset`: its peers see their connections end, and new ones are refused. `silence`: they hear
   * nothing until the machine runs again. Default: `reset` for a kill, random for a power cut.
   */
  readonly peers?: PeersHear;
  /** Decides what happens to the disk. Default: the disk's own generator. */
  readonly random?: Prng;
  /** Default: random. */
  readonly way?: Way;
}

export interface MachineOptions {
  /** Milliseconds by which the wall clock is ahead; default: random within ±50 ms. */
  readonly clockOffset?: number;
  /** Local milliseconds per true millisecond, minus one; default: random within ±0.0001. */
  readonly clockDrift?: number;
}

export interface SimMachineParts {
  readonly kernel: SimKernel;
  readonly network: SimNetwork;
  readonly name: string;
  readonly index: number;
  readonly cpu: CpuOptions;
  readonly disk: DiskOptions;
  readonly log: ((machine: string, line: string) => void) | undefined;
}

/** A computer with its own disk and clocks, and the one process that runs on it. */
export class SimMachine implements NetworkHost {
  readonly name: string;
  readonly index: number;
  address: string;
  readonly disk: SimDisk;
  readonly #parts: SimMachineParts;
  readonly #random: Prng;
  readonly #clock: SimClock;
  #answers = true;
  #lives = 0;
  #process: SimProcess | null = null;
  #network: ProcessNetwork | null = null;
  #world: World | null = null;
  /** The second thread of the process, if it has one. */
  #second: SimProcess | null = null;

  constructor(parts: SimMachineParts, options: MachineOptions) {
    this.#parts = parts;
    this.name = parts.name;
    this.index = parts.index;
    this.address = `10.0.${parts.index >> 8}.${parts.index & 255}`;
    this.#random = parts.kernel.random(`machine ${parts.name}`);
    this.disk = new SimDisk(parts.disk, parts.kernel.random(`disk ${parts.name}`));
    const offset = options.clockOffset ?? (this.#random.float() - 0.5) * 100;
    const drift = options.clockDrift ?? (this.#random.float() - 0.5) * 0.0002;
    this.#clock = new SimClock({ offset, drift }, this.#bootTime());
    parts.network.add(this);
    this.#begin();
  }

  /** Takes another address, also from another machine. Its process must be down. */
  moveTo(address: string): void {
    this.#parts.network.release(this);
    this.address = address;
    this.#parts.network.add(this);
  }

  /** Whether a process runs here. */
  get running(): boolean {
    return this.#process !== null;
  }

  /** Whether that process is paused. */
  get isPaused(): boolean {
    return this.#process?.isStopped === true;
  }

  /** Number of processes this machine has had. */
  get lives(): number {
    return this.#lives;
  }

  /** Milliseconds of CPU time that its process has used. It rises with every turn. */
  get cpuUsed(): number {
    return this.#process?.cpuUsed ?? 0;
  }

  get answers(): boolean {
    return this.#answers;
  }

  get current(): ProcessNetwork | null {
    return this.#network;
  }

  /** The world of the running process. */
  get world(): World {
    assert(this.#world !== null, 'a crashed machine has no world until it is restarted');
    return this.#world;
  }

  /** What the machine's monotonic clock shows now. */
  get localTime(): number {
    return this.#clock.localAt(this.#process?.localNow() ?? this.#parts.kernel.now);
  }

  /** Calls back in a turn of the current process, if it lives long enough. */
  call(callback: (world: World) => void): void {
    const world = this.world;
    this.#process?.tell('call', 0, () => callback(world));
  }

  /** Ends the process at once. None of its callbacks is called again, and its own calls throw. */
  crash(options: CrashOptions = {}): void {
    const process = this.#process;
    if (process === null) return;
    const kind = options.kind ?? 'power';
    const drawn: PeersHear = this.#random.chance(0.5) ? 'reset' : 'silence';
    const peers = options.peers ?? (kind === 'kill' ? 'reset' : drawn);
    this.#parts.kernel.trace.record(process.localNow(), this.name, 'crash', `${kind} ${peers}`);
    this.#process = null;
    this.#network = null;
    this.#world = null;
    this.#answers = peers === 'reset';
    process.end(peers);
    this.#second?.end(peers);
    this.#second = null;
    if (kind === 'power') this.disk.crash(options.random, options.way);
  }

  /** For a process that ends itself: never returns, like `process.exit`. */
  exit(): never {
    this.crash({ kind: 'kill' });
    throw new ProcessGone();
  }

  /** Like {@link exit}. `next` is called a moment later, unless another process has started by then. */
  exitAnd(next: () => void): never {
    const { kernel } = this.#parts;
    const lives = this.#lives;
    kernel.schedule(new TestEvent(() => this.#lives === lives && next()), kernel.now + 20);
    this.exit();
  }

  /** Starts the next process on the disk as it is. */
  restart(): World {
    assert(this.#process === null, 'a machine is restarted after a crash');
    const { kernel, network } = this.#parts;
    kernel.trace.record(kernel.now, this.name, 'restart', this.#lives);
    this.#clock.go(kernel.now);
    if (!this.#answers) this.#clock.reboot(this.#bootTime(), kernel.now);
    this.#answers = true;
    const world = this.#begin();
    network.answersAgain((socket: SimSocket) => socket.process.name === this.name);
    return world;
  }

  /** Pauses the process for this long; it then handles everything that arrived meanwhile at once. */
  pause(milliseconds: number): void {
    const { kernel } = this.#parts;
    kernel.trace.record(kernel.now, this.name, 'pause', milliseconds);
    this.#process?.stopUntil(kernel.now + milliseconds);
    this.#second?.stopUntil(kernel.now + milliseconds);
  }

  /** The monotonic clock stands still, as that of a suspended virtual machine, until {@link startClock}. */
  stopClock(): void {
    this.#clock.stop(this.#parts.kernel.now);
  }

  /** It goes on from where it stood, and the wall clock is set right. */
  startClock(): void {
    this.#clock.go(this.#parts.kernel.now);
  }

  /** All work of the current process takes so many times as long. */
  slowCpu(factor: number): void {
    if (this.#process !== null) this.#process.slowness = factor;
  }

  /** Keeps the process busy with one task for this long, however slow it is. Its second thread goes on. */
  keepBusy(milliseconds: number): void {
    const process = this.#process;
    process?.tell('call', 'busy', () => process.consume(milliseconds / process.slowness));
  }

  /** The code that is running now takes this long. */
  consume(milliseconds: number): void {
    this.#process?.consume(milliseconds);
  }

  /** How long the first thread has been in its current turn, in milliseconds. */
  get standsStillFor(): number {
    return this.#process?.standsStillFor ?? 0;
  }

  /** Runs a callback in a turn of the second thread. */
  tellSecond(callback: () => void): void {
    this.#second?.tell('call', 0, callback);
  }

  /** Starts a second thread of the current process, which does not wait for the first. */
  secondThread(): LinkWorld {
    const { kernel, network, cpu } = this.#parts;
    const name = `${this.name}'`;
    const pid = 1000 + this.#lives;
    const process = new SimProcess({ kernel, name, pid, clock: this.#clock, cpu });
    this.#second = process;
    const random = kernel.random(`thread ${name} ${this.#lives}`);
    return threadWorldOf(process, new ProcessNetwork(network, this, process), random);
  }

  /** From now on the clocks run at another rate: 0.001 is 1 ms per second too fast. */
  setClockDrift(drift: number): void {
    this.#clock.setDrift(drift, this.#parts.kernel.now);
  }

  useExactClock(): void {
    this.#clock.makeExact(this.#parts.kernel.now);
  }

  /** Steps the wall clock by this many milliseconds. */
  stepWallClock(milliseconds: number): void {
    this.#clock.stepWall(milliseconds);
  }

  #begin(): World {
    const { kernel, network, cpu, log } = this.#parts;
    this.#lives += 1;
    const process = new SimProcess({
      kernel,
      name: this.name,
      pid: 1000 + this.#lives,
      clock: this.#clock,
      cpu,
    });
    const doors = new ProcessNetwork(network, this, process);
    const files = new SimFiles(this.disk, process, (how) => this.crash(how));
    const world = worldOf(process, {
      random: kernel.random(`process ${this.name} ${this.#lives}`),
      network: doors,
      bootId: this.disk.boots,
      files,
      diskSpace: () => this.disk.volume.space,
      snapshots: new SimSnapshotStores({ disk: this.disk, files, process }),
      log: (line) => {
        process.trace('log', line);
        log?.(this.name, line);
      },
    });
    this.#process = process;
    this.#network = doors;
    this.#world = world;
    return world;
  }

  #bootTime(): number {
    return Math.floor(this.#random.float() * LONGEST_UPTIME) / 1000;
  }
}
