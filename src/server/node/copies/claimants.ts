import { addressText } from '../../../base/address.ts';
import type { Logger } from '../../../base/logger.ts';
import type { HostPort } from '../../../commands/local.ts';
import type { Alarm } from '../../../status/types.ts';
import type { Shared } from '../shared.ts';

/** Milliseconds for which a claimant is reported. One that keeps running is heard from more often. */
const MEMORY = 6000;
const MAX_CLAIMANTS = 16;

interface Parts extends Pick<Shared, 'now'> {
  readonly logger: Pick<Logger, 'warning'>;
}

/** The servers that this node has lately found to claim the identity of another, for its status. */
export class Claimants {
  readonly #host: Parts;
  readonly #byAddress: Map<string, { readonly text: string; readonly until: number }> = new Map();

  constructor(host: Parts) {
    this.#host = host;
  }

  get alarms(): Alarm[] {
    this.#expire();
    return [...this.#byAddress.values()].map(({ text }) => ({ code: 'two-claimants', text }));
  }

  /** The server at `at` has the files of a node that runs elsewhere. */
  noteTwin(id: number, at: HostPort, isRefused: boolean): void {
    const remedy = isRefused
      ? 'It is refused. Stop it, or make it a cluster of its own as its log describes'
      : 'Both may take writes. Stop the one whose data you do not need';
    this.note(
      at,
      `node ${id}: another server, which announces ${addressText(at)}, runs on a copy of the same files. ${remedy}`,
    );
  }

  /** `what` names the node or group that is claimed, and the remedy. */
  note(at: HostPort, what: string): void {
    this.#expire();
    const address = addressText(at);
    const text = `has found two claimants of ${what}`;
    if (!this.#byAddress.has(address)) {
      if (this.#byAddress.size >= MAX_CLAIMANTS) return;
      this.#host.logger.warning(`This node ${text}`);
    }
    this.#byAddress.set(address, { text, until: this.#host.now() + MEMORY });
  }

  #expire(): void {
    for (const [address, { until }] of this.#byAddress)
      if (this.#host.now() >= until) this.#byAddress.delete(address);
  }
}
