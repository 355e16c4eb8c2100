import type { Logger } from '../../base/logger.ts';
import type { Clock } from '../../world/world.ts';

const LEVELS = ['debug', 'verbose', 'notice', 'warning'] as const;
const MAX_LINES = 1000;
const INTERVAL_MS = 10_000;
const MAX_LINE_BYTES = 1024;

/** `redis.log`. Any client may run scripts, and must not be able to fill the disk. */
export class ScriptLog {
  readonly #logger: Logger;
  readonly #clock: Clock;
  #since: number = Number.NEGATIVE_INFINITY;
  #lines = 0;

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger;
    this.#clock = clock;
  }

  /** `bytes`: one character for each byte. */
  write(level: number, bytes: string): void {
    const name = LEVELS[level] ?? 'warning';
    if (!this.#logger.enabled(name)) return;
    const now = this.#clock.monotonic();
    if (now - this.#since >= INTERVAL_MS) {
      this.#since = now;
      this.#lines = 0;
    }
    this.#lines++;
    if (this.#lines <= MAX_LINES) {
      this.#logger[name](Buffer.from(bytes.slice(0, MAX_LINE_BYTES), 'latin1').toString());
    } else if (this.#lines === MAX_LINES + 1) {
      this.#logger.warning(
        `Dropping redis.log lines: more than ${MAX_LINES} in ${INTERVAL_MS / 1000} s. ` +
          'Log less, or raise loglevel',
      );
    }
  }
}
