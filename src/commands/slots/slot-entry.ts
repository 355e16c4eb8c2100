import { unreachable } from '../../base/assert.ts';
import { FIFTH_LEVEL, SECOND_LEVEL } from '../../base/feature-level.ts';
import { asUnixMs } from '../../base/ids.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { encodeCommand } from '../../resp/command-encoder.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { ErrorReply, OK, type Reply } from '../../resp/reply.ts';
import { touches } from '../../slots/commit/ledger.ts';
import {
  claim,
  merge,
  restoredAs,
  seize,
  showsMissedMove,
  withTiesBroken,
} from '../../slots/directory.ts';
import {
  decline,
  dropArrival,
  learn,
  type Piece,
  receive,
  release,
  sweepable,
  tidied,
} from '../../slots/hand-over.ts';
import { assertChange, type Licence } from '../../slots/invariants.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { isSamePlacement, type Placement } from '../../slots/placement.ts';
import {
  countSlots,
  normalized,
  rangeAt,
  type SlotRange,
  slotsOf,
  without,
} from '../../slots/ranges.ts';
import {
  type Attempt,
  type EpochRange,
  heldBy,
  type News,
  outdated,
  type SlotState,
  served,
} from '../../slots/state.ts';
import { whyMapIsNeeded } from '../../slots/unsharding.ts';
import { type DataCommand, dataCommand } from '../command.ts';
import { SLOT_LOCKED } from '../cross-group/scope.ts';
import { stampAnew } from '../definitions/merge.ts';
import { addMissedMoves, forgetAncestry, inherit, settleMissedMoves } from '../feed/ancestry.ts';
import { voidPosition } from '../follow/state.ts';
import { entryExclusion } from '../load/exclusions.ts';
import { applyPiece } from '../search/moved-documents.ts';
import { learnsRules, RULES_CHANGED, setPlacement, setRulesAlone } from './placement-entry.ts';

/** What a leader appends to change its group's {@link SlotState}. Stored in logs as JSON. */
export type SlotOperation =
  | { readonly kind: 'found'; readonly state: SlotState }
  | { readonly kind: 'news'; readonly news: News }
  | { readonly kind: 'claim'; readonly slots: readonly SlotRange[] }
  | { readonly kind: 'seize'; readonly group: string }
  | { readonly kind: 'restored'; readonly cluster: string }
  | {
      readonly kind: 'release';
      readonly target: string;
      readonly slots: readonly EpochRange[];
      readonly rulesVersion?: number | undefined;
    }
  /** Its keys follow as another argument. */
  | { readonly kind: 'piece'; readonly piece: Piece }
  /** From level 3 on. */
  | { readonly kind: 'decline'; readonly slots: readonly EpochRange[] }
  | { readonly kind: 'drop'; readonly source: string; readonly attempt: Attempt }
  /** Deletes left-over keys. The leader names them, since nodes order the keys of a slot differently. */
  | { readonly kind: 'sweep'; readonly db: number; readonly keys: readonly string[] }
  /** From level 3 on: the only group stops being sharded. */
  | { readonly kind: 'unshard' }
  /** From level 3 on: an operator's rules for a group with all slots, and the cluster's for one with none. */
  | { readonly kind: 'rules'; readonly cluster: string; readonly placement: Placement }
  | { readonly kind: 'heard-rules'; readonly placement: Placement }
  /** Changes nothing: the entry only marks a place in the log. */
  | { readonly kind: 'fence' };

export interface SlotEntry {
  readonly operation: SlotOperation;
  readonly keys: Buffer;
}

const NAME = 'raft.slot-entry';
export const NOT_SHARDED: ErrorReply = new ErrorReply('ERR this group is not sharded');
const HAS_KEYS = new ErrorReply('ERR a group that has keys must begin with all slots');
const NOT_RELEASED = new ErrorReply('ERR the slots are no longer served by this group');
const IN_THE_WAY = new ErrorReply('TRYAGAIN keys of an unfinished move are still being deleted');
const ORCHESTRATED = new ErrorReply('ERR cannot stop sharding: an orchestrator makes the slot map');
const OTHER_RULES = new ErrorReply(
  'ERR it has other placement rules: see balsa-admin cluster status',
);
/**
 * By this text the source of a move learns that the target lacks a type.
 * Nodes of other releases match on it, so it is protocol and must not be reworded.
 */
export const MALFORMED: ErrorReply = new ErrorReply('ERR malformed keys in a slot move');

export function slotEntryArgs({ operation, keys }: SlotEntry): Args {
  const bytes = encodeCommand([NAME, JSON.stringify(operation), keys]);
  const args = new Args();
  parseCommand(bytes, 0, bytes.length, args);
  return args;
}

/** Exists from level 2 on. It is never charged: a refusal would leave a move half done. */
export const slotEntry: DataCommand = dataCommand<SlotEntry>({
  name: NAME,
  kind: 'write',
  arity: 3,
  flags: ['write', 'admin'],
  group: 'raft',
  since: '0.2.0',
  summary: 'Changes which slots this group serves, or what it knows of other groups.',
  complexity: 'O(N) with N keys in the entry',
  syntax: 'operation keys',
  effect: null,
  parse: (args) => ({
    operation: JSON.parse(args.string(1)),
    keys: Buffer.from(args.buffer.subarray(args.start(2), args.end(2))),
  }),
  run: ({ keyspace }, entry) => runSlotEntry(keyspace, entry),
});

function runSlotEntry(keyspace: Keyspace, { operation, keys }: SlotEntry): Reply {
  const state = keyspace.slots?.state;
  const change = (next: SlotState): Reply => {
    store(keyspace, next, operation);
    return OK;
  };
  if (operation.kind === 'found') {
    if (state !== undefined) return OK;
    const isWhole = countSlots(served(operation.state)) === SLOTS;
    return isWhole || keyspace.size === 0 ? change(operation.state) : HAS_KEYS;
  }
  if (operation.kind === 'rules')
    return setRulesAlone(keyspace, operation.cluster, operation.placement);
  if (state === undefined) {
    // From level 5 on, the links of gateways need fences in a group that has never been sharded.
    const hasLinks = keyspace.formerSlots !== null || keyspace.level >= FIFTH_LEVEL;
    return operation.kind === 'unshard' || (operation.kind === 'fence' && hasLinks)
      ? OK
      : NOT_SHARDED;
  }
  switch (operation.kind) {
    case 'news':
      return change(afterNews(keyspace, state, operation.news));
    case 'claim': {
      const next = claim(state, operation.slots);
      return typeof next === 'number' ? slotIsBusy(next) : change(next);
    }
    case 'seize': {
      const next = seize(state, operation.group);
      return next === null ? IN_THE_WAY : change(next);
    }
    case 'restored':
      return change(restored(keyspace, state, operation.cluster));
    case 'release':
      return runRelease(keyspace, state, operation);
    case 'heard-rules':
      if (learnsRules(keyspace, operation.placement))
        setPlacement(keyspace, state, operation.placement);
      return OK;
    case 'piece':
      return runPiece(keyspace, state, operation.piece, keys);
    case 'decline': {
      const receipt = decline(state, operation.slots);
      change(receipt.state);
      return receipt.verdict;
    }
    case 'drop':
      return change(dropArrival(state, operation));
    case 'sweep':
      return change(sweep(keyspace, state, operation));
    case 'unshard':
      return unshard(keyspace, state);
    case 'fence':
      return OK;
    default:
      return unreachable(operation);
  }
}

function afterNews(keyspace: Keyspace, state: SlotState, news: News): SlotState {
  const known = beforeNews(keyspace, state, news);
  // News without groups is this group's own decision.
  if (news.groups.length === 0) return learn(known, news.ranges);
  if (showsMissedMove(state, news)) {
    forgetAncestry(keyspace);
    addMissedMoves(keyspace, [Math.floor(keyspace.clock)]);
  }
  return merge(known, news);
}

function restored({ crossGroup }: Keyspace, state: SlotState, cluster: string): SlotState {
  crossGroup.ledger.unlockReaders();
  return restoredAs(state, cluster);
}

function runRelease(
  keyspace: Keyspace,
  state: SlotState,
  operation: Extract<SlotOperation, { readonly kind: 'release' }>,
): Reply {
  const refusal = entryExclusion(keyspace, 'move-out') ?? releaseRefusal(keyspace, operation.slots);
  if (refusal !== null) return refusal;
  if (operation.rulesVersion !== state.placement?.version) return RULES_CHANGED;
  const next = release(state, operation.target, operation.slots, keyspace.clock);
  if (next === null) return NOT_RELEASED;
  store(keyspace, next, operation);
  return OK;
}

/**
 * The transactions that keep these slots in the group: those that lock one, and for its last slots those that
 * it has decided, because a group without slots may be dissolved.
 */
export function releaseBlockers(
  { slots: view, crossGroup: { ledger } }: Keyspace,
  slots: readonly SlotRange[],
): string[] {
  const areLast = view !== null && without(served(view.state), slots).length === 0;
  const locks = [...ledger.locks.values()].filter((lock) => touches(lock, slots));
  return [...locks, ...(areLast ? ledger.decisions.values() : [])].map(({ id }) => id);
}

function releaseRefusal(keyspace: Keyspace, slots: readonly SlotRange[]): ErrorReply | null {
  return releaseBlockers(keyspace, slots).length > 0 ? SLOT_LOCKED : null;
}

function unshard(keyspace: Keyspace, state: SlotState): Reply {
  const refusal = unshardRefusal(keyspace, state);
  if (refusal !== null) return refusal;
  keyspace.retireSlots();
  settleMissedMoves(keyspace);
  return OK;
}

/** Why a group with this map cannot stop being sharded now; null: it can. */
export function unshardRefusal(keyspace: Keyspace, state: SlotState): ErrorReply | null {
  if (state.external !== undefined) return ORCHESTRATED;
  const excluded = entryExclusion(keyspace, 'unsharding');
  if (excluded !== null) return excluded;
  const why = whyMapIsNeeded(state);
  if (why !== null) return new ErrorReply(`ERR cannot stop sharding: ${why}`);
  return state.stale.length > 0 ? IN_THE_WAY : null;
}

/** Replaces the slot map, or gives the group one. */
export function setMap(keyspace: Keyspace, state: SlotState): void {
  if (keyspace.formerSlots !== null) stampAnew(keyspace, state.self);
  keyspace.setSlots(state);
}

/** The map into which `news` is merged. Without a keyspace it is that of a server in no group. */
export function beforeNews(
  keyspace: Keyspace | undefined,
  state: SlotState,
  news: News,
): SlotState {
  if (keyspace !== undefined && keyspace.level <= SECOND_LEVEL) return state;
  const hasKeys = (slots: readonly SlotRange[]): boolean =>
    keyspace !== undefined && occupied(keyspace, slots).length > 0;
  return withTiesBroken(state, news.ranges, hasKeys);
}

function store(keyspace: Keyspace, next: SlotState, operation: SlotOperation): void {
  const before = keyspace.slots?.state;
  if (next === before) return;
  const isChecked = keyspace.level > SECOND_LEVEL && before !== undefined;
  const state = isChecked ? tidied(next) : next;
  if (isChecked) assertChange(before, state, licenceOf(before, operation));
  if (keyspace.recorder !== null) keyspace.recorder.mapChange = operation;
  setMap(keyspace, state);
  if (keyspace.isFollowing && before !== undefined && !servesSame(before, state))
    voidPosition(keyspace);
}

function servesSame(a: SlotState, b: SlotState): boolean {
  return without(served(a), served(b)).length + without(served(b), served(a)).length === 0;
}

function licenceOf(before: SlotState, operation: SlotOperation): Licence {
  const releases = operation.kind === 'release' ? operation.slots : [];
  if (operation.kind === 'claim') return { gains: operation.slots, releases };
  // Released slots are another's, or this group's again, once they have a later epoch.
  const released = before.departure?.slots ?? [];
  const gains = (slots: readonly SlotRange[]): Licence => ({ gains: normalized(slots), releases });
  if (operation.kind === 'seize') return gains([...heldBy(before, operation.group), ...released]);
  if (operation.kind === 'news')
    return gains([...heldBy(operation.news, before.self), ...released]);
  if (operation.kind !== 'piece') return gains([]);
  const { source, isLast, slots } = operation.piece;
  return gains([...(isLast || source === before.self ? slots : []), ...released]);
}

/**
 * A refusal that begins with this ends a claim of slots.
 * Nodes of other releases match on it, so it is protocol and must not be reworded.
 */
export const SLOT_REFUSAL_TEXT = 'ERR Slot ';

export function slotIsBusy(slot: number): ErrorReply {
  return new ErrorReply(`${SLOT_REFUSAL_TEXT}${slot} is already busy`);
}

/** The slots among these that have a key in any database. */
function occupied(keyspace: Keyspace, slots: readonly SlotRange[]): SlotRange[] {
  const all = keyspace.databases().flatMap((db) => (db.size > 0 ? [db.slotKeys] : []));
  const found: SlotRange[] = [];
  for (const slot of slotsOf(slots)) {
    if (all.some((keys) => keys.count(slot) > 0)) found.push({ first: slot, last: slot });
  }
  return found;
}

function runPiece(keyspace: Keyspace, before: SlotState, piece: Piece, keys: Buffer): Reply {
  if (
    isSamePlacement(before.placement, piece.placement) ||
    outdated(before, piece.slots).length > 0
  )
    return storePiece(keyspace, before, piece, keys);
  if (piece.number > 0) return 'lost';
  // A change of the rules may have reached the source first.
  if (keyspace.crossGroup.ledger.locksAllSlots) return 'busy';
  if (heldBy(before, before.self).length > 0) return OTHER_RULES;
  return storePiece(keyspace, setPlacement(keyspace, before, piece.placement), piece, keys);
}

function storePiece(keyspace: Keyspace, before: SlotState, piece: Piece, keys: Buffer): Reply {
  const hasKeys = (slots: readonly SlotRange[]): boolean => occupied(keyspace, slots).length > 0;
  const { state, verdict, isNew } = receive(before, piece, hasKeys);
  if (isNew) {
    if (keyspace.crossGroup.ledger.locksAllSlots) return 'busy';
    const refusal = entryExclusion(keyspace, 'move-in');
    if (refusal !== null) return refusal;
    const belongs = (key: string, db: number): boolean =>
      rangeAt(piece.slots, keyspace.database(db).slotOf(key)) !== undefined;
    if (!applyPiece(keyspace, keys, belongs)) {
      const { state: begun } = receive(before, { ...piece, isLast: false }, () => false);
      store(keyspace, dropArrival(begun, piece), { kind: 'piece', piece });
      return MALFORMED;
    }
    // What has expired at the source must not come back.
    if (piece.isLast) keyspace.advance(asUnixMs(piece.clock), keyspace.index);
    if (piece.ancestry?.length) inherit(keyspace, piece.ancestry);
    if (piece.missedMoves?.length) addMissedMoves(keyspace, piece.missedMoves);
  }
  store(keyspace, state, { kind: 'piece', piece });
  return verdict;
}

function sweep(
  keyspace: Keyspace,
  state: SlotState,
  { db, keys }: { readonly db: number; readonly keys: readonly string[] },
): SlotState {
  // The stale keys are among those that an import has set aside, and an abort would bring them back.
  if (keyspace.replaced.areKept) return state;
  const slots = sweepable(state);
  const database = keyspace.database(db);
  for (const key of keys)
    if (rangeAt(slots, database.slotOf(key)) !== undefined) database.delete(key);
  return { ...state, stale: normalized(occupied(keyspace, slots)) };
}
