import { assert } from '../base/assert.ts';
import { countSlots, isOrdered, overlap, type SlotRange, segments, without } from './ranges.ts';
import { heldBy, outdated, type SlotState, served } from './state.ts';

/** What a change may do to the slots that a group serves. */
export interface Licence {
  /** The slots that it may begin to serve. */
  readonly gains: readonly SlotRange[];
  /** The slots that it may release. */
  readonly releases: readonly SlotRange[];
}

const isWithin = (some: readonly SlotRange[], all: readonly SlotRange[]): boolean =>
  countSlots(without(some, all)) === 0;

/**
 * The invariants of SPEC.md, as far as one group can see them in one change. They hold whatever other
 * groups say, and whatever state an older feature level has left.
 */
export function assertChange(before: SlotState, after: SlotState, licence: Licence): void {
  assert(after.self === before.self, 'a group keeps its id');
  // An orchestrator's map has no epochs.
  if (before.external !== undefined) return;
  assert(isOrdered(after.ranges), 'H1: the map has one holder for a slot');
  assertEpochs(before, after);
  assertHolding(before, after, licence);
  const kept = [heldBy(after, after.self), ...after.arrivals.map(({ slots }) => slots)];
  assert(!kept.some((slots) => overlap(slots, after.stale)), 'H6: stale slots are not in use');
  const sources = new Set(after.arrivals.map(({ source }) => source));
  assert(sources.size === after.arrivals.length, 'H9: a source has one attempt at a time');
}

function assertEpochs(before: SlotState, after: SlotState): void {
  for (const { a, b } of segments(before.ranges, after.ranges)) {
    if (a === undefined) continue;
    assert(b !== undefined && b.epoch >= a.epoch, 'H2: an epoch never falls');
    assert(b.epoch > a.epoch || b.group <= a.group, 'H2: within an epoch only a lower id wins');
  }
  const promised = before.declined ?? [];
  const binding = without(promised, outdated(after, promised));
  const isKept = segments(binding, after.declined ?? []).every(
    ({ a, b }) => a === undefined || (b !== undefined && b.epoch >= a.epoch),
  );
  assert(isKept, 'H1: declined slots stay so until they have a later epoch');
}

function assertHolding(before: SlotState, after: SlotState, { gains, releases }: Licence): void {
  assert(
    isWithin(without(served(after), served(before)), gains),
    'H1: a group serves only slots that it has taken, claimed or heard of as its own',
  );
  const [left, leaving] = [before.departure?.slots ?? [], after.departure?.slots ?? []];
  assert(isWithin(without(leaving, left), releases), 'H1: only a release makes slots leave');
  assert(
    isWithin(without(left, leaving), outdated(after, left)),
    'H4: released slots stay so until they have a later epoch',
  );
}
