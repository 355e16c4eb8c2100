import { addressText } from '../../../base/address.ts';
import type { HostPort } from '../../../commands/local.ts';
import { MAX_SERVERS } from '../../../server/schemas/bounds.ts';
import type { GroupNode } from '../../../slots/state.ts';
import type { Greeting } from './greeting.ts';

/** Milliseconds for which an address is remembered. A server that still searches calls more often. */
export const MEMORY = 30_000;

interface Sighting extends HostPort {
  /** Who has answered or called from there; null: the address is hearsay. */
  readonly server: Pick<Greeting, 'name' | 'members'> | null;
  /** An operator has named the address. */
  readonly isRequested: boolean;
  readonly until: number;
}

/** Addresses at which servers of the cluster have lately been, whatever the logs say. */
export class Sightings {
  readonly #byAddress: Map<string, Sighting> = new Map();

  get all(): Sighting[] {
    return [...this.#byAddress.values()];
  }

  /** Hearsay is not passed on, so a dead address dies out. */
  get contacts(): HostPort[] {
    return this.all.flatMap(({ server, host, port }) => (server === null ? [] : [{ host, port }]));
  }

  /** Returns whether the address is new. */
  suggest({ host, port }: HostPort, isRequested: boolean, now: number): boolean {
    const known = this.#byAddress.get(addressText({ host, port }));
    if (known !== undefined && !isRequested) return false;
    const server = known?.server ?? null;
    return this.#put({ host, port, server, isRequested, until: now + MEMORY });
  }

  /** Returns whether the greeting has told anything new. */
  record({ host, port, name, members, contacts }: Greeting, now: number): boolean {
    const known = this.#byAddress.get(addressText({ host, port }));
    for (const [key, { server }] of this.#byAddress)
      if (server?.name === name) this.#byAddress.delete(key);
    const isRequested = known?.isRequested === true;
    const sighting = { host, port, server: { name, members }, isRequested, until: now + MEMORY };
    const isNew = this.#put(sighting) && known?.server?.name !== name;
    return contacts.filter((contact) => this.suggest(contact, false, now)).length > 0 || isNew;
  }

  #put(sighting: Sighting): boolean {
    const key = addressText(sighting);
    const fits = this.#byAddress.size < MAX_SERVERS || this.#byAddress.has(key);
    if (fits) this.#byAddress.set(key, sighting);
    return fits;
  }

  expire(now: number): void {
    for (const [key, { until }] of this.#byAddress) if (now >= until) this.#byAddress.delete(key);
  }

  /** Where a Raft node has been seen. */
  ofMember(clusterId: string, id: number): HostPort[] {
    return this.all.filter(({ server }) =>
      server?.members.some((member) => member.clusterId === clusterId && member.id === id),
    );
  }

  /** The addresses of these nodes: first those at which they have been seen instead of the recorded ones. */
  locate(nodes: readonly GroupNode[]): readonly HostPort[] {
    if (this.#byAddress.size === 0) return nodes;
    const { all } = this;
    const moved = nodes.flatMap((node) =>
      all.filter((one) => one.server?.name === node.name && addressText(one) !== addressText(node)),
    );
    return [...moved, ...nodes];
  }
}
