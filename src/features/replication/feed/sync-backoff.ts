import { addressText } from '../../../base/address.ts';
import type { HostPort } from '../../../commands/local.ts';

/** Full synchronizations in a row that a replica may fail without a pause. */
const FREE_FAILURES = 2;
/** In ms. The pause doubles with each failure. */
const FIRST_PAUSE = 5000;
const MAX_PAUSE = 60_000;
const MAX_REPLICAS = 256;

/** A replica that cannot load the file asks again at once, and each time costs a snapshot and an export. */
export class SyncBackoff {
  /** By the replica's address; the oldest first. */
  readonly #failures: Map<string, { readonly count: number; readonly at: number }> = new Map();

  /** It has hung up without acknowledging its file. */
  failed(replica: HostPort, now: number): void {
    const key = addressText(replica);
    const count = (this.#failures.get(key)?.count ?? 0) + 1;
    this.#failures.delete(key);
    const [oldest = ''] = this.#failures.keys();
    if (this.#failures.size >= MAX_REPLICAS) this.#failures.delete(oldest);
    this.#failures.set(key, { count, at: now });
  }

  succeeded(replica: HostPort): void {
    this.#failures.delete(addressText(replica));
  }

  /** Why it gets no file now; null: it may. */
  refusal(replica: HostPort, now: number): string | null {
    const { count = 0, at = 0 } = this.#failures.get(addressText(replica)) ?? {};
    const left = at + Math.min(MAX_PAUSE, FIRST_PAUSE * 2 ** (count - FREE_FAILURES)) - now;
    if (count < FREE_FAILURES || left <= 0) return null;
    return (
      `this replica has not loaded its last ${count} files, and gets the next in ${Math.ceil(left / 1000)} s. ` +
      'See its log: it must be Redis 7.0 or later, or Valkey, with enough databases'
    );
  }
}
