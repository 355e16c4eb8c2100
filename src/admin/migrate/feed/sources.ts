import { addressText, splitAddress } from '../../../base/address.ts';
import type { Coverage } from '../../../commands/feed/local-replicas.ts';
import { SourceError } from '../../../redis-files/source-protocol.ts';
import type { Address } from '../../../world/world.ts';
import { areOfOneCluster, clusterName, type Origin } from '../archive/origin.ts';

const MAX_MEMBERS = 32;

/** The addresses that `follow` tries in turn: those that were given, and the other nodes of their cluster. */
export class Sources {
  /** A source has begun its stream, or has said that it will. */
  hasAnswered = false;
  readonly #given: readonly Address[];
  #cluster: Pick<Origin, 'groups' | 'members'> | null;
  #tries = 0;
  /** Since a stream has last begun. */
  #failures = 0;
  /** The addresses whose last attempt since then has ended with a refused login. */
  readonly #refusing: Set<string> = new Set();

  /** `known`: the cluster of the archive that is continued. */
  constructor(given: readonly Address[], known: Origin | null) {
    this.#given = given;
    this.#cluster = known;
  }

  get #all(): Address[] {
    const names = this.#given.map(addressText);
    const others = (this.#cluster?.members ?? []).filter((name) => !names.includes(name));
    return [...this.#given, ...others.flatMap((name) => splitAddress(name) ?? [])];
  }

  get current(): Address {
    const all = this.#all;
    return all[this.#tries % all.length] as Address;
  }

  get haveAllFailed(): boolean {
    return this.#failures >= this.#all.length;
  }

  /** One refusal proves nothing, because a node that is empty or has been removed knows no users. */
  get isLockedOut(): boolean {
    return this.haveAllFailed && 2 * this.#refusing.size > this.#all.length;
  }

  began(): void {
    this.hasAnswered = true;
    this.#failures = 0;
    this.#refusing.clear();
  }

  failed(isLoginRefused: boolean): void {
    if (isLoginRefused) this.#refusing.add(addressText(this.current));
    else this.#refusing.delete(addressText(this.current));
    this.#tries++;
    this.#failures++;
  }

  /**
   * Returns the members to remember. Throws if the current address has another cluster, unless that has
   * taken the place of the one that was followed, as a restore does.
   */
  met(coverage: Coverage | undefined, told: readonly string[], remote: Address): readonly string[] {
    const known = this.#cluster;
    const isGiven = this.#given.includes(this.current);
    const isOther =
      known !== null && (coverage === undefined ? !isGiven : !areOfOneCluster(known, coverage));
    if (isOther) {
      // Unless most of its addresses are taken, the cluster may only be down for a moment.
      const taken = known.members.filter((one) => told.includes(one));
      const hasItsPlace = known.members.length === 0 || 2 * taken.length > known.members.length;
      if (!(isGiven && hasItsPlace && this.hasAnswered && this.haveAllFailed))
        throw new SourceError(
          `it is not in ${clusterName(known)}, which was followed so far. To archive it, use another folder or --new-base`,
        );
    }
    // Behind a tunnel or a balancer the nodes' own addresses would bypass it, or lead to other servers.
    const own = [...told, coverage?.address];
    const isDirect = [this.current, remote].some((address) => own.includes(addressText(address)));
    const members =
      isDirect && coverage?.scope === 'cluster' ? told.slice(0, MAX_MEMBERS).toSorted() : [];
    this.#cluster = coverage === undefined ? null : { groups: coverage.groups, members };
    return members;
  }
}
