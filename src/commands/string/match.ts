import { xxh3 } from '../../base/xxh3.ts';
import type { Budget } from '../../budget/budget.ts';
import { RawString } from '../../keyspace/string/raw-string.ts';
import { lengthOf, type StringValue, textOf } from '../../keyspace/string/value.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { readValue } from '../args.ts';
import { SYNTAX_ERROR } from '../errors.ts';

/** A condition on the string at a key: what it, or its digest, is compared with. */
export interface Match {
  readonly wanted: { readonly value: StringValue } | { readonly digest: string };
  /** Whether both must be equal, or must differ. A missing key differs from everything. */
  readonly isEqual: boolean;
}

const DIGEST = /^[0-9a-f]{16}$/i;
const INVALID_DIGEST: ErrorReply = new ErrorReply(
  'ERR The digest must be exactly 16 hexadecimal characters',
);

/** The option at `i` and its value, one of IFEQ, IFNE, IFDEQ and IFDNE; undefined: it is another. */
export function readMatch(args: Args, i: number): Match | ErrorReply | undefined {
  const ofValue = args.is(i, 'IFEQ') || args.is(i, 'IFNE');
  if (!ofValue && !args.is(i, 'IFDEQ') && !args.is(i, 'IFDNE')) return undefined;
  if (i + 1 >= args.count) return SYNTAX_ERROR;
  const isEqual = args.is(i, 'IFEQ') || args.is(i, 'IFDEQ');
  if (ofValue) return { wanted: { value: readValue(args, i + 1) }, isEqual };
  const digest = args.size(i + 1) === 16 ? args.string(i + 1) : '';
  return DIGEST.test(digest)
    ? { wanted: { digest: digest.toLowerCase() }, isEqual }
    : INVALID_DIGEST;
}

/** Whether the condition holds for the string at a key; undefined: there is none. */
export function isMatch(match: Match, found: StringValue | undefined, budget: Budget): boolean {
  const { wanted, isEqual } = match;
  if (found === undefined) return !isEqual;
  const same =
    'digest' in wanted
      ? digestOf(found, budget) === wanted.digest
      : isSame(found, wanted.value, budget);
  return same === isEqual;
}

/** The XXH3 hash of a string, as DIGEST shows it. */
export function digestOf(value: StringValue, budget: Budget): string {
  budget.text(lengthOf(value));
  return xxh3(bytesOf(value)).toString(16).padStart(16, '0');
}

function isSame(a: StringValue, b: StringValue, budget: Budget): boolean {
  const length = lengthOf(a);
  if (length !== lengthOf(b)) return false;
  budget.text(length);
  if (!(a instanceof RawString || b instanceof RawString)) return textOf(a) === textOf(b);
  return Buffer.compare(bytesOf(a), bytesOf(b)) === 0;
}

function bytesOf(value: StringValue): Buffer {
  return value instanceof RawString ? value.view() : Buffer.from(textOf(value), 'latin1');
}
