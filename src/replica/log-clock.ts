import { asUnixMs, type NodeId, type UnixMs } from '../base/ids.ts';
import { LeapWatch } from '../base/leap-watch.ts';
import type { Clock } from '../world/world.ts';

/**
 * To approach the wall clock, the log's time runs faster or slower than a monotonic clock by at
 * most this. So a time to live is off by at most 1 %.
 */
const MAX_CORRECTION = 0.01;
/** Milliseconds between comparisons with the wall clock. */
const LOOK_INTERVAL = 100;
/** Wall clocks that differ by more than this many ms are reported. */
export const MAX_SKEW = 1000;

/** What a node tells the others about its clocks. */
export interface ClockReport {
  readonly wall: number;
  /** The log's time, as the node knows it. */
  readonly time: number;
  /** How fast that runs, relative to a monotonic clock. */
  readonly rate: number;
  /** False if the node has the log's time only from its disk. */
  readonly isKnown: boolean;
}

/**
 * Wall clock, log's time and its rate (f64, little endian), then one byte: whether the time is
 * known.
 */
const CLOCK_REPORT_BYTES = 25;

export function packClockReport({ wall, time, rate, isKnown }: ClockReport): Buffer {
  const bytes = Buffer.allocUnsafe(CLOCK_REPORT_BYTES);
  bytes.writeDoubleLE(wall, 0);
  bytes.writeDoubleLE(time, 8);
  bytes.writeDoubleLE(rate, 16);
  bytes[24] = isKnown ? 1 : 0;
  return bytes;
}

/** null: not a valid report. */
export function unpackClockReport(bytes: Buffer): ClockReport | null {
  if (bytes.length !== CLOCK_REPORT_BYTES) return null;
  const wall = bytes.readDoubleLE(0);
  const time = bytes.readDoubleLE(8);
  const rate = bytes.readDoubleLE(16);
  if (!isTime(wall) || !isTime(time) || !(Math.abs(rate - 1) <= 2 * MAX_CORRECTION)) return null;
  return { wall, time, rate, isKnown: bytes[24] === 1 };
}

function isTime(value: number): boolean {
  return value >= 0 && value <= Number.MAX_SAFE_INTEGER;
}

/**
 * The log's time. It follows the monotonic clock of the current leader, from where the previous
 * leader left it. It never goes back, stops or jumps, whatever happens to wall clocks, so that a
 * time to live lasts as long as requested. It slowly approaches the median of the nodes' wall
 * clocks, so a single wrong clock has no effect.
 *
 * Every node keeps it, to be able to lead. Only if no running node knows it (all were stopped), it
 * starts at the wall clock, if that is ahead: time has passed for the keys meanwhile.
 *
 * Only `advanceTime()` makes it jump. The sum of those jumps is in the dataset, and is added when the time
 * is read. Steering and reports know nothing of it.
 */
export class LogClock {
  readonly #clock: Clock;
  readonly #dataset: { readonly timeOffset: number };
  /** The offset that was seen last, and the log's time when it was first seen. */
  #jump = { offset: 0, time: 0 };
  /** The log's time at `#at` of the monotonic clock, and how fast it has run since. */
  #time: number;
  #at: number;
  #rate = 1;
  #lookAt = 0;
  #isKnown = false;
  #leads = false;
  readonly #leaps = new LeapWatch();
  /** How far the others' wall clocks are ahead of this node's monotonic clock. */
  readonly #others: Map<NodeId, number> = new Map();
  /** The log's time as each of them last knew it, and when this node heard that. */
  readonly #told: Map<
    NodeId,
    { readonly time: number; readonly rate: number; readonly at: number }
  > = new Map();

  /** `time`: the latest one stored. */
  constructor(
    clock: Clock,
    time: UnixMs,
    dataset: { readonly timeOffset: number } = { timeOffset: 0 },
  ) {
    this.#clock = clock;
    this.#dataset = dataset;
    this.#time = time - dataset.timeOffset;
    this.#at = clock.monotonic();
  }

  /** Rate of the log's time relative to a monotonic clock, as this node knows it. */
  get rate(): number {
    return this.#rate;
  }

  /** Time for an entry, or to see what is due. Whole milliseconds. */
  read(): UnixMs {
    const now = this.#clock.monotonic();
    if (this.#leads && now >= this.#lookAt) this.#steer(now);
    return asUnixMs(Math.floor(this.#timeAt(now)) + this.#dataset.timeOffset);
  }

  /** How long something has really lasted that began at `time`. After a jump, it counts from the jump. */
  ageOf(time: number): number {
    const now = this.read();
    const offset = this.#dataset.timeOffset;
    if (offset !== this.#jump.offset) this.#jump = { offset, time: now };
    return now - Math.max(time, this.#jump.time);
  }

  #timeAt(now: number): number {
    return this.#time + (now - this.#at) * this.#rate;
  }

  #set(time: number, now: number): void {
    this.#time = time;
    this.#at = now;
  }

  /** An entry with this time is applied, so it cannot be earlier now. */
  applied(time: UnixMs): void {
    const now = this.#clock.monotonic();
    const own = time - this.#dataset.timeOffset;
    if (own > this.#timeAt(now)) this.#set(own, now);
  }

  /** Whether this node is the leader. */
  set leads(leads: boolean) {
    if (leads === this.#leads) return;
    const now = this.#clock.monotonic();
    this.#set(this.#timeAt(now), now);
    this.#rate = 1;
    this.#leads = leads;
    this.#lookAt = now;
    if (!leads) return;
    if (!this.#isKnown) this.#set(Math.max(this.#time, this.#wallTime(now)), now);
    this.#isKnown = true;
  }

  /** Another node has reported its clocks. */
  heard(from: NodeId, isLeader: boolean, { wall, time, rate, isKnown }: ClockReport): void {
    const now = this.#clock.monotonic();
    this.#others.set(from, wall - now);
    if (!isKnown) {
      this.#told.delete(from);
      return;
    }
    this.#told.set(from, { time, rate, at: now });
    if (isLeader || !this.#isKnown) this.follow(from);
  }

  /**
   * The same for a node that is no member here. Its wall clock has no say, but it may lead: until it has
   * committed its own removal, or because that entry will be truncated.
   */
  heardNonMember(from: NodeId, isLeader: boolean, { time, rate, isKnown }: ClockReport): void {
    if (!isKnown) return;
    this.#told.set(from, { time, rate, at: this.#clock.monotonic() });
    if (isLeader) this.follow(from);
  }

  /**
   * Takes the time from that node's last report, even if it is behind: a node that is ahead of its leader
   * would shorten every time to live when it takes over. A report may precede the news of who leads.
   */
  follow(leader: NodeId): void {
    const told = this.#told.get(leader);
    if (this.#leads || told === undefined) return;
    this.#set(told.time, told.at);
    // Otherwise this node would drift away from its leader until the next report.
    this.#rate = told.rate;
    this.#isKnown = true;
  }

  /** Forgets the clocks of all nodes but `members`. */
  retain(members: readonly { readonly id: NodeId }[]): void {
    for (const id of [...this.#others.keys(), ...this.#told.keys()]) {
      if (members.some((member) => member.id === id)) continue;
      this.#others.delete(id);
      this.#told.delete(id);
    }
  }

  /** Whether the log's time may have stood still here since the last call, with this machine. */
  mayHaveStopped(): boolean {
    return this.#leaps.look(this.#clock.wall(), this.#clock.monotonic());
  }

  report(): ClockReport {
    const now = this.#clock.monotonic();
    return {
      wall: this.#clock.wall(),
      time: this.#timeAt(now),
      rate: this.#rate,
      isKnown: this.#isKnown,
    };
  }

  /** Sets the rate of the log's time until the next look. */
  #steer(now: number): void {
    this.#set(this.#timeAt(now), now);
    const correction = (this.#wallTime(now) - this.#time) / LOOK_INTERVAL;
    this.#rate = 1 + Math.max(-MAX_CORRECTION, Math.min(MAX_CORRECTION, correction));
    this.#lookAt = now + LOOK_INTERVAL;
  }

  /** Median of the wall clocks. If their number is even, the log's own time decides. */
  #wallTime(now: number): number {
    const times = [this.#clock.wall(), this.#timeAt(now)];
    for (const ahead of this.#others.values()) times.push(now + ahead);
    if (times.length % 2 === 0) times.splice(1, 1);
    times.sort((a, b) => a - b);
    return times[times.length >> 1] ?? this.#time;
  }

  /** How far this node's wall clock is ahead of the median, in ms. */
  get skew(): number {
    return Math.round(this.#clock.wall() - this.#wallTime(this.#clock.monotonic()));
  }

  /** How far the log's time is ahead of the median wall clock, in ms. */
  get lead(): number {
    const now = this.#clock.monotonic();
    return Math.round(this.#timeAt(now) - this.#wallTime(now));
  }
}
