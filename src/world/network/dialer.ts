import type { LookupAddress } from 'node:dns';
import type * as net from 'node:net';

/** Milliseconds after which the next address is tried beside the earlier ones (RFC 8305). */
const ATTEMPT_DELAY = 250;

/**
 * Connects to whichever address of a host answers first. Node's own `autoSelectFamily` closes an attempt
 * when it begins the next, so no value of its timeout suits both a distant host and a dead address.
 */
export class Dialer {
  readonly #connect: (address: string) => net.Socket;
  readonly #done: (outcome: net.Socket | Error) => void;
  readonly #attempts: Set<net.Socket> = new Set();
  readonly #errors: Error[] = [];
  #untried: LookupAddress[] = [];
  #lastFamily = 0;
  #timer: NodeJS.Timeout | undefined;
  #isOver = false;

  constructor(
    connect: (address: string) => net.Socket,
    done: (outcome: net.Socket | Error) => void,
  ) {
    this.#connect = connect;
    this.#done = done;
  }

  /** Takes the result of the host's lookup. */
  start(error: Error | null, addresses: readonly LookupAddress[]): void {
    if (this.#isOver) return;
    if (error === null) this.#untried = [...addresses];
    else this.#errors.push(error);
    this.#tryNext();
  }

  /** `done` is not called any more. */
  cancel(): void {
    this.#isOver = true;
    clearTimeout(this.#timer);
    for (const attempt of this.#attempts) attempt.destroy();
    this.#attempts.clear();
  }

  #tryNext(): void {
    clearTimeout(this.#timer);
    // The families take turns, since usually all addresses of one fail together.
    const ofOther = this.#untried.findIndex(({ family }) => family !== this.#lastFamily);
    const [next] = this.#untried.splice(Math.max(0, ofOther), 1);
    if (next !== undefined) this.#attempt(next);
    else if (this.#attempts.size === 0) {
      const [first] = this.#errors;
      this.#finish(
        first !== undefined && this.#errors.length === 1 ? first : new AggregateError(this.#errors),
      );
    }
  }

  #attempt({ address, family }: LookupAddress): void {
    this.#lastFamily = family;
    const attempt = this.#connect(address);
    this.#attempts.add(attempt);
    attempt.once('connect', () => {
      if (this.#attempts.delete(attempt)) this.#finish(attempt);
    });
    attempt.once('error', (error) => {
      if (!this.#attempts.delete(attempt)) return;
      this.#errors.push(error);
      this.#tryNext();
    });
    this.#timer = setTimeout(() => this.#tryNext(), ATTEMPT_DELAY);
  }

  #finish(outcome: net.Socket | Error): void {
    this.cancel();
    this.#done(outcome);
  }
}
