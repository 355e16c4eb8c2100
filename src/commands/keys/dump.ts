import { FIFTH_LEVEL, FOURTH_LEVEL, SECOND_LEVEL } from '../../base/feature-level.ts';
import { asUnixMs } from '../../base/ids.ts';
import { MAX_IDLE_SECONDS } from '../../keyspace/accesses.ts';
import { buildValue, typeOfDecoded } from '../../keyspace/rdb/build.ts';
import {
  dumpValue,
  hasGoodFooter,
  holdsModuleValue,
  isIntact,
  versionOf,
} from '../../keyspace/rdb/dump.ts';
import type { RdbValue } from '../../keyspace/rdb/rdb-value.ts';
import { decodedVersion, MISSING_VALUES, missingRdbType } from '../../keyspace/rdb/versions.ts';
import { RECEIPT_STEPS } from '../../keyspace/stream/producers-rdb.ts';
import { Stream } from '../../keyspace/stream/stream.ts';
import { isString, sizeOf } from '../../keyspace/value.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { deadlineOf, readNumber, type Ttl } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { sharedLevel } from '../definitions/older-groups.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { results } from '../feed/key-effects.ts';
import { limitsOf } from '../limits/stored.ts';
import { oweForm } from '../lookup.ts';
import { type Restored, readRestored, unpackRestored } from './restored.ts';

const TOO_LARGE: ErrorReply = new ErrorReply(
  'ERR the value is too large for DUMP: its payload would not fit in a command (512 MB)',
);
const BUSY_KEY: ErrorReply = new ErrorReply('BUSYKEY Target key name already exists.');
const BAD_TTL: ErrorReply = new ErrorReply('ERR Invalid TTL value, must be >= 0');
const BAD_IDLE_TIME: ErrorReply = new ErrorReply('ERR Invalid IDLETIME value, must be >= 0');
const BAD_FREQUENCY: ErrorReply = new ErrorReply('ERR Invalid FREQ value, must be >= 0 and <= 255');
export const BAD_FOOTER: ErrorReply = new ErrorReply(
  'ERR DUMP payload version or checksum are wrong',
);
export const BAD_DATA: ErrorReply = new ErrorReply('ERR Bad data format');
/** The reply of feature level 2. */
const NO_MODULES: ErrorReply = unsupported(
  'a module value (such as JSON, a Bloom filter or a vector set)',
);

const STEPS_OF_A_BYTE = 4;
/** Bytes per element while its value is written. */
const ELEMENT_BYTES = 16;
/** Access times have 32 bits, so longer idle times are cut to this. */
const MAX_FREQUENCY = 255;

function runDump(context: RunContext, key: string): Reply {
  const value = context.db.lookupRead(key, context.now);
  if (value === undefined) return null;
  const { budget } = context;
  budget.put(sizeOf(value), ELEMENT_BYTES);
  if (value instanceof Stream) budget.spendSteps((value.producers?.size ?? 0) * RECEIPT_STEPS);
  const payload = dumpValue(value, 'oldest', (length) => {
    budget.spendSteps(length * STEPS_OF_A_BYTE);
    // Unlike a large string in a reply, the payload is a copy, and counts in full.
    if (context.keyspace.level > SECOND_LEVEL) budget.spendBytes(length);
    else budget.raw(2 * length);
    return true;
  });
  return payload ?? TOO_LARGE;
}

interface RestoreOptions {
  replace: boolean;
  /** The time to live is a time since the epoch. */
  absolute: boolean;
  idleSeconds: number | undefined;
  frequency: number | undefined;
}

interface RestoreContent {
  readonly restored: Restored;
  /** Milliseconds; 0: no deadline. */
  readonly ttl: number;
}

interface RestoreRequest {
  readonly key: string;
  /** An error is reported only if the key is free. */
  readonly content: RestoreContent | ErrorReply;
  readonly options: RestoreOptions;
  /** The payload is of a later version than 0.4 read, or has no checksum. */
  readonly needsLevel5: boolean;
}

/** `RESTORE key ttl payload [REPLACE] [ABSTTL] [IDLETIME s] [FREQ n]`. */
function parseRestore(args: Args): RestoreRequest | ErrorReply {
  const options = parseOptions(args);
  if (isError(options)) return options;
  const ttl = parseTtl(args);
  const payload = args.buffer.subarray(args.start(3), args.end(3));
  const isGood = !isError(ttl) && hasGoodFooter(payload);
  const needsLevel5 = !isError(ttl) && !isGood && isIntact(payload);
  let content: RestoreRequest['content'] = isError(ttl) ? ttl : BAD_FOOTER;
  if (!isError(ttl) && (isGood || needsLevel5)) content = readContent(payload, ttl);
  // With REPLACE the key does not matter, so a bad payload need not be logged.
  if (isError(content) && options.replace) return content;
  return { key: args.string(1), content, options, needsLevel5 };
}

function readContent(payload: Buffer, ttl: number): RestoreContent | ErrorReply {
  const restored = readRestored(payload);
  if (restored !== undefined) return { restored, ttl };
  const [type = 0, version = 0] = [payload[0], versionOf(payload)];
  const missing = missingRdbType(type, version);
  if (missing !== undefined) return unsupported(MISSING_VALUES[missing]);
  if (version === decodedVersion(version)) return BAD_DATA;
  return new ErrorReply(
    `${BAD_DATA.text}: the payload is damaged, or balsa does not know its type ${type} of RDB version ${version}`,
  );
}

/** With REPLACE, levels up to 4 keep a payload that they cannot read out of the log. */
export function rejectsNewerPayload(args: Args): ErrorReply | null {
  const options = parseOptions(args);
  if (isError(options) || !options.replace || isError(parseTtl(args))) return null;
  return hasGoodFooter(args.buffer.subarray(args.start(3), args.end(3))) ? null : BAD_FOOTER;
}

function unsupported(what: string): ErrorReply {
  return new ErrorReply(
    `${BAD_DATA.text}: the payload holds ${what}, which balsa does not support`,
  );
}

/** With REPLACE, level 2 keeps a module's value out of the log. */
export function rejectsModuleValue(args: Args): ErrorReply | null {
  if (!holdsModuleValue(args.buffer.subarray(args.start(3), args.end(3)))) return null;
  const request = parseRestore(args);
  return !isError(request) && request.options.replace ? NO_MODULES : null;
}

/** The decoded value, if its type exists at the feature level. */
function unpack(
  { keyspace: { level }, budget }: RunContext,
  restored: Restored,
): RdbValue | ErrorReply {
  if (restored.kind === 'module' && level <= SECOND_LEVEL) return NO_MODULES;
  const value = unpackRestored(restored, budget);
  if (value === undefined) return BAD_DATA;
  const type = typeOfDecoded(value);
  if (type !== undefined && type.level <= level) return value;
  return value.type === 'module'
    ? unsupported(`a module value of the type ${value.name}`)
    : BAD_DATA;
}

/** A module has encodings and limits of its own, so the reply says what is wrong with its value. */
function badValue({ keyspace }: RunContext, value: RdbValue, problem: string): ErrorReply {
  if (value.type !== 'module' || keyspace.level < FOURTH_LEVEL) return BAD_DATA;
  return new ErrorReply(`${BAD_DATA.text}: the payload holds ${problem}`);
}

export function parseTtl(args: Args): number | ErrorReply {
  const ttl = readNumber(args, 2);
  return isError(ttl) || ttl >= 0 ? ttl : BAD_TTL;
}

export function parseOptions(args: Args): RestoreOptions | ErrorReply {
  const options: RestoreOptions = {
    replace: false,
    absolute: false,
    idleSeconds: undefined,
    frequency: undefined,
  };
  for (let i = 4; i < args.count; i++) {
    const more = i + 1 < args.count;
    if (args.is(i, 'REPLACE')) {
      options.replace = true;
    } else if (args.is(i, 'ABSTTL')) {
      options.absolute = true;
    } else if (args.is(i, 'IDLETIME') && more && options.frequency === undefined) {
      const seconds = readNumber(args, ++i);
      if (isError(seconds)) return seconds;
      if (seconds < 0) return BAD_IDLE_TIME;
      options.idleSeconds = seconds;
    } else if (args.is(i, 'FREQ') && more && options.idleSeconds === undefined) {
      const frequency = readNumber(args, ++i);
      if (isError(frequency)) return frequency;
      if (frequency < 0 || frequency > MAX_FREQUENCY) return BAD_FREQUENCY;
      options.frequency = frequency;
    } else {
      return SYNTAX_ERROR;
    }
  }
  return options;
}

function runRestore(context: RunContext, request: RestoreRequest): Reply {
  const { db, now } = context;
  const { key, content, options } = request;
  if (!options.replace && db.lookupWrite(key) !== undefined) return BUSY_KEY;
  if (request.needsLevel5 && context.keyspace.level < FIFTH_LEVEL) return BAD_FOOTER;
  if (isError(content)) return content;
  const value = unpack(context, content.restored);
  if (isError(value)) return value;
  const built = buildValue(value, {
    hash: db.hash,
    now,
    limits: limitsOf(context.keyspace),
    level: sharedLevel(context.keyspace),
    costs: context.budget,
  });
  if (built.kind === 'malformed') return badValue(context, value, built.problem);
  const ttl: Ttl = { kind: options.absolute ? 'at' : 'in', milliseconds: content.ttl };
  const deadline =
    content.ttl === 0 ? Number.POSITIVE_INFINITY : deadlineOf(ttl, context, 'restore');
  if (isError(deadline)) return deadline;
  if (built.kind === 'gone' || deadline <= now) {
    if (db.delete(key)) db.tell(key, 'del');
    return OK;
  }
  if (!isString(built.value)) oweForm(context.budget, undefined, built.value);
  db.set(key, built.value);
  if (deadline !== Number.POSITIVE_INFINITY) db.expireAt(key, deadline, 0);
  db.tell(key, 'restore');
  const { idleSeconds, frequency } = options;
  if (idleSeconds !== undefined || frequency !== undefined) {
    const idle = Math.min(idleSeconds ?? 0, MAX_IDLE_SECONDS);
    db.setUse(key, asUnixMs(now - idle * 1000), frequency);
  }
  return OK;
}

export const dump: DataCommand = dataCommand<string>({
  name: 'dump',
  kind: 'read',
  arity: 2,
  flags: ['readonly'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RO', effects: ['access'] }],
  group: 'generic',
  since: '2.6.0',
  summary: 'Serializes a value for RESTORE, in the format of Redis.',
  complexity: 'O(N) with N bytes of the value',
  syntax: 'key',
  tips: ['nondeterministic_output'],
  parse: (args) => args.string(1),
  run: runDump,
});

function restoreCommand(
  facts: Pick<DataCommand, 'name' | 'flags' | 'group' | 'since' | 'summary'>,
): DataCommand {
  return dataCommand<RestoreRequest>({
    ...facts,
    kind: 'write',
    arity: -4,
    keys: [{ first: 1, last: 1, step: 1, access: 'OW', effects: ['update'] }],
    complexity: 'O(N) with N bytes of the value; O(N*log(N)) for sorted sets',
    syntax: 'key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]',
    categories: ['keyspace', 'dangerous'],
    event: null,
    effect: results,
    parse: parseRestore,
    run: runRestore,
  });
}

export const restore: DataCommand = restoreCommand({
  name: 'restore',
  flags: ['write', 'denyoom'],
  group: 'generic',
  since: '2.6.0',
  summary: 'Creates a key from a DUMP payload of balsa or Redis.',
});

export const restoreAsking: DataCommand = restoreCommand({
  name: 'restore-asking',
  flags: ['write', 'denyoom', 'asking'],
  group: 'server',
  since: '3.0.0',
  summary: 'The form of RESTORE that Redis Cluster uses to migrate keys.',
});
