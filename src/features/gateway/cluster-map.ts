import { addressText } from '../../base/address.ts';
import type { HostPort } from '../../commands/local.ts';
import { merge } from '../../slots/directory.ts';
import { ALL_SLOTS } from '../../slots/ranges.ts';
import { SlotView } from '../../slots/slot-view.ts';
import { firstState, heldBy, type News, newest, type SlotState } from '../../slots/state.ts';
import type { Routes } from '../sharding/slot-store.ts';
import type { Directory } from './protocol.ts';

/**
 * What a gateway knows of its cluster's groups, nodes and slots. It has no I/O. Like a node's hints, the map
 * only chooses where a command is sent: each group decides by its own log whether it serves the command.
 */
export class ClusterMap implements Routes {
  readonly isApart = false;
  readonly isAwaited = false;
  readonly leader = null;
  /** It is null unless the cluster is sharded. */
  view: SlotView | null = null;
  /** An unsharded cluster counts as one group with all slots here. It is null before the first directory. */
  routes: SlotView | null = null;
  /** The group that runs commands without keys, checks logins, and tells the users. */
  home = '';
  /** By group: what its leader has last told. */
  readonly #told: Map<string, Directory> = new Map();
  /** By group: what any member has answered since. That member may lag. */
  readonly #found: Map<string, Directory> = new Map();
  #addresses: Map<string, readonly HostPort[]> = new Map();

  get lastView(): SlotView | null {
    return this.routes;
  }

  /** The groups that the gateway keeps a link to. */
  get groups(): string[] {
    return [...this.#addresses.keys()];
  }

  get allAddresses(): HostPort[] {
    return [...this.#addresses.values()].flat();
  }

  addresses(group: string): readonly HostPort[] {
    return this.#addresses.get(group) ?? [];
  }

  /** The Raft cluster that runs the group. A restored copy of the group has another one. */
  clusterOf(group: string): string {
    const own = this.#told.get(group) ?? this.#found.get(group);
    return this.view?.group(group)?.cluster ?? own?.cluster ?? '';
  }

  hasSlots(group: string): boolean {
    return this.routes !== null && heldBy(this.routes.state, group).length > 0;
  }

  /** Whether the directory is from this cluster. The first one decides which cluster that is. */
  isOfCluster(directory: Directory): boolean {
    if (this.routes === null) return true;
    // A restored copy still has the records of the original groups, but without their addresses.
    const linked = directory.map?.groups.filter(({ nodes }) => nodes.length > 0) ?? [];
    const named = [directory, ...linked].map(({ cluster }) => cluster);
    return this.groups.some((group) => named.includes(this.clusterOf(group)));
  }

  /** The leader at the end of a link has told its directory. */
  told(directory: Directory): void {
    const { group, cluster, map } = directory;
    // A group that stops being sharded is the only one, and its id becomes that of its Raft cluster.
    if (map === undefined) {
      this.#told.clear();
      this.#found.clear();
      this.home = group;
    }
    for (const all of [this.#told, this.#found])
      for (const [other, known] of all) if (known.cluster === cluster) all.delete(other);
    this.#told.set(group, directory);
    this.#found.delete(group);
    this.#rebuild();
  }

  /** Some member of this cluster has answered, while a link was down. */
  found(directory: Directory): void {
    this.home ||= directory.group;
    this.#found.set(directory.group, directory);
    this.#rebuild();
  }

  moveHome(group: string): void {
    this.home = group;
    this.#rebuild();
  }

  #rebuild(): void {
    const all = [...this.#told.values(), ...this.#found.values()];
    // Where two maps name different holders at one epoch, that of the home counts, as it does on its nodes.
    const maps = [this.#told.get(this.home), ...all].flatMap((directory) => directory?.map ?? []);
    const state = maps.reduce(withNews, firstState(this.home, maps.length > 0 ? [] : ALL_SLOTS));
    this.routes = new SlotView(state);
    this.view = maps.length > 0 ? this.routes : null;
    const isGone = (group: string): boolean => this.view?.group(group)?.status === 'forgotten';
    const active = state.groups.filter(({ status }) => status === 'active').map(({ id }) => id);
    const groups = [...active, ...all.map(({ group }) => group)].filter((group) => !isGone(group));
    for (const known of [this.#told, this.#found])
      for (const group of known.keys()) if (isGone(group)) known.delete(group);
    this.#addresses = new Map(groups.map((group) => [group, this.#addressesOf(group)]));
    if (isGone(this.home) && groups[0] !== undefined) this.moveHome(groups[0]);
  }

  /** What the group's own leader has said comes first, so that other news ends no link that works. */
  #addressesOf(group: string): HostPort[] {
    const sources = [this.#told.get(group), this.#found.get(group), this.view?.group(group)];
    const nodes = sources.flatMap((source) => source?.nodes ?? []);
    return [
      ...new Map(
        nodes.map(({ host, port }) => [addressText({ host, port }), { host, port }]),
      ).values(),
    ];
  }
}

function withNews(state: SlotState, { ranges, groups, placement }: News): SlotState {
  const isNewer = placement !== undefined && placement.version > (state.placement?.version ?? 0);
  return {
    ...state,
    ...(isNewer && { placement }),
    groups: merge(state, { ranges: [], groups }).groups,
    ranges: newest(state.ranges, ranges),
  };
}
