import { Args } from '../../resp/args.ts';
import { type ErrorReply, isError } from '../../resp/reply.ts';
import { FILTER_FULL } from '../bloom/common.ts';

// Commands as Redis and Valkey write them to an append-only file or send them to a replica.

const ABSOLUTE: ReadonlySet<string> = new Set(['expireat', 'pexpireat', 'hexpireat', 'hpexpireat']);
/** Where the options of these commands may begin. */
const OPTIONS_FROM: ReadonlyMap<string, number> = new Map([
  ['set', 3],
  ['getex', 2],
  ['msetex', 4],
  ['hsetex', 2],
  ['hgetex', 2],
]);

/**
 * Whether the command gives deadlines as points in time. Such a one must run as if none had passed:
 * a later command may have renewed the key before its deadline.
 */
export function namesDeadline(name: string, args: Args): boolean {
  if (ABSOLUTE.has(name)) return true;
  if (name === 'restore' || name === 'restore-asking') {
    return args.string(2) === '0' || hasWord(args, 4, 'ABSTTL');
  }
  const from = OPTIONS_FROM.get(name);
  return from !== undefined && (hasWord(args, from, 'PXAT') || hasWord(args, from, 'EXAT'));
}

function hasWord(args: Args, from: number, word: string): boolean {
  for (let i = from; i < args.count; i++) if (args.is(i, word)) return true;
  return false;
}

/** A source turns an approximate trim into an exact one, but keeps the LIMIT that only `~` may have. */
export function withoutIdleLimit(name: string, args: Args): Args {
  if (name !== 'xadd' && name !== 'xtrim') return args;
  // Only single words, such as NOMKSTREAM, precede the trim.
  for (let i = 2; i + 4 < args.count && i < 5; i++) {
    const isTrim = args.is(i, 'MAXLEN') || args.is(i, 'MINID');
    if (!isTrim || !args.is(i + 1, '=') || !args.is(i + 3, 'LIMIT')) continue;
    return Args.of(args.strings().toSpliced(i + 3, 2));
  }
  return args;
}

/** Whether it has not done here what it did there. A source also passes on BF.ADD to a full filter. */
export function hasFailed(reply: unknown): reply is ErrorReply {
  return isError(reply) && reply !== FILTER_FULL;
}

/**
 * The time of delivery that an XCLAIM names, or 0. The command would cut it down to a clock that is
 * behind.
 */
export function deliveryTime(name: string, args: Args): number {
  if (name !== 'xclaim') return 0;
  for (let i = 6; i + 1 < args.count; i++)
    if (args.is(i, 'TIME')) return Number(args.string(i + 1)) || 0;
  return 0;
}
