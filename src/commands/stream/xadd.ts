import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { StreamTrim } from '../../keyspace/stream/entries.ts';
import { StreamFields, sizeOfText } from '../../keyspace/stream/fields.ts';
import {
  compareIds,
  idAfter,
  isZeroId,
  MAX_ID,
  type StreamId,
  type Uint64,
} from '../../keyspace/stream/id.ts';
import type { Receipt } from '../../keyspace/stream/producers.ts';
import type { References } from '../../keyspace/stream/references.ts';
import { Stream } from '../../keyspace/stream/stream.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { scopeOf } from '../cross-group/scope.ts';
import { olderGroupsRefusal } from '../definitions/older-groups.ts';
import { wrongArity } from '../errors.ts';
import { addOrTrim } from '../feed/stream-effects.ts';
import { withoutIdleLimit } from '../load/source-command.ts';
import { oweForm } from '../lookup.ts';
import {
  expireReceipts,
  type Idempotence,
  idempotenceAt,
  idempotenceWords,
  messageOfFields,
  readIdempotence,
  remember,
  TOO_MANY_PRODUCERS,
} from './idempotence.ts';
import { readId, readTimeId } from './ids.ts';
import { findStream, noteGroupChange, timeOf } from './lookup.ts';
import { trimStream } from './references.ts';
import { idReply } from './replies.ts';
import { TrimOptions } from './trim-options.ts';

/** `auto`: the time of the log entry; `time`: a given time; both with the next sequence number. */
type NewId =
  | { readonly kind: 'auto' }
  | { readonly kind: 'time'; readonly ms: Uint64 }
  | { readonly kind: 'exact'; readonly id: StreamId };

type Origin = Omit<Receipt, 'id'>;

interface AddRequest {
  readonly key: string;
  readonly mayCreate: boolean;
  readonly id: NewId;
  readonly fields: StreamFields;
  readonly trim: StreamTrim | undefined;
  readonly references: References;
  /** Undefined: it is not idempotent. */
  readonly origin: Origin | undefined;
}

const ZERO_ID: ErrorReply = new ErrorReply('ERR The ID specified in XADD must be greater than 0-0');
const SMALL_ID: ErrorReply = new ErrorReply(
  'ERR The ID specified in XADD is equal or smaller than the target stream top item',
);
const NO_ID_LEFT: ErrorReply = new ErrorReply(
  'ERR The stream has exhausted the last possible ID, unable to add more items',
);
const TOO_LARGE: ErrorReply = new ErrorReply('ERR Elements are too large to be stored');
const IDEMPOTENT_TWICE: ErrorReply = new ErrorReply(
  'ERR syntax error, IDMP/IDMPAUTO specified multiple times',
);
const IDEMPOTENT_WITH_ID: ErrorReply = new ErrorReply(
  'ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs',
);

/** Maximum bytes of all names and values of an entry. */
const MAX_ENTRY_BYTES: number = 2 ** 30;

const AUTO: NewId = { kind: 'auto' };

/** The options of an XADD, up to its id. */
interface Head {
  readonly options: TrimOptions;
  mayCreate: boolean;
  idempotence: Idempotence | undefined;
  id: NewId | undefined;
  /** Where the fields begin. */
  end: number;
}

function readHead(args: Args, knowsIdempotence: boolean): Head | ErrorReply {
  const options = new TrimOptions();
  const head: Head = { options, mayCreate: true, idempotence: undefined, id: undefined, end: 2 };
  while (head.end < args.count && head.id === undefined) {
    const at = head.end++;
    if (args.is(at, '*')) {
      head.id = AUTO;
      break;
    }
    const end = options.read(args, at);
    if (isError(end)) return end;
    if (end > at) {
      head.end = end;
    } else if (args.is(at, 'NOMKSTREAM')) {
      head.mayCreate = false;
    } else if (knowsIdempotence && idempotenceWords(args, at) > 0) {
      const given = head.idempotence === undefined ? readIdempotence(args, at) : IDEMPOTENT_TWICE;
      if (isError(given)) return given;
      head.idempotence = given;
      head.end = at + idempotenceWords(args, at);
    } else {
      const given = readNewId(args, at);
      if (isError(given)) return given;
      if (head.idempotence !== undefined) return IDEMPOTENT_WITH_ID;
      head.id = given;
    }
  }
  return head;
}

function parseAdd(args: Args): AddRequest | ErrorReply {
  const head = readHead(args, true);
  if (isError(head)) return head;
  const { options, mayCreate, idempotence, id, end } = head;
  const trim = options.result(undefined);
  if (isError(trim)) return trim;
  const words = args.count - end;
  if (id === undefined || words < 2 || words % 2 === 1) return wrongArity('xadd');
  if (id.kind === 'exact' && isZeroId(id.id)) return ZERO_ID;
  const fields = readFields(args, end);
  if (isError(fields)) return fields;
  const origin = idempotence && originOf(idempotence, args, end);
  const { references } = options;
  return { key: args.string(1), mayCreate, id, fields, trim, references, origin };
}

function originOf({ producer, message }: Idempotence, args: Args, fieldsAt: number): Origin {
  return { producer, message: message ?? messageOfFields(args, fieldsAt) };
}

/** Below level 5, IDMP and IDMPAUTO are taken for a malformed id. */
export function rejectsIdempotence(args: Args): ErrorReply | null {
  const head = idempotenceAt(args) === -1 ? null : readHead(args, false);
  return isError(head) ? head : null;
}

/** Unlike a client, a source names the id that it has given to an idempotent message. */
function parseAddOfSource(args: Args): AddRequest | ErrorReply {
  const at = idempotenceAt(args);
  const idempotence = readIdempotence(args, at);
  if (isError(idempotence)) return idempotence;
  const plain = Args.of(args.strings().toSpliced(at, idempotenceWords(args, at)));
  const request = parseAdd(withoutIdleLimit('xadd', plain));
  if (isError(request)) return request;
  return { ...request, origin: originOf(idempotence, args, args.count - 2 * request.fields.count) };
}

function readNewId(args: Args, i: number): NewId | ErrorReply {
  const ms = readTimeId(args, i);
  if (ms !== undefined) return { kind: 'time', ms };
  const id = readId(args, i);
  return isError(id) ? id : { kind: 'exact', id };
}

function readFields(args: Args, first: number): StreamFields | ErrorReply {
  let bytes = 0;
  let capacity = 0;
  for (let i = first; i < args.count; i++) {
    bytes += args.size(i);
    capacity += sizeOfText(args.size(i));
  }
  if (bytes > MAX_ENTRY_BYTES) return TOO_LARGE;
  const fields = new StreamFields((args.count - first) / 2, capacity);
  for (let i = first; i < args.count; i++) {
    fields.addBytes(args.buffer, args.start(i), args.end(i));
  }
  return fields;
}

function runAdd(context: RunContext, request: AddRequest): Reply {
  const { db, keyspace } = context;
  const { key, trim, references, origin } = request;
  const refusal = origin === undefined ? null : olderGroupsRefusal(keyspace, 'XADD IDMP');
  if (refusal !== null) return refusal;
  const found = findStream(db, key);
  if (isError(found)) return found;
  if (found === undefined && !request.mayCreate) return null;
  const stream = found ?? new Stream();
  const time = scopeOf(keyspace)?.repeatedTime(timeOf(context)) ?? timeOf(context);
  if (origin !== undefined && request.id.kind === 'auto') {
    const known = stream.producers?.find(origin.producer, origin.message, time);
    if (known !== undefined) return countDuplicate(context, key, stream, idReply(known.id));
    if (stream.producers?.hasRoomFor(origin.producer) === false) return TOO_MANY_PRODUCERS;
  }
  if (compareIds(stream.lastId, MAX_ID) === 0) return NO_ID_LEFT;
  const id = idFor(stream, request.id, time);
  if (id === undefined || compareIds(id, stream.lastId) <= 0) return SMALL_ID;
  stream.append(id, request.fields, keyspace.streamLimits);
  // A balsa that is followed tells what has expired. Redis does not, but its ids show its time.
  if (!keyspace.isFollowing) expireReceipts(context, stream, time);
  else if (origin !== undefined) expireReceipts(context, stream, Number(id.ms));
  if (origin !== undefined) remember(context, stream, { ...origin, id });
  const trimmed = trim === undefined ? 0 : trimStream(context, stream, { trim, references });
  if (found === undefined) oweForm(context.budget, undefined, stream);
  if (found === undefined) db.set(key, stream);
  else db.touch(key);
  db.tell(key, 'xadd');
  if (trimmed > 0) db.tell(key, 'xtrim');
  return idReply(id);
}

function countDuplicate(context: RunContext, key: string, stream: Stream, reply: Reply): Reply {
  stream.producers?.countDuplicate();
  noteGroupChange(context, key);
  return reply;
}

/** A source passes on a duplicate with `*`. It stays one, even if its receipt has expired here. */
function runAddOfSource(context: RunContext, request: AddRequest): Reply {
  if (request.id.kind !== 'auto') return runAdd(context, request);
  const stream = findStream(context.db, request.key) ?? null;
  if (stream === null || isError(stream)) return stream;
  return countDuplicate(context, request.key, stream, null);
}

/** The id for a new entry, not yet checked to be great enough; undefined if there is none. */
function idFor(stream: Stream, wanted: NewId, time: number): StreamId | undefined {
  switch (wanted.kind) {
    case 'auto':
      return stream.nextId(time);
    case 'exact':
      return wanted.id;
    default: {
      const { ms } = wanted;
      if (ms !== stream.lastId.ms) return { ms, seq: 0 };
      const next = idAfter(stream.lastId);
      return next?.ms === ms ? next : undefined;
    }
  }
}

export const xadd: DataCommand = dataCommand<AddRequest>({
  name: 'xadd',
  kind: 'write',
  arity: -5,
  flags: ['write', 'denyoom', 'fast'],
  keys: [
    {
      first: 1,
      last: 1,
      step: 1,
      access: 'RW',
      effects: ['update'],
      notes: 'It counts as an update because it can trim as well.',
    },
  ],
  group: 'stream',
  since: '5.0.0',
  summary:
    'Adds an entry to the end of a stream, creating it if needed. With IDMP or IDMPAUTO, a repeated message is not added again.',
  complexity: 'O(1) for the entry, O(N) for N entries trimmed',
  syntax:
    'key [NOMKSTREAM] [KEEPREF | DELREF | ACKED] [IDMPAUTO producer-id | IDMP producer-id idempotent-id] ' +
    '[<MAXLEN | MINID> [= | ~] threshold [LIMIT count]] <* | id> field value [field value ...]',
  tips: ['nondeterministic_output'],
  event: null,
  effect: addOrTrim,
  parse: parseAdd,
  run: runAdd,
});

export function isIdempotentAdd(args: Args): boolean {
  return args.is(0, 'XADD') && idempotenceAt(args) !== -1;
}

/** XADD with IDMP or IDMPAUTO, as Redis writes it to replicas and append-only files. */
export const idempotentAddOfSource: DataCommand = dataCommand<AddRequest>({
  ...xadd,
  level: FIFTH_LEVEL,
  effect: addOrTrim,
  parse: parseAddOfSource,
  run: runAddOfSource,
});
