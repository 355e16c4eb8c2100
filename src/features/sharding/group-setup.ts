import { addressText } from '../../base/address.ts';
import type { Ownership } from '../../base/ownership.ts';
import { isError } from '../../resp/reply.ts';
import type { Shared } from '../../server/node/shared.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { countSlots, type SlotRange, without } from '../../slots/ranges.ts';
import { awaitsWitness, type GroupAdmin } from './cluster-admin.ts';
import type { Definitions } from './definitions/definitions.ts';
import type { Discovery } from './discovery/discovery.ts';
import type { Done } from './host.ts';
import type { SlotStore } from './slot-store.ts';

interface Parts extends Pick<Shared, 'node' | 'logger' | 'settings' | 'touch'> {
  readonly groups: Readonly<{
    store: SlotStore;
    definitions: Definitions;
    admin: GroupAdmin;
    discovery: Discovery;
  }>;
}

/**
 * Makes one cluster of the groups of `start()`, as an operator would with RAFT.NODE FIND, CLUSTER MEET and
 * ADDSLOTS. Each step follows from the slot map, so an interrupted start is completed by the next.
 */
export class GroupSetup {
  readonly #host: Parts;
  readonly #owner: Ownership;
  #isBusy = false;
  #hasSearched: boolean;
  #lastError = '';

  constructor(host: Parts, owner: Ownership) {
    this.#host = host;
    this.#owner = owner;
    this.#hasSearched = owner.isNew;
  }

  /** This node knows where all others are, and every slot is served. */
  get isDone(): boolean {
    const { groups, node } = this.#host;
    const state = groups.store.view?.state;
    if (state === undefined || node.replica === null || !groups.definitions.isComplete)
      return false;
    return (
      this.#unlisted.length === 0 &&
      countSlots(state.ranges) === SLOTS &&
      !awaitsWitness(node.replica, state)
    );
  }

  /** Begins the next step, unless one is under way. */
  step(): void {
    const { admin, discovery, store } = this.#host.groups;
    const state = store.view?.state;
    if (this.#isBusy || this.#host.node.replica === null) return;
    if (!this.#hasSearched) {
      // The ports are new at every start.
      this.#hasSearched = true;
      discovery.find(this.#owner.groups.flat(), this.#begin());
    } else if (store.decides && state !== undefined) {
      const unlisted = this.#unlisted;
      const first = this.#owner.groups[0]?.find((address) => unlisted.includes(address));
      const free = without([this.#share], state.ranges);
      if (first !== undefined && this.#owner.group > 0) admin.meet(first, this.#begin());
      else if (unlisted.length === 0 && free.length > 0) admin.addSlots(free, this.#begin());
    }
  }

  /** The nodes that the slot map does not have at their present address. */
  get #unlisted(): Ownership['groups'][number] {
    const groups = this.#host.groups.store.view?.state.groups ?? [];
    const listed = groups
      .flatMap(({ status, nodes }) => (status === 'active' ? nodes : []))
      .filter(({ down }) => down === undefined)
      .map((node) => addressText(node));
    return this.#owner.groups.flat().filter((address) => !listed.includes(addressText(address)));
  }

  get #share(): SlotRange {
    const { group, groups } = this.#owner;
    const startOf = (i: number): number => Math.round((i * SLOTS) / groups.length);
    return { first: startOf(group), last: startOf(group + 1) - 1 };
  }

  #begin(): Done {
    this.#isBusy = true;
    this.#host.touch();
    return (reply) => {
      this.#isBusy = false;
      if (!isError(reply) || reply.text === this.#lastError) return;
      this.#lastError = reply.text;
      this.#host.logger.warning(`The groups are not linked yet: ${reply.text}. Trying again`);
    };
  }
}
