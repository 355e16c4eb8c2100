import { SCAN_POSITIONS } from '../../keyspace/tables/key-table.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { filterOf, readCursor, readScanOptions, type ScanOptions } from '../scan-options.ts';

/** A large slot is scanned in up to so many parts. Each call reads all of its names. */
const PARTS = 64;
/** The keys that a call should get for that price, whatever COUNT says. */
const LEAST_OF_LARGE_SLOT = 100;
const END: number = SLOTS * PARTS;
/** A cursor at position 0 that does not end the scan. */
const START_OVER: string = String(END * SCAN_POSITIONS);

interface SlotScan {
  /** A slot times {@link PARTS}, plus a part. */
  readonly position: number;
  readonly rulesVersion: number;
  readonly options: ScanOptions;
}

/**
 * These cursors are multiples of {@link SCAN_POSITIONS}, which an unsharded scan takes for 0, and the other
 * way round. So a scan starts again when the cluster begins or stops being sharded, and misses nothing.
 * The version of the placement rules is added: a change may put keys behind the cursor.
 */
function positionOf(cursor: number): number {
  const position = Math.floor(cursor / SCAN_POSITIONS);
  return position < END ? position : 0;
}

export function slotOfCursor(cursor: number): number {
  return Math.floor(positionOf(cursor) / PARTS);
}

/** FNV-1a. It has no seed, so a key is in the same part in every group. */
function partOf(key: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
  return (hash ^ (hash >>> 16)) & (PARTS - 1);
}

function run({ keyspace: { slots }, db, budget }: RunContext, request: SlotScan): Reply {
  const { pattern, type, count } = request.options;
  let { position } = request;
  const version = slots?.rulesVersion ?? 0;
  if (position > 0 && request.rulesVersion !== version) return [START_OVER, []];
  if (slots?.serves(Math.floor(position / PARTS)) === false) return null;
  const { slotKeys } = db;
  const isWanted = filterOf(budget, pattern);
  const keys: string[] = [];
  let visited = 0;
  while (position < END && visited < count) {
    const slot = Math.floor(position / PARTS);
    if (slots?.serves(slot) === false) break;
    const size = slotKeys.count(slot);
    const first = position % PARTS;
    const share = Math.ceil((PARTS * Math.max(count - visited, LEAST_OF_LARGE_SLOT)) / (size || 1));
    const end = Math.min(PARTS, first + share);
    position += end - first;
    if (size === 0) continue;
    budget.look(size);
    db.forEachNameIn(slot, (key, found) => {
      const part = partOf(key);
      if (part < first || part >= end) return;
      visited++;
      if ((type === undefined || found.toLowerCase() === type) && isWanted(key)) keys.push(key);
    });
  }
  return [String(position === END ? 0 : position * SCAN_POSITIONS + version), keys];
}

/**
 * SCAN for all groups. It goes slot by slot, so its cursor holds wherever the slots are by the next call.
 * The reply is null if the cursor's slot is not served here.
 */
export const slotScan: DataCommand = dataCommand<SlotScan>({
  name: 'raft.slotscan',
  kind: 'read',
  arity: -2,
  flags: ['readonly'],
  group: 'raft',
  since: '0.3.0',
  summary: 'Iterates over the keys of a sharded cluster in the order of their slots.',
  complexity: 'O(N) with N keys in the slots that it visits',
  syntax: 'cursor [MATCH pattern] [COUNT count] [TYPE type]',
  parse(args) {
    const cursor = readCursor(args, 1);
    if (isError(cursor)) return cursor;
    const options = readScanOptions(args, 2, 'TYPE');
    return isError(options)
      ? options
      : { position: positionOf(cursor), rulesVersion: cursor % SCAN_POSITIONS, options };
  },
  run,
});
