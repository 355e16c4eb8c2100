import { type DelayCause, LONG_TURN_MS } from '../../base/delay-causes.ts';

/** Where the milliseconds of a long turn went. The last three overlap the work that they interrupted. */
export interface TurnTimes {
  readonly length: number;
  /** The kind of work that took longest, and how long. */
  readonly work: DelayCause;
  readonly worked: number;
  readonly collecting: number;
  readonly waitingForCpu: number;
  readonly blocked: number;
}

/** Work is not blamed for an interruption, unless it would have made a long turn by itself. */
export function causeOf(times: TurnTimes): DelayCause {
  const { length, work, worked, collecting, waitingForCpu } = times;
  // To be blocked is what a disk operation is expected to do.
  const blocked = work === 'disk' ? Math.max(0, times.blocked - worked) : times.blocked;
  const interrupted = Math.max(collecting, waitingForCpu + blocked);
  if (interrupted < length / 2 || worked - interrupted >= Math.max(LONG_TURN_MS, length / 5))
    return work;
  if (collecting - waitingForCpu >= Math.min(LONG_TURN_MS, length / 2) && collecting >= length / 2)
    return 'gc';
  if (waitingForCpu >= blocked) return 'cpu';
  return collecting >= blocked ? 'gc' : 'blocked';
}
