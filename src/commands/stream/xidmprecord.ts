import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { compareIds } from '../../keyspace/stream/id.ts';
import type { Receipt } from '../../keyspace/stream/producers.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { olderGroupsRefusal } from '../definitions/older-groups.ts';
import { NO_SUCH_KEY } from '../errors.ts';
import { changedProducers } from '../feed/producer-notes.ts';
import { remember, TOO_MANY_PRODUCERS } from './idempotence.ts';
import { readId } from './ids.ts';
import { findStream, noteGroupChange, timeOf } from './lookup.ts';

interface RecordRequest {
  readonly key: string;
  readonly receipt: Receipt;
}

const NO_ENTRY: ErrorReply = new ErrorReply('ERR No such message in stream');
const OTHER_ENTRY: ErrorReply = new ErrorReply(
  'ERR IID already exists for this producer with a different stream ID',
);

function parseRecord(args: Args): RecordRequest | ErrorReply {
  const id = readId(args, 4);
  if (isError(id)) return id;
  if (args.size(2) === 0) return new ErrorReply('ERR producer ID must be non-empty');
  if (args.size(3) === 0) return new ErrorReply('ERR idempotent ID must be non-empty');
  const receipt = { producer: args.string(2), message: args.string(3), id };
  return { key: args.string(1), receipt };
}

function runRecord(context: RunContext, { key, receipt }: RecordRequest): Reply {
  const refusal = olderGroupsRefusal(context.keyspace, 'XIDMPRECORD');
  if (refusal !== null) return refusal;
  const stream = findStream(context.db, key) ?? NO_SUCH_KEY;
  if (isError(stream)) return stream;
  const { producer, message, id } = receipt;
  if (stream.entries.find(id) === undefined) return NO_ENTRY;
  const known = stream.producers?.find(producer, message, timeOf(context));
  if (known !== undefined && compareIds(known.id, id) === 0) return OK;
  // A server that is followed has forgotten the other entry, by its own clock.
  if (known !== undefined && !context.keyspace.isFollowing) return OTHER_ENTRY;
  if (stream.producers?.hasRoomFor(producer) === false) return TOO_MANY_PRODUCERS;
  remember(context, stream, receipt);
  noteGroupChange(context, key);
  return OK;
}

export const xidmprecord: DataCommand = dataCommand<RecordRequest>({
  name: 'xidmprecord',
  kind: 'write',
  arity: 5,
  flags: ['write', 'denyoom', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['update'] }],
  group: 'stream',
  since: '8.6.2',
  level: FIFTH_LEVEL,
  summary: 'Gives an existing entry an idempotent id, as append-only files do.',
  complexity: 'O(log N) with N entries',
  syntax: 'key producer-id idempotent-id id',
  event: null,
  effect: changedProducers,
  parse: parseRecord,
  run: runRecord,
});
