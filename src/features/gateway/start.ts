import { ConfigError } from '../../config/directives.ts';
import type { Core } from '../../server/feature.ts';
import type { Timer } from '../../world/world.ts';
import { type Discovery, type Failure, isOfOtherCluster } from './discovery.ts';

/** Milliseconds between two steps, and between two searches. */
const STEP_INTERVAL = 100;
const SEARCH_INTERVAL = 500;
/** A cluster that has just been founded has yet to get its feature level and its users. */
const REFUSAL_PATIENCE = 3000;
/** Milliseconds after which the log first says why the gateway waits, and between two such lines. */
const FIRST_WARNING = 1000;
const WARNING_INTERVAL = 30_000;

interface Parts {
  readonly discovery: Discovery;
  /** Opens and watches the links, as the ticks of a running server do. Returns why one is down. */
  readonly keepLinks: () => string[];
}

/** A gateway's start. Its port stays closed until it has the users, because no login can be judged before. */
export class Start {
  readonly #host: Pick<Core, 'world' | 'logger' | 'now' | 'events'>;
  readonly #parts: Parts;
  #ready: ((error: Error | null) => void) | null;
  #timer: Timer | null = null;
  #searchAt = 0;
  #warnAt: number;
  #refusedSince: number | null = null;
  /** Says why the last search has not ended the start. */
  reasons = '';

  constructor(
    host: Pick<Core, 'world' | 'logger' | 'now' | 'events'>,
    parts: Parts,
    ready: (error: Error | null) => void,
  ) {
    this.#host = host;
    this.#parts = parts;
    this.#ready = ready;
    this.#warnAt = host.now() + FIRST_WARNING;
    host.events.closing.add(() => {
      this.#ready = null;
      this.#timer?.cancel();
    });
    this.#step();
  }

  /** The gateway has the users. */
  finish(error: Error | null = null): void {
    const ready = this.#ready;
    this.#ready = null;
    this.#timer?.cancel();
    ready?.(error);
  }

  #step(): void {
    this.#timer = this.#host.world.timers.after(STEP_INTERVAL, () => this.#step());
    this.#parts.keepLinks();
    if (this.#host.now() < this.#searchAt) return;
    this.#searchAt = Number.POSITIVE_INFINITY;
    this.#parts.discovery.search((failures) => {
      if (this.#ready !== null) this.#searched(failures);
    });
  }

  #searched(failures: readonly Failure[]): void {
    const now = this.#host.now();
    this.#searchAt = now + SEARCH_INTERVAL;
    // Nobody can tell which of two clusters is meant, and writes to the wrong one could not be taken back.
    const other = failures.find(isOfOtherCluster);
    if (other !== undefined) {
      const address = other.text.slice(0, other.text.indexOf(': '));
      const text = `gateway lists nodes of two clusters: ${address} is not in that of the first address that has answered. Remove the wrong addresses`;
      this.finish(new ConfigError(text));
      return;
    }
    const ofLinks = this.#parts.keepLinks();
    const kinds = failures.map(({ kind }) => kind);
    const isRefused =
      ofLinks.length === 0 && kinds.includes('lasting') && !kinds.includes('passing');
    this.#refusedSince = isRefused ? (this.#refusedSince ?? now) : null;
    const reasons = [...failures.map(({ text }) => text), ...ofLinks].join('; ');
    this.reasons = reasons;
    if (now - (this.#refusedSince ?? now) >= REFUSAL_PATIENCE)
      this.finish(new ConfigError(`the cluster refuses this gateway. ${reasons}`));
    else if (now >= this.#warnAt && !isRefused) {
      this.#warnAt = now + WARNING_INTERVAL;
      this.#host.logger.warning(`Waiting for the cluster before the port opens. ${reasons}`);
    }
  }
}
