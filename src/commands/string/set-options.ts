import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError } from '../../resp/reply.ts';
import { readTtl, type Ttl, type TtlForm, ttlForm } from '../args.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { type Match, readMatch } from './match.ts';

/** The options of SET and of the commands that share them. */
export interface SetOptions {
  readonly condition: 'always' | 'if-absent' | 'if-present' | Match;
  /** Whether the reply is the previous value (`GET`). */
  readonly getsOld: boolean;
  readonly ttl: Ttl | 'none' | 'keep';
}

const NONE: SetOptions = { condition: 'always', getsOld: false, ttl: 'none' };

/** Reads the options of the command `name` from argument `from` to the end, in any order. */
export function readSetOptions(args: Args, from: number, name: string): SetOptions | ErrorReply {
  if (from >= args.count) return NONE;
  let condition: SetOptions['condition'] = 'always';
  let getsOld = false;
  let keep = false;
  let form: TtlForm | undefined;
  let ttlAt = 0;
  for (let i = from; i < args.count; i++) {
    if (args.is(i, 'NX') && (condition === 'always' || condition === 'if-absent')) {
      condition = 'if-absent';
    } else if (args.is(i, 'XX') && (condition === 'always' || condition === 'if-present')) {
      condition = 'if-present';
    } else if (args.is(i, 'GET')) {
      getsOld = true;
    } else if (args.is(i, 'KEEPTTL') && form === undefined) {
      keep = true;
    } else {
      // The same unit may be repeated, and the last one counts; different units exclude each other.
      const found = ttlForm(args, i);
      if (found !== undefined) {
        const isSecond = keep || (form !== undefined && form !== found);
        if (isSecond || i + 1 >= args.count) return SYNTAX_ERROR;
        form = found;
        ttlAt = ++i;
        continue;
      }
      if (condition !== 'always') return SYNTAX_ERROR;
      const match: Match | ErrorReply = readMatch(args, i) ?? SYNTAX_ERROR;
      if (isError(match)) return match;
      condition = match;
      i++;
    }
  }
  const ttl = form === undefined ? (keep ? 'keep' : 'none') : readTtl(args, ttlAt, form, name);
  return isError(ttl) ? ttl : { condition, getsOld, ttl };
}
