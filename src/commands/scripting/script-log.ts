import type { Stopwatch } from '../command.ts';

/** For one script and log level, so that a loop can neither fill the disk nor wait long for it. */
const MAX_LOG_LINES = 10_000;
/** As in Redis. */
const MAX_LINE_CHARS = 1024;

/** `redis.log` of one script. */
export class ScriptLog {
  readonly #observer: Stopwatch | undefined;
  readonly #lines: number[] = [0, 0, 0, 0];

  constructor(observer: Stopwatch | undefined) {
    this.#observer = observer;
  }

  write(given: number, text: string): void {
    const level = Math.trunc(given);
    const lines = this.#lines[level] ?? 0;
    if (lines > MAX_LOG_LINES) return;
    this.#lines[level] = lines + 1;
    const line =
      lines < MAX_LOG_LINES
        ? text.slice(0, MAX_LINE_CHARS)
        : `Script logged more than ${MAX_LOG_LINES} lines; the rest are dropped`;
    this.#observer?.scriptLogs?.(level, line);
  }
}
