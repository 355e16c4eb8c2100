import { SECOND_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ErrorReply } from '../../resp/reply.ts';

/** Operations that last, and that a group's replicated state shows while they do. */
type Lasting =
  | 'move-out'
  | 'move-in'
  | 'key-migration'
  | 'import'
  | 'following'
  | 'full-sync'
  | 'transaction';

/** The others are one entry or work on a snapshot, so nothing that begins later disturbs them. */
export type Operation =
  | Lasting
  | 'first-sharding'
  | 'unsharding'
  | 'new-map'
  | 'new-rules'
  | 'leaving'
  | 'backup'
  | 'export';

/** Pairs that never overlap in one group. Whichever comes second is refused. */
const EXCLUSIVE: readonly (readonly [Operation, Lasting])[] = [
  // Imports and sources replace all keys of the group, and go by the slots that it had at their start.
  ['move-out', 'following'],
  ['move-out', 'import'],
  ['move-in', 'following'],
  ['move-in', 'import'],
  ['key-migration', 'following'],
  ['key-migration', 'import'],
  ['import', 'following'],
  ['new-map', 'following'],
  ['new-map', 'import'],
  // The moves that it prepares would be refused.
  ['first-sharding', 'following'],
  ['first-sharding', 'import'],
  // An orchestrator's map has no epochs, on which a hand-over rests.
  ['new-map', 'move-out'],
  ['new-map', 'move-in'],
  ['key-migration', 'move-out'],
  ['key-migration', 'move-in'],
  // Another group counts on this one.
  ['leaving', 'move-out'],
  ['leaving', 'move-in'],
  ['leaving', 'key-migration'],
  // A move needs the slot map, and a load goes by the one that it began with.
  ['unsharding', 'move-out'],
  ['unsharding', 'move-in'],
  ['unsharding', 'following'],
  ['unsharding', 'import'],
  // Each has chosen its keys by their slots.
  ['new-rules', 'move-out'],
  ['new-rules', 'move-in'],
  ['new-rules', 'following'],
  ['new-rules', 'import'],
  // A prepared write must find its keys, and its slot map, as they were.
  ['import', 'transaction'],
  ['following', 'transaction'],
  ['new-map', 'transaction'],
  ['unsharding', 'transaction'],
  // The file would have a part of a dataset.
  ['backup', 'import'],
  ['backup', 'full-sync'],
  ['export', 'import'],
  ['export', 'full-sync'],
];

const IS_RUNNING: Readonly<Record<Lasting, (keyspace: Keyspace) => boolean>> = {
  'move-out': ({ slots }) => slots !== null && slots.state.departure !== null,
  'move-in': ({ slots }) => slots !== null && slots.state.arrivals.length > 0,
  'key-migration': ({ slots }) => {
    const { importing = [], migrating = [] } = slots?.state.external ?? {};
    return importing.length + migrating.length > 0;
  },
  following: ({ isFollowing }) => isFollowing,
  import: ({ isImporting, isFollowing }) => isImporting && !isFollowing,
  'full-sync': ({ isImporting, isFollowing }) => isImporting && isFollowing,
  transaction: ({ crossGroup }) =>
    crossGroup.ledger.conflict({ slots: 'all', isShared: true }) !== undefined,
};
const LASTING = Object.keys(IS_RUNNING) as readonly Lasting[];

const ACTIONS: Readonly<Record<Operation, string>> = {
  'move-out': 'give slots away',
  'move-in': 'take slots',
  'key-migration': 'migrate keys',
  import: 'import',
  following: 'follow a source',
  'full-sync': "load a source's dataset",
  'first-sharding': 'shard the cluster',
  unsharding: 'stop sharding',
  'new-map': 'change the slots of this group',
  'new-rules': 'change the placement rules',
  leaving: 'dissolve the group',
  backup: 'make a backup',
  export: 'export',
  transaction: 'prepare a transaction',
};

const OBSTACLES: Readonly<Record<Lasting, string>> = {
  'move-out': 'slots are being moved. Try again when that has ended',
  'move-in': 'slots are being moved. Try again when that has ended',
  'key-migration': 'the slot map has importing or migrating slots. Finish that migration first',
  import: 'an import is under way. Let it end, or run balsa-admin import --abort',
  following: 'the group follows a source. End that with REPLICAOF NO ONE',
  'full-sync': "an import is under way, of the source's dataset. Try again when it is loaded",
  transaction:
    'a transaction across groups has locked slots. Stop the clients that write, and try again',
};

const FOLLOWS =
  'ERR slots cannot move while a group follows a source: end that with REPLICAOF NO ONE';
const IMPORT_WAITS = 'TRYAGAIN slots are being moved';
const SOURCE_WAITS = 'ERR slots are being moved: send REPLICAOF when that has ended';

/** All that entries of feature level 2 refuse, by the new operation and the running one. */
const AT_LEVEL_2: { readonly [O in Operation]?: { readonly [L in Lasting]?: string } } = {
  'move-out': { following: FOLLOWS, import: 'ERR slots cannot move during an import' },
  'move-in': { following: FOLLOWS },
  import: { 'move-out': IMPORT_WAITS, 'move-in': IMPORT_WAITS },
  following: {
    'move-out': SOURCE_WAITS,
    'move-in': SOURCE_WAITS,
    'key-migration': SOURCE_WAITS,
    import: 'ERR an import is under way: let it end, or abort it',
  },
};

function obstacles(keyspace: Keyspace, wanted: Operation): Lasting[] {
  const excludes = (other: Lasting): boolean =>
    EXCLUSIVE.some(([a, b]) => (a === wanted && b === other) || (a === other && b === wanted));
  return LASTING.filter((other) => IS_RUNNING[other](keyspace) && excludes(other));
}

function refusal(wanted: Operation, running: Lasting | undefined): ErrorReply | null {
  if (running === undefined) return null;
  return new ErrorReply(
    AT_LEVEL_2[wanted]?.[running] ?? `ERR cannot ${ACTIONS[wanted]}: ${OBSTACLES[running]}`,
  );
}

/** Why `wanted` cannot begin or go on now; null: it can. For a node, before anything is appended. */
export function exclusion(keyspace: Keyspace, wanted: Operation): ErrorReply | null {
  return refusal(wanted, obstacles(keyspace, wanted)[0]);
}

/** The same for an entry that is being applied, which keeps to the rules of its feature level. */
export function entryExclusion(keyspace: Keyspace, wanted: Operation): ErrorReply | null {
  const counts = (running: Lasting): boolean =>
    keyspace.level > SECOND_LEVEL || AT_LEVEL_2[wanted]?.[running] !== undefined;
  return refusal(wanted, obstacles(keyspace, wanted).find(counts));
}
