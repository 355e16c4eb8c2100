import type { Placement } from './placement.ts';
import { countSlots, joined, overlap, type SlotRange, segments, without } from './ranges.ts';
import {
  type Arrival,
  type Attempt,
  type EpochRange,
  type HeldRange,
  heldBy,
  newest,
  outdated,
  type SlotState,
  served,
  withStale,
} from './state.ts';

/** One message of a copy, without its keys. */
export interface Piece {
  readonly source: string;
  readonly attempt: Attempt;
  /** From 0 on. */
  readonly number: number;
  /** With the epochs at which the source holds them. */
  readonly slots: readonly EpochRange[];
  /** The source has released the slots, and the copy is complete with this piece. */
  readonly isLast: boolean;
  /** When it was sent, by the target's clock; for the last piece, when the slots were released. */
  readonly clock: number;
  /** The rules by which the source has chosen the keys. */
  readonly placement?: Placement | undefined;
  /** With the last piece of the source's last slots: the ids that its feed has had, and their ends. */
  readonly ancestry?: readonly (readonly [id: string, end: number])[] | undefined;
  /** With the same piece: when the source has found that it had missed a move. */
  readonly missedMoves?: readonly number[] | undefined;
}

/**
 * - `stored`: the piece counts.
 * - `taken`: the slots have a later epoch.
 * - `busy`: old keys or an older move are in the way; send it again.
 * - `lost`: it does not continue the copy that is here; start another attempt.
 * - `declined`: the target will never take the slots from this epoch.
 */
export type Verdict = 'stored' | 'taken' | 'busy' | 'lost' | 'declined';

export interface Receipt {
  readonly state: SlotState;
  readonly verdict: Verdict;
  /** The piece's keys must be written. */
  readonly isNew: boolean;
}

/** The target's rule. `hasKeys`: whether any key of these slots is in its dataset. */
export function receive(
  state: SlotState,
  piece: Piece,
  hasKeys: (slots: readonly SlotRange[]) => boolean,
): Receipt {
  if (outdated(state, piece.slots).length > 0) return { state, verdict: 'taken', isNew: false };
  if (isDeclined(state, piece.slots)) return { state, verdict: 'declined', isNew: false };
  const arrival = state.arrivals.find(({ source }) => source === piece.source);
  const order = arrival === undefined ? 1 : compareAttempts(piece.attempt, arrival.attempt);
  if (arrival !== undefined && order === 0) {
    if (piece.number === arrival.next) return store(state, piece);
    return { state, verdict: piece.number < arrival.next ? 'stored' : 'lost', isNew: false };
  }
  if (order < 0 || piece.number > 0) return { state, verdict: 'lost', isNew: false };
  return begin(state, piece, hasKeys);
}

function isDeclined({ declined = [] }: SlotState, slots: readonly EpochRange[]): boolean {
  return segments(slots, declined).some(
    ({ a, b }) => a !== undefined && b !== undefined && a.epoch <= b.epoch,
  );
}

/** The target's promise never to take these slots from these epochs, unless it has done so already. */
export function decline(before: SlotState, slots: readonly EpochRange[]): Receipt {
  if (outdated(before, slots).length > 0) return { state: before, verdict: 'taken', isNew: false };
  const declined = joined(
    segments(before.declined ?? [], slots).map(({ first, last, a, b }) => ({
      first,
      last,
      epoch: Math.max(a?.epoch ?? 0, b?.epoch ?? 0),
    })),
    (a, b) => a.epoch === b.epoch,
  );
  const state = { ...before, declined };
  const inVain = state.arrivals.filter((arrival) => isDeclined(state, arrival.slots));
  return { state: inVain.reduce<SlotState>(dropArrival, state), verdict: 'declined', isNew: false };
}

export function compareAttempts(a: Attempt, b: Attempt): number {
  return a[0] - b[0] || a[1] - b[1];
}

function begin(
  before: SlotState,
  piece: Piece,
  hasKeys: (slots: readonly SlotRange[]) => boolean,
): Receipt {
  const { source, slots } = piece;
  const rivals = before.arrivals.filter(
    (one) => one.source === source || overlap(one.slots, slots),
  );
  const isBehind = rivals.some((rival) =>
    segments(rival.slots, slots).some(
      ({ a, b }) => a !== undefined && b !== undefined && a.epoch > b.epoch,
    ),
  );
  if (isBehind) return { state: before, verdict: 'lost', isNew: false };
  const claim = slots.map((range) => ({ ...range, group: source }));
  const state = learn(rivals.reduce(dropArrival, before), claim);
  if (overlap(heldBy(state, state.self), slots)) return { state, verdict: 'busy', isNew: false };
  if (hasKeys(slots)) return { state: withStale(state, slots), verdict: 'busy', isNew: false };
  return store({ ...state, stale: without(state.stale, slots) }, piece);
}

function store(state: SlotState, { source, attempt, slots, number, isLast }: Piece): Receipt {
  const others = state.arrivals.filter((arrival) => arrival.source !== source);
  if (!isLast) {
    const arrivals = [...others, { source, attempt, slots, next: number + 1 }];
    return { state: { ...state, arrivals }, verdict: 'stored', isNew: true };
  }
  const ranges = newest(state.ranges, handedTo(state.self, slots));
  return { state: { ...state, arrivals: others, ranges }, verdict: 'taken', isNew: true };
}

/** Always allowed: it costs the source time, never data. */
export function dropArrival(
  state: SlotState,
  { source, attempt }: Pick<Arrival, 'source' | 'attempt'>,
): SlotState {
  const arrival = state.arrivals.find(
    (one) => one.source === source && compareAttempts(one.attempt, attempt) === 0,
  );
  if (arrival === undefined) return state;
  const arrivals = state.arrivals.filter((one) => one !== arrival);
  return withStale({ ...state, arrivals }, arrival.slots);
}

/** The source's point of no return. Null unless it serves the slots at these epochs and none is leaving. */
export function release(
  state: SlotState,
  target: string,
  slots: readonly EpochRange[],
  clock: number,
): SlotState | null {
  if (state.departure !== null || target === state.self || countSlots(slots) === 0) return null;
  const isServed = segments(slots, served(state)).every(
    ({ a, b }) => a === undefined || a.epoch === b?.epoch,
  );
  return isServed ? { ...state, departure: { target, slots, clock } } : null;
}

/** The claim that these slots make once `group` has taken them. */
export function handedTo(group: string, slots: readonly EpochRange[]): HeldRange[] {
  return slots.map(({ first, last, epoch }) => ({ first, last, group, epoch: epoch + 1 }));
}

/**
 * The claim of a source whose target has declined these slots. The epoch that the target would have had
 * is skipped, so nothing that is said of the hand-over later can outrank it.
 */
export function returnedTo(source: string, slots: readonly EpochRange[]): HeldRange[] {
  return slots.map(({ first, last, epoch }) => ({ first, last, group: source, epoch: epoch + 2 }));
}

/** Without what has lost its meaning: promises about past epochs, and marks on slots that have returned. */
export function tidied(state: SlotState): SlotState {
  const { declined: promised = [], ...rest } = state;
  const declined = without(promised, outdated(state, promised));
  return { ...rest, stale: sweepable(state), ...(declined.length > 0 && { declined }) };
}

/** Takes in claims of other groups. A later epoch shows that a departure is taken, or an arrival in vain. */
export function learn(before: SlotState, heard: readonly HeldRange[]): SlotState {
  let state: SlotState = { ...before, ranges: newest(before.ranges, heard) };
  for (const arrival of state.arrivals) {
    if (outdated(state, arrival.slots).length > 0) state = dropArrival(state, arrival);
  }
  const { departure } = state;
  const taken = outdated(state, departure?.slots ?? []);
  if (departure === null || taken.length === 0) return state;
  const slots = without(departure.slots, taken);
  return withStale(
    { ...state, departure: slots.length === 0 ? null : { ...departure, slots } },
    taken,
  );
}

/** The slots whose keys may be deleted. */
export function sweepable(state: SlotState): SlotRange[] {
  const kept = [heldBy(state, state.self), ...state.arrivals.map(({ slots }) => slots)];
  return kept.reduce<SlotRange[]>((left, slots) => without(left, slots), [...state.stale]);
}
