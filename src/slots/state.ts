import type { Placement } from './placement.ts';
import { joined, normalized, type SlotRange, segments, without } from './ranges.ts';

/** A slot's epoch rises with each change of its holder, so slot and epoch name one group for ever. */
export interface EpochRange extends SlotRange {
  readonly epoch: number;
}

export interface HeldRange extends EpochRange {
  readonly group: string;
}

export interface GroupNode {
  /** 40 hex digits: the group's id and the node's. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** For encrypted clients, if that is another port. */
  readonly tlsPort?: number;
  /** The group's leader has no link to it. `leader`: it led when it was last seen. */
  readonly down?: 'leader' | 'follower';
  /** It never votes. From feature level 4 on. */
  readonly isReader?: true;
}

/** What a group says about itself. The higher version is the newer one. */
export interface GroupRecord {
  /** 32 characters: the id of the cluster that it was founded as. */
  readonly id: string;
  readonly version: number;
  /** `guest`: a server without a log, which may found a group or join one. */
  readonly status: 'active' | 'guest' | 'forgotten';
  /** The leader first. Witnesses are left out. */
  readonly nodes: readonly GroupNode[];
  /** The Raft cluster that runs the group, which a restore replaces. From feature level 4 on. */
  readonly cluster?: string | undefined;
}

/** Names one copy of some slots: the source's term, and a number that is used once in that term. */
export type Attempt = readonly [term: number, number: number];

/** A copy that is coming in. Its keys are hidden from clients. */
export interface Arrival {
  readonly source: string;
  readonly attempt: Attempt;
  readonly slots: readonly EpochRange[];
  /** The number of the piece that must come next. */
  readonly next: number;
}

/** Slots that are released and not known to be taken. Their keys no longer change. */
export interface Departure {
  readonly target: string;
  readonly slots: readonly EpochRange[];
  /** The log's time at the release. */
  readonly clock: number;
}

/** Slots that an orchestrator moves key by key, to or from `group`. */
export interface OpenRange extends SlotRange {
  readonly group: string;
  /** The session key of the migration. */
  readonly key: string;
}

/** What groups tell each other. */
export interface News {
  readonly ranges: readonly HeldRange[];
  readonly groups: readonly GroupRecord[];
  /** Absent until the first rule is added. From feature level 3 on. No merge changes it. */
  readonly placement?: Placement | undefined;
}

/** A group's replicated knowledge of slots and groups. Stored as JSON: see SPEC.md. */
export interface SlotState extends News {
  readonly self: string;
  /** The id of the cluster that wrote this. It differs after a restore from a backup. */
  readonly cluster: string;
  readonly arrivals: readonly Arrival[];
  readonly departure: Departure | null;
  /** Slots whose keys are left over from a move, and are to be deleted. */
  readonly stale: readonly SlotRange[];
  /** Slots that this group will never take from these epochs. From feature level 3 on. */
  readonly declined?: readonly EpochRange[];
  /** Present if an orchestrator makes the map. */
  readonly external?: {
    readonly importing: readonly OpenRange[];
    readonly migrating: readonly OpenRange[];
  };
}

/** The {@link GroupNode.name} of a member. */
export function nodeName(group: string, id: number): string {
  return group + id.toString(16).padStart(8, '0');
}

/** The node's id in a {@link nodeName}. */
export function nodeIdIn(name: string): number {
  return Number.parseInt(name.slice(-8), 16);
}

export function firstState(self: string, slots: readonly SlotRange[]): SlotState {
  const ranges = normalized(slots).map((range) => ({ ...range, group: self, epoch: 1 }));
  return { self, cluster: self, ranges, groups: [], arrivals: [], departure: null, stale: [] };
}

/** Includes a departure: it is announced as its source's until it is taken. */
export function heldBy({ ranges }: News, group: string): HeldRange[] {
  return ranges.filter((range) => range.group === group);
}

/** The slots whose commands this group runs. */
export function served(state: SlotState): HeldRange[] {
  return without(heldBy(state, state.self), state.departure?.slots ?? []);
}

export function groupOf({ groups }: News, id: string): GroupRecord | undefined {
  return groups.find((group) => group.id === id);
}

/** For each slot the claim with the higher epoch; at equal epochs, the known one. */
export function newest(known: readonly HeldRange[], heard: readonly HeldRange[]): HeldRange[] {
  const chosen = segments(known, heard).map(({ first, last, a, b }): HeldRange => {
    const { group, epoch } = ((b?.epoch ?? 0) > (a?.epoch ?? 0) ? b : a) as HeldRange;
    return { first, last, group, epoch };
  });
  return joined(chosen, (a, b) => a.group === b.group && a.epoch === b.epoch);
}

/** The parts of `slots` that are known to have a later epoch. */
export function outdated({ ranges }: News, slots: readonly EpochRange[]): EpochRange[] {
  return segments(slots, ranges).flatMap(({ first, last, a, b }) =>
    a !== undefined && b !== undefined && b.epoch > a.epoch
      ? [{ first, last, epoch: a.epoch }]
      : [],
  );
}

export function withStale(state: SlotState, slots: readonly SlotRange[]): SlotState {
  return { ...state, stale: normalized([...state.stale, ...slots]) };
}

/** The other groups that have a log and an address. */
export function otherGroups({ self, groups }: SlotState): GroupRecord[] {
  return groups.filter(
    ({ id, status, nodes }) => id !== self && status === 'active' && nodes.length > 0,
  );
}
