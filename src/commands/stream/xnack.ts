import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { canonical, type StreamId, type Uint64 } from '../../keyspace/stream/id.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { readInteger, readNumber } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { groups } from '../feed/stream-effects.ts';
import { noKeyOrGroup, quoted } from './errors.ts';
import { readId } from './ids.ts';
import { findGroup, type StreamAndGroup } from './lookup.ts';

interface NackRequest {
  readonly key: string;
  readonly group: string;
  /** An error is reported only if the group exists. */
  readonly release: Release | ErrorReply;
}

interface Release {
  readonly ids: readonly StreamId[];
  /** The number of deliveries that the entries have afterwards. */
  readonly count: Uint64 | 'same' | 'one-less';
  /** Also release entries that are not pending. */
  readonly force: boolean;
}

const FATAL_COUNT: bigint = 2n ** 63n - 1n;
const PENDING_BYTES = 100;
const MAX_IDS: number = 2 ** 31 - 1;
const NO_ID_COUNT = new ErrorReply('ERR numids must be a positive integer');
const WRONG_ID_COUNT = new ErrorReply("ERR number of IDs doesn't match numids");
/** For a count beyond {@link MAX_IDS}. Feature level 3 takes it for a count that does not match. */
const HUGE_ID_COUNT = new ErrorReply(NO_ID_COUNT.text);

function readMode(args: Args): Release['count'] | ErrorReply {
  if (args.is(3, 'SILENT')) return 'one-less';
  if (args.is(3, 'FAIL')) return 'same';
  return args.is(3, 'FATAL')
    ? FATAL_COUNT
    : new ErrorReply('ERR mode must be SILENT, FAIL, or FATAL');
}

function readRelease(args: Args): Release | ErrorReply {
  let count = readMode(args);
  let force = false;
  let ids: readonly StreamId[] | ErrorReply | undefined;
  for (let i = 4; i < args.count && !isError(count); i++) {
    const more = i + 1 < args.count;
    if (args.is(i, 'FORCE')) {
      force = true;
    } else if (more && args.is(i, 'IDS')) {
      const length = readIdCount(args, ++i);
      if (isError(length)) return length;
      ids = readIds(args, i + 1, length);
      i += length;
    } else if (more && args.is(i, 'RETRYCOUNT')) {
      count = readRetryCount(args, ++i);
    } else {
      return new ErrorReply(`ERR Unrecognized XNACK option '${quoted(args.string(i))}'`);
    }
  }
  if (isError(count)) return count;
  if (ids === undefined) return new ErrorReply('ERR syntax error, expected IDS keyword');
  return isError(ids) ? ids : { ids, count, force };
}

function readIdCount(args: Args, i: number): number | ErrorReply {
  const count = readNumber(args, i);
  if (isError(count) || count < 1) return NO_ID_COUNT;
  if (count > MAX_IDS) return HUGE_ID_COUNT;
  return i + count < args.count ? count : WRONG_ID_COUNT;
}

function readIds(args: Args, from: number, count: number): StreamId[] | ErrorReply {
  const ids: StreamId[] = [];
  for (let i = from; i < from + count; i++) {
    const id = readId(args, i);
    if (isError(id)) return id;
    ids.push(id);
  }
  return ids;
}

function readRetryCount(args: Args, i: number): Uint64 | ErrorReply {
  const count = readInteger(args, i);
  return isError(count) || count >= 0
    ? count
    : new ErrorReply('ERR Invalid RETRYCOUNT value, must be >= 0');
}

function runNack(context: RunContext, { key, group, release }: NackRequest): Reply {
  const found = findGroup(context.db, key, group) ?? noKeyOrGroup(key, group);
  if (isError(found)) return found;
  if (release === HUGE_ID_COUNT && context.keyspace.level < FOURTH_LEVEL) return WRONG_ID_COUNT;
  return isError(release) ? release : releaseEntries(context, key, found, release).length;
}

/** Returns the ids of those that were released. */
export function releaseEntries(
  { db, budget }: RunContext,
  key: string,
  { stream, group }: StreamAndGroup,
  { ids, count, force }: Release,
): StreamId[] {
  budget.put(ids.length, PENDING_BYTES);
  const released: StreamId[] = [];
  for (const id of ids) {
    const pending = group.find(id);
    if (pending === undefined && !(force && stream.entries.find(id) !== undefined)) continue;
    group.release(id, countAfter(pending?.count ?? 0, count));
    released.push(id);
  }
  // Unlike other changes to a group, this one wakes readers: those with CLAIM can take the entries.
  if (released.length > 0) db.touchAside(key, released.length);
  return released;
}

function countAfter(before: Uint64, count: Release['count']): Uint64 {
  if (count === 'one-less') return before > 0 ? canonical(BigInt(before) - 1n) : 0;
  return count === 'same' ? before : count;
}

export const xnack: DataCommand = dataCommand<NackRequest>({
  name: 'xnack',
  kind: 'write',
  arity: -7,
  flags: ['write', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['update'] }],
  group: 'stream',
  since: '8.8.0',
  level: 3,
  summary: 'Releases pending entries of a group, so that any consumer can claim them at once.',
  complexity: 'O(log N) for each id, with N pending entries',
  syntax: 'key group <SILENT | FAIL | FATAL> IDS numids id [id ...] [RETRYCOUNT count] [FORCE]',
  event: null,
  effect: groups,
  parse: (args) => ({ key: args.string(1), group: args.string(2), release: readRelease(args) }),
  run: runNack,
});
