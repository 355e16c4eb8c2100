import { Stream } from '../../keyspace/stream/stream.ts';
import { lengthOf } from '../../keyspace/string/value.ts';
import { isString } from '../../keyspace/value.ts';
import { isError } from '../../resp/reply.ts';
import { SYNTAX_ERROR, WRONG_TYPE } from '../errors.ts';
import { IMPORT_KEYS, rejectsImport, rejectsNewerImport } from '../external/entries.ts';
import type { FieldsRequest } from '../hash/fields.ts';
import { parseFieldsLast } from '../hash/hsetex.ts';
import { rejectsModuleValue, rejectsNewerPayload } from '../keys/dump.ts';
import { rejectsIdempotence } from '../stream/xadd.ts';
import type { DeleteRequest } from '../stream/xdelex.ts';
import { NOT_A_STRING, rejectsDigest } from '../string/delex.ts';
import type { RangeRequest } from '../string/get.ts';
import { rejectsFunctionRestore, rejectsNewerFunctions, rejectsRestore } from './data-restore.ts';
import type { Override, Overrides } from './override.ts';

/** Hides the type of the request, as `dataCommand` does. */
function typed<Request>(override: Override<Request>): Override {
  return override as Override;
}

const RESTORE: Override = {
  rejects: rejectsRestore,
  rejectsAtLevel2: rejectsModuleValue,
  rejectsBeforeLevel5: rejectsNewerPayload,
};

/** An end before the start of the string selects nothing. */
const GETRANGE: Override = typed<RangeRequest>({
  run(context, request, current) {
    const value = context.db.peek(request.key);
    const isEmpty = value !== undefined && isString(value) && lengthOf(value) + request.end < 0;
    return current.run(context, isEmpty ? { ...request, start: 1, end: 0 } : request);
  },
});

/** Options must come before the fields. */
const FIELDS_LAST: Override = typed<FieldsRequest<unknown>>({
  run: (context, { key, asked, orderError }, current) =>
    current.run(context, { key, asked: orderError ?? asked }),
});

/** An entry that is not in the stream is reported as missing, whatever the groups hold. */
const XDELEX: Override = typed<DeleteRequest>({
  run(context, request, current) {
    const stream = context.db.peek(request.key);
    const existed = request.ids.map(
      (id) => stream instanceof Stream && stream.entries.find(id) !== undefined,
    );
    const reply = current.run(context, request);
    return Array.isArray(reply) ? reply.map((outcome, i) => (existed[i] ? outcome : -1)) : reply;
  },
});

const DELEX: Override = {
  rejectsBeforeLevel5: rejectsDigest,
  run(context, request, current) {
    const reply = current.run(context, request);
    return reply === NOT_A_STRING ? WRONG_TYPE : reply;
  },
};

const HSETEX: Override = {
  rejects(args) {
    const request = parseFieldsLast(args);
    return isError(request) ? request : null;
  },
};

/** Commands on keys and values that differ at level 1. */
export const DATA_OVERRIDES: Overrides = {
  bitcount: { rejects: (args) => (args.count === 3 ? SYNTAX_ERROR : null) },
  delex: DELEX,
  getrange: GETRANGE,
  substr: GETRANGE,
  hexpire: FIELDS_LAST,
  hexpireat: FIELDS_LAST,
  hpexpire: FIELDS_LAST,
  hpexpireat: FIELDS_LAST,
  hgetex: FIELDS_LAST,
  hsetex: HSETEX,
  xadd: { rejectsBeforeLevel5: rejectsIdempotence },
  xdelex: XDELEX,
  xackdel: XDELEX,
  [IMPORT_KEYS]: { rejectsAtLevel2: rejectsImport, rejectsBeforeLevel5: rejectsNewerImport },
  restore: RESTORE,
  'restore-asking': RESTORE,
  'function|restore': {
    rejects: rejectsFunctionRestore,
    rejectsBeforeLevel5: rejectsNewerFunctions,
  },
};
