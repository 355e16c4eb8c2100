/** Marks the changes of a group's slots in its feed, and notes where consumers of the cluster can begin. */
import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { textAt } from '../../keyspace/cross-group.ts';
import type { FeedState } from '../../keyspace/feed.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { SEARCH_ITEM } from '../../search/item-names.ts';
import { ALL_SLOTS, normalized, overlap, without } from '../../slots/ranges.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import { type EpochRange, type SlotState, served } from '../../slots/state.ts';
import { namesWith } from '../definitions/stamps.ts';
import { LIBRARY } from '../scripting/libraries.ts';
import { type Mark, type MoveMark, sendApart, sendMark } from './marks.ts';
import { sendMovedKeys } from './moved-keys.ts';
import type { Recorder } from './recorder.ts';
import { sendSlotChanges } from './slot-effects.ts';

/** A consumer that is further behind starts over. */
const MAX_JOINS = 16;

/** The entry that is being applied has replaced the slot map `before`. */
export function sendNewMap(recorder: Recorder, before: SlotView | null): void {
  const { keyspace, out } = recorder;
  const { feed, slots } = keyspace;
  const sendKeys = (): void => sendSlotChanges(out, keyspace, before);
  if (keyspace.level < FOURTH_LEVEL || feed === null) {
    sendKeys();
    return;
  }
  noteSharding(feed, before, slots);
  const mark = slots === null ? null : markOf(recorder, before?.state, slots.state);
  if (mark?.kind === 'slots') sendApart(keyspace, mark, sendKeys);
  else if (mark !== null) sendMove(recorder, feed, before, mark);
}

function sendMove(
  recorder: Recorder,
  feed: FeedState,
  before: SlotView | null,
  mark: MoveMark,
): void {
  recorder.endBlock();
  if (mark.kind === 'take' && before !== null && served(before.state).length === 0) {
    const join = { move: mark.id, offset: feed.offset };
    feed.joins = [...(feed.joins ?? []), join].slice(-MAX_JOINS);
    feed.neededFrom ??= feed.offset;
  }
  const releasedAt = recorder.mapChange?.piece?.clock ?? before?.state.departure?.clock;
  const sent = sendMovedKeys(recorder, before, releasedAt);
  sendMark(recorder.keyspace, { ...mark, ...sent });
  recorder.endBlock();
  if (sent.isAbridged) feed.abridgedAt = feed.offset;
}

function noteSharding(feed: FeedState, before: SlotView | null, after: SlotView | null): void {
  if (after === null) feed.wholeFrom = feed.offset;
  if (before !== null) return;
  feed.wholeUntil = feed.offset;
  // Its consumers are disconnected, and must find their places when they return.
  feed.neededFrom = 0;
}

/** Null: the group serves the same slots as before. */
function markOf(
  recorder: Recorder,
  before: SlotState | undefined,
  after: SlotState,
): MoveMark | (Mark & { kind: 'slots' }) | null {
  const had = before === undefined ? ALL_SLOTS : served(before);
  const slots = normalized(served(after));
  const [gained] = without(served(after), had);
  const hasLost = without(had, slots).length > 0;
  const move = (kind: MoveMark['kind'], { first, epoch }: EpochRange, rise: number): MoveMark => ({
    kind,
    id: `${first}:${epoch - rise}`,
    slots,
    definitions: first === 0 ? definitionsOf(recorder.keyspace) : undefined,
  });
  const [released] = after.departure?.slots ?? [];
  if (recorder.mapChange?.kind === 'release' && released !== undefined)
    return { ...move('release', released, 0), target: after.departure?.target };
  if (hasLost) return { kind: 'slots', slots };
  if (gained === undefined) return null;
  if (recorder.mapChange?.kind === 'piece') return move('take', gained, 1);
  const isBack =
    recorder.mapChange?.kind === 'news' && overlap([gained], before?.departure?.slots ?? []);
  return isBack ? move('return', gained, 2) : { kind: 'slots', slots };
}

function definitionsOf(keyspace: Keyspace): [key: string, text: string][] {
  return [LIBRARY, SEARCH_ITEM]
    .flatMap((prefix) => namesWith(keyspace, prefix).toSorted())
    .map((key) => [key, textAt(keyspace.programs, key)]);
}
