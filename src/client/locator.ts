import { addressText } from '../base/address.ts';
import type { ErrorReply } from '../resp/reply.ts';
import type { Address } from '../world/world.ts';
import { mayBeForeign, redirectTarget } from './errors.ts';

/** Finds a group's leader: the known one first, then where redirects point, then each node in turn. */
export class Locator {
  readonly #addresses: () => readonly Address[];
  #leader = '';
  #turn = 0;
  #skipped = '';
  #redirect: Address | undefined;
  /** Addresses whose refusal may be that of another cluster, since the last answer. */
  readonly #foreign: Set<string> = new Set();

  /** `addresses`: the leader first, as far as it is known. */
  constructor(addresses: () => readonly Address[]) {
    this.#addresses = addresses;
  }

  next(): Address | undefined {
    const addresses = this.#addresses();
    if (this.hasNews()) this.#turn = 0;
    const inTurn = (): Address | undefined => addresses[this.#turn++ % addresses.length];
    let address = this.#redirect ?? inTurn();
    if (address !== undefined && addressText(address) === this.#skipped) address = inTurn();
    this.#redirect = undefined;
    this.#skipped = '';
    return address;
  }

  /** The node has not answered. Another is asked next, which knows whether it still leads. */
  skipOnce(address: Address | undefined): void {
    this.#skipped = address === undefined ? '' : addressText(address);
  }

  /** Whether the group has announced another leader since the last call, and that is not `current`. */
  hasNews(current?: Address): boolean {
    const [first] = this.#addresses();
    const leader = first === undefined ? '' : addressText(first);
    if (leader === this.#leader) return false;
    this.#leader = leader;
    this.#turn = 0;
    return current === undefined || addressText(current) !== leader;
  }

  /**
   * Whether this error may be that of a server which only has a member's address, so that another member
   * should be asked. If all addresses refuse like that, it is the group's answer.
   */
  doubts(error: ErrorReply, from: Address): boolean {
    if (!mayBeForeign(error)) return false;
    this.#foreign.add(addressText(from));
    return this.#addresses().some((address) => !this.#foreign.has(addressText(address)));
  }

  /** The group has given an answer. */
  answered(): void {
    this.#foreign.clear();
  }

  /** Returns whether the error names the node to ask next. */
  refused(error: ErrorReply): boolean {
    this.#redirect = redirectTarget(error);
    return this.#redirect !== undefined;
  }
}
