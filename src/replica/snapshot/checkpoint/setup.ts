import type { LogIndex } from '../../../base/ids.ts';
import { PAGE_KEYS } from '../../../keyspace/key-pages.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Raft } from '../../../raft/raft.ts';
import type { ConfigurationAt } from '../../../raft/setup.ts';
import type { World } from '../../../world/world.ts';
import type { LogStore } from '../../log-store.ts';
import type { Outcomes } from '../../outcomes/outcomes.ts';
import type { DiskReserve } from '../../space/disk-reserve.ts';
import { EARLY_START, type LogBound } from '../../space/log-bound.ts';
import type { Waiter, Waiters } from '../../waiters.ts';
import type { SnapshotDisk } from '../store/disk.ts';
import type { SavedWaiter, SnapshotMeta } from '../store/meta.ts';

export interface CheckpointSettings {
  readonly raftLogMaxFileSize: number;
  readonly raftSnapshotMaxDirty: number;
  readonly raftSnapshotDisable: boolean;
  /** Test hooks: seconds before a checkpoint starts to write, and whether it fails after that. */
  readonly raftSnapshotDelay: number;
  readonly raftSnapshotFail: boolean;
}

export interface CheckpointSetup {
  readonly world: World;
  readonly disk: SnapshotDisk;
  readonly raft: Raft;
  readonly store: LogStore;
  readonly keyspace: Keyspace;
  readonly waiters: Waiters;
  readonly outcomes: Outcomes;
  readonly settings: CheckpointSettings;
  readonly clusterId: string;
  readonly applied: () => LogIndex;
  /** The newest applied configuration, and all node ids up to there. */
  readonly membership: () => { readonly at: ConfigurationAt; readonly usedIds: readonly number[] };
  readonly bound: LogBound;
  readonly reserve: DiskReserve;
  /** Another node's snapshot is arriving in the store. */
  readonly isReceiving: () => boolean;
  /** A snapshot was saved that is much smaller than the one before. */
  readonly shrunk: () => void;
  readonly log: (text: string) => void;
  readonly warn: (text: string) => void;
  /** Requests a turn. */
  readonly touch: () => void;
}

export type CheckpointReason =
  | 'asked'
  | 'log size'
  | 'changes'
  | 'new keys'
  | 'deletions'
  | 'disk space'
  | 'retry'
  | 'lost';

/** Typical size of a part of the dataset, to estimate how much there is to write. */
const USUAL_PART_BYTES = 1024;
/** A start loads so many keys from a snapshot in a fraction of the second that their replay takes. */
const MANY_NEW_KEYS: number = 2 ** 17;
/** Part of a limit by which the checkpoints of two nodes are apart, and how many nodes differ. */
const STAGGER = 0.05;
const STAGGERED_NODES = 5;

/**
 * Why a checkpoint is due without a request, with `entries` applied since the newest snapshot;
 * null: it is not.
 */
export function dueReason(
  setup: CheckpointSetup,
  snapshot: LogIndex,
  entries: number,
): CheckpointReason | null {
  const { settings, store, keyspace, raft, bound } = setup;
  if (bound.needsSnapshot) return 'log size';
  if (settings.raftSnapshotDisable || entries <= 1) return null;
  const share = shareOfLimits(raft);
  const size = settings.raftLogMaxFileSize * share * (bound.waiting.isOutpaced ? EARLY_START : 1);
  // Entries that a cut has left are no reason for one snapshot after another.
  const { bytes } = bound;
  if (size > 0 && bytes > size && store.log.bytesAfter(snapshot) > size / 2) return 'log size';
  const dirty = keyspace.changes.dirtyParts * USUAL_PART_BYTES;
  const most = settings.raftSnapshotMaxDirty * share;
  if (most === 0) return null;
  if (dirty > most) return 'changes';
  return entries > MANY_NEW_KEYS * share && isMostlyNew(setup) ? 'new keys' : null;
}

/** Whether most of what is unsaved is new keys. Some snapshot must write those, so an early one is cheap. */
function isMostlyNew({ keyspace, disk }: CheckpointSetup): boolean {
  let added = keyspace.size;
  for (const { keys } of disk.stored?.meta.keyspace.databases ?? []) added -= keys;
  return added > MANY_NEW_KEYS && (2 * added) / PAGE_KEYS > keyspace.changes.dirtyParts;
}

/**
 * All nodes would reach the limits with the same entry, and be slow together. So each begins a little
 * earlier than the member before it, and a majority is usually undisturbed.
 */
function shareOfLimits({ configuration, self }: Raft): number {
  const position = configuration.members.findIndex(({ id }) => id === self);
  return 1 - (Math.max(0, position) % STAGGERED_NODES) * STAGGER;
}

/** What a snapshot that begins now holds besides its records. */
export function metaOf(
  setup: CheckpointSetup,
  { index, term, keyspace }: Pick<SnapshotMeta, 'index' | 'term' | 'keyspace'>,
): Omit<SnapshotMeta, 'facts'> {
  const { at, usedIds } = setup.membership();
  return {
    clusterId: setup.clusterId,
    index,
    term,
    usedIds,
    configuration: at,
    keyspace,
    chain: setup.store.chainAt(index),
    waiters: [...setup.waiters.all()].map(savedWaiter),
    outcomes: setup.outcomes.save(),
    time: setup.world.clock.wall(),
  };
}

/** A blocked command, as stored in a snapshot. */
function savedWaiter(waiter: Waiter): SavedWaiter {
  const { id, db, command, request, deadline, origin } = waiter;
  return { id, db, command: command.name, request, deadline, origin };
}
