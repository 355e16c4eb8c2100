import { addressText, splitAddress } from '../../../base/address.ts';
import type { HostPort } from '../../../commands/local.ts';
import { peerCredentials } from '../../../config/address.ts';
import type { Settings } from '../../../config/settings.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { isError, type Reply } from '../../../resp/reply.ts';

/** Refusals after which the same node or another one may answer differently. */
const PASSING = /^(MOVED|CLUSTERDOWN|TIMEOUT|LOADING|TRYAGAIN|NOCLUSTER|WRONGGROUP|MISCONF) /;

/** Refusals that a server of another cluster gives before it has looked at whom the call is for. */
const FOREIGN = /^(NOAUTH|WRONGPASS|NOPERM|DENIED|ERR (AUTH|unknown command|a witness))/;

export function isPassing(error: string): boolean {
  return PASSING.test(error);
}

/** The AUTH command for another group's node; null: none is needed. */
export function login(settings: Settings): Buffer | null {
  const { user, password } = peerCredentials(settings);
  const known = password || settings.requirepass;
  return known === '' ? null : encodeCommand(['AUTH', user, known]);
}

/** Finds a group's leader: the known one first, then where redirects point, then each node in turn. */
export class Locator {
  readonly #addresses: () => readonly HostPort[];
  #leader = '';
  #turn = 0;
  #redirect: HostPort | undefined;
  /** Addresses that have given such a refusal since the last answer. */
  readonly #foreign: Set<string> = new Set();

  /** `addresses`: the leader first, as far as it is known. */
  constructor(addresses: () => readonly HostPort[]) {
    this.#addresses = addresses;
  }

  next(): HostPort | undefined {
    const addresses = this.#addresses();
    if (this.hasNews()) this.#turn = 0;
    const address = this.#redirect ?? addresses[this.#turn++ % addresses.length];
    this.#redirect = undefined;
    return address;
  }

  /** Whether the group has announced another leader since the last call, and that is not `current`. */
  hasNews(current?: HostPort): boolean {
    const [first] = this.#addresses();
    const leader = first === undefined ? '' : addressText(first);
    if (leader === this.#leader) return false;
    this.#leader = leader;
    this.#turn = 0;
    return current === undefined || addressText(current) !== leader;
  }

  /**
   * Whether this reply may be that of a server which only has a member's address, so that another member
   * should be asked. If all addresses refuse like that, it is the group's answer.
   */
  mayBeForeign(reply: Reply, from: HostPort | undefined): boolean {
    if (from !== undefined && isError(reply) && FOREIGN.test(reply.text)) {
      this.#foreign.add(addressText(from));
      if (this.#addresses().some((address) => !this.#foreign.has(addressText(address))))
        return true;
    }
    this.#foreign.clear();
    return false;
  }

  /** Returns whether the error names the node to ask next. */
  refused(error: string): boolean {
    const [code, , to = ''] = error.split(' ');
    this.#redirect = code === 'MOVED' ? splitAddress(to) : undefined;
    return this.#redirect !== undefined;
  }
}
