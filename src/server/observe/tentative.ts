import type { CommandTime } from './command-time.ts';

interface Calls {
  calls: number;
  failed: number;
  rejected: number;
  /** How many of the calls were timed, and their time. */
  measured: number;
  microseconds: number;
}

/** What is observed of a run that may be repeated. It shows only if that run is the one that counts. */
export class Tentative {
  readonly #calls: Map<CommandTime, Calls> = new Map();
  readonly #reports: (() => void)[] = [];
  scriptCommands = 0;

  /** The counts that are to be added to those of a command. */
  of(time: CommandTime): Calls {
    let calls = this.#calls.get(time);
    if (calls === undefined) {
      calls = { calls: 0, failed: 0, rejected: 0, measured: 0, microseconds: 0 };
      this.#calls.set(time, calls);
    }
    return calls;
  }

  measured(time: CommandTime, microseconds: number): void {
    const calls = this.of(time);
    calls.measured++;
    calls.microseconds += microseconds;
  }

  defer(report: () => void): void {
    this.#reports.push(report);
  }

  keep(isDistributed: boolean): void {
    for (const [time, { calls, failed, rejected, measured, microseconds }] of this.#calls) {
      time.calls += calls;
      time.failed += failed;
      time.rejected += rejected;
      time.skip(calls - Math.min(measured, 1));
      if (measured > 0) time.measured(microseconds / measured, isDistributed);
    }
    for (const report of this.#reports) report();
  }
}
