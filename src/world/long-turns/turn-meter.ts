import { type DelayCause, LONG_TURN_MS } from '../../base/delay-causes.ts';
import { causeOf } from './cause.ts';

/** The thread's times are read at most this often, so a turn's figures may be off by as many milliseconds. */
const SAMPLE_MS = 10;

/** Most of a new connection's cost is in native code. It explains at most this much unreported time. */
const CONNECTION_MS = { accepted: 0.5, secured: 5 } as const;

/** Timing a short input would add a fortieth to its cost. Instead it explains this much unreported time. */
const SHORT_INPUT = { bytes: 512, milliseconds: 0.1 } as const;

/** Milliseconds since the thread began. The last two are 0 where the system does not tell. */
export interface ThreadTimes {
  readonly idle: number;
  readonly running: number;
  readonly waitingForCpu: number;
}

export interface ThreadProbe {
  start(): void;
  now(): number;
  times(): ThreadTimes;
  /** Milliseconds of garbage collection. A pause is known only in the turn after its own. */
  collecting(from: number, to: number): number;
}

/** `command` is the slowest one of the turn, or empty. */
export type DelayListener = (cause: DelayCause, milliseconds: number, command: string) => void;

/**
 * Finds the long turns of the event loop, and their causes. Work reports its time here, and a short
 * turn costs only a few reads of the clock. All times are in milliseconds.
 */
export class TurnMeter {
  readonly #probe: ThreadProbe;
  readonly #atTurnEnd: (callback: () => void) => void;
  #listener: DelayListener | null = null;
  #maxSleep = 0;
  /** The time of each kind of work since the last sample. */
  readonly #work: Map<DelayCause, { spent: number }> = new Map();
  /** All time that has ever been given to a kind of work. */
  #counted = 0;
  #slowestCommand = '';
  #slowestTime = 0;
  #connecting = 0;
  #shortInputs = 0;
  #sample: ThreadTimes = { idle: 0, running: 0, waitingForCpu: 0 };
  #sampledAt: number = Number.POSITIVE_INFINITY;
  #turnEndedAt: number = Number.POSITIVE_INFINITY;
  #longTurnEndedAt: number = Number.NEGATIVE_INFINITY;
  #isEndRequested = false;

  /** {@link turnEnded} must follow the callbacks that `atTurnEnd` schedules. */
  constructor(probe: ThreadProbe, atTurnEnd: (callback: () => void) => void) {
    this.#probe = probe;
    this.#atTurnEnd = atTurnEnd;
  }

  /** From now on the caller must call {@link requestEnd} every `maxSleep`. A longer gap is a standstill. */
  watch(listener: DelayListener, maxSleep: number): void {
    if (this.#listener === null) this.#probe.start();
    this.#listener = listener;
    this.#maxSleep = maxSleep;
    this.#turnEndedAt = this.#probe.now();
    this.#restart(this.#turnEndedAt, this.#probe.times());
  }

  /** Work begins. Returns the mark for {@link end}, which leaves out the work that is reported in between. */
  begin(): number {
    return this.#probe.now() - this.#counted;
  }

  /** Like {@link begin}, for so many bytes of a client's requests. A short input is only counted. */
  beginInput(bytes: number): number | undefined {
    if (bytes > SHORT_INPUT.bytes) return this.begin();
    this.#shortInputs++;
    return undefined;
  }

  end(cause: DelayCause, mark: number | undefined): void {
    if (mark === undefined) return;
    const now = this.#probe.now();
    this.add(cause, now - this.#counted - mark);
    this.#endIfDue(now);
  }

  #endIfDue(now: number): void {
    if (now - this.#turnEndedAt >= SAMPLE_MS) this.requestEnd();
  }

  /** Reports work that has timed itself. */
  add(cause: DelayCause, spent: number): void {
    this.#counted += spent;
    const work = this.#work.get(cause);
    if (work === undefined) this.#work.set(cause, { spent });
    else work.spent += spent;
  }

  addCommand(name: string, spent: number): void {
    this.add('command', spent);
    if (spent <= this.#slowestTime) return;
    this.#slowestCommand = name;
    this.#slowestTime = spent;
  }

  addConnection(step: keyof typeof CONNECTION_MS): void {
    this.#connecting += CONNECTION_MS[step];
    this.#endIfDue(this.#probe.now());
  }

  /** A sync in another thread holds up writes but no turn. A long turn only makes it seem slow. */
  synced(took: number): void {
    if (took < LONG_TURN_MS || this.#listener === null) return;
    const now = this.#probe.now();
    const waited =
      Math.min(took, now - this.#longTurnEndedAt) - this.#turnLength(now, this.#probe.times());
    if (waited >= LONG_TURN_MS) this.#listener('disk', waited, '');
  }

  /** A turn that schedules nothing for its end goes unnoticed, and several of those would look like one. */
  requestEnd(): void {
    if (this.#isEndRequested) return;
    this.#isEndRequested = true;
    this.#atTurnEnd(this.#requestServed);
  }

  readonly #requestServed = (): void => {
    this.#isEndRequested = false;
  };

  turnEnded(): void {
    if (this.#listener === null) return;
    const now = this.#probe.now();
    if (now - this.#sampledAt >= SAMPLE_MS) {
      const times = this.#probe.times();
      const length = this.#turnLength(now, times);
      if (length >= LONG_TURN_MS) this.#report(now, length, times);
      this.#restart(now, times);
    }
    this.#turnEndedAt = now;
  }

  /** Node.js counts a thread as idle until it runs again, even if it was woken long before. */
  #turnLength(now: number, { idle, waitingForCpu }: ThreadTimes): number {
    const gap = now - this.#turnEndedAt;
    const asleep = Math.min(idle - this.#sample.idle, this.#maxSleep);
    return Math.max(gap - asleep, Math.min(gap, waitingForCpu - this.#sample.waitingForCpu));
  }

  #report(now: number, length: number, times: ThreadTimes): void {
    const waitingForCpu = times.waitingForCpu - this.#sample.waitingForCpu;
    const busy = now - this.#turnEndedAt - (times.idle - this.#sample.idle);
    const running = times.running > 0 ? times.running - this.#sample.running : busy;
    const blocked = Math.max(0, length - running - waitingForCpu);
    const [work, worked] = this.#longestWork(busy);
    const [from, command] = [this.#turnEndedAt, this.#slowestCommand];
    this.#longTurnEndedAt = now;
    this.#atTurnEnd(() => {
      const collecting = this.#probe.collecting(from, now);
      const cause = causeOf({ length, work, worked, collecting, waitingForCpu, blocked });
      this.#listener?.(cause, length, command);
    });
  }

  #longestWork(busy: number): readonly [DelayCause, number] {
    const all = [...this.#work].map(([cause, { spent }]) => [cause, spent] as const);
    const unnamed = all.reduce((left, [, spent]) => left - spent, busy);
    const connecting = Math.min(unnamed, this.#connecting);
    const reading = Math.min(unnamed - connecting, this.#shortInputs * SHORT_INPUT.milliseconds);
    all.push(
      ['clients', reading + (this.#work.get('clients')?.spent ?? 0)],
      ['connections', connecting],
      ['other', unnamed - connecting - reading],
    );
    return all.reduce((most, one) => (one[1] > most[1] ? one : most));
  }

  #restart(now: number, times: ThreadTimes): void {
    this.#sample = times;
    this.#sampledAt = now;
    this.#slowestCommand = '';
    this.#slowestTime = 0;
    this.#connecting = 0;
    this.#shortInputs = 0;
    for (const work of this.#work.values()) work.spent = 0;
  }
}
