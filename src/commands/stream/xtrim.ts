import type { StreamTrim } from '../../keyspace/stream/entries.ts';
import type { References } from '../../keyspace/stream/references.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { addOrTrim } from '../feed/stream-effects.ts';
import { findStream, noteRemoval } from './lookup.ts';
import { trimStream } from './references.ts';
import { TrimOptions } from './trim-options.ts';

interface TrimRequest {
  readonly key: string;
  readonly trim: StreamTrim;
  readonly references: References;
}

const NO_BOUND: ErrorReply = new ErrorReply(
  'ERR syntax error, XTRIM must be called with either MAXLEN or MINID',
);

function parseTrim(args: Args): TrimRequest | ErrorReply {
  const options = new TrimOptions();
  for (let i = 2; i < args.count; ) {
    const end = options.read(args, i);
    if (isError(end)) return end;
    if (end === i) return SYNTAX_ERROR;
    i = end;
  }
  const trim = options.result(NO_BOUND);
  const { references } = options;
  return isError(trim) ? trim : { key: args.string(1), trim, references };
}

function runTrim(context: RunContext, request: TrimRequest): Reply {
  const stream = findStream(context.db, request.key);
  if (stream === undefined) return 0;
  if (isError(stream)) return stream;
  const removed = trimStream(context, stream, request);
  if (removed > 0) noteRemoval(context, request.key, removed);
  return removed;
}

export const xtrim: DataCommand = dataCommand<TrimRequest>({
  name: 'xtrim',
  kind: 'write',
  arity: -4,
  flags: ['write'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['delete'] }],
  group: 'stream',
  since: '5.0.0',
  summary: 'Removes the first entries of a stream, down to a length or up to an id.',
  complexity: 'O(N) for N entries removed, and little for each',
  syntax: 'key <MAXLEN | MINID> [= | ~] threshold [LIMIT count] [KEEPREF | DELREF | ACKED]',
  tips: ['nondeterministic_output'],
  effect: addOrTrim,
  parse: parseTrim,
  run: runTrim,
});
