import { type LookupAddress, type LookupAllOptions, lookup } from 'node:dns';
import type { LookupFunction } from 'node:net';

type Callback = (error: Error | null, addresses: LookupAddress[]) => void;
type Resolver = (host: string, options: LookupAllOptions, done: Callback) => void;

/** Milliseconds after which a caller gets the previous answer, if there is one. */
const STALE_AFTER = 100;
const MAX_REMEMBERED = 256;

/**
 * Resolves host names, with at most one request a name under way. The system's resolver has few
 * threads and cannot be cancelled, so redialling a dead peer's name would queue up requests without
 * bound, ahead of those for the live peers.
 */
export class HostLookups {
  readonly #resolver: Resolver;
  readonly #waiting: Map<string, Set<Callback>> = new Map();
  readonly #previous: Map<string, LookupAddress[]> = new Map();

  constructor(resolver: Resolver = lookup) {
    this.#resolver = resolver;
  }

  /** Like `dns.lookup`. */
  readonly lookup: LookupFunction = (host, options, done) => {
    this.#resolve(host, { ...options, all: true }, (error, addresses) => {
      if (error !== null || options.all === true) done(error, addresses);
      else done(null, addresses[0]?.address ?? '', addresses[0]?.family);
    });
  };

  #resolve(host: string, options: LookupAllOptions, done: Callback): void {
    const waiting = this.#waiting.get(host) ?? this.#request(host, options);
    waiting.add(done);
    const previous = this.#previous.get(host);
    if (previous === undefined) return;
    setTimeout(() => {
      if (waiting.delete(done)) done(null, previous);
    }, STALE_AFTER);
  }

  #request(host: string, options: LookupAllOptions): Set<Callback> {
    const waiting = new Set<Callback>();
    this.#resolver(host, options, (error, addresses) => {
      this.#waiting.delete(host);
      if (this.#previous.size >= MAX_REMEMBERED) this.#previous.clear();
      if (error === null) this.#previous.set(host, addresses);
      else this.#previous.delete(host);
      for (const done of waiting) done(error, addresses);
      waiting.clear();
    });
    this.#waiting.set(host, waiting);
    return waiting;
  }
}

/** The IP addresses of a host; none if it does not resolve in time. */
export function addressesOf(host: string, timeoutMs: number): Promise<readonly string[]> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve([]), timeoutMs);
    lookup(host, { all: true }, (error, found) => {
      clearTimeout(timer);
      resolve(error === null ? found.map(({ address }) => address) : []);
    });
  });
}
