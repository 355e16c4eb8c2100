import type { StringValue } from '../../keyspace/string/value.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { deadlineOf, readNumber, readValue } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { results } from '../feed/key-effects.ts';
import { readSetOptions, type SetOptions } from './set-options.ts';

interface MsetexRequest {
  readonly pairs: readonly (readonly [key: string, value: StringValue])[];
  readonly condition: 'always' | 'if-absent' | 'if-present';
  readonly ttl: SetOptions['ttl'];
}

const NAME = 'msetex';
const INVALID_COUNT: ErrorReply = new ErrorReply('ERR invalid numkeys value');
const PAIRS_MISSING: ErrorReply = new ErrorReply('ERR wrong number of key-value pairs');

/** `MSETEX numkeys key value [key value ...]`, and the options of SET that suit many keys. */
function parseMsetex(args: Args): MsetexRequest | ErrorReply {
  const count = readNumber(args, 1);
  if (isError(count) || count < 1) return INVALID_COUNT;
  const end = 2 + 2 * count;
  if (end > args.count) return PAIRS_MISSING;
  const options = readSetOptions(args, end, NAME);
  if (isError(options)) return options;
  const { condition, getsOld, ttl } = options;
  if (getsOld || typeof condition === 'object') return SYNTAX_ERROR;
  const pairs: [string, StringValue][] = [];
  for (let i = 2; i < end; i += 2) pairs.push([args.string(i), readValue(args, i + 1)]);
  return { pairs, condition, ttl };
}

/** All or none. */
function runMsetex(context: RunContext, request: MsetexRequest): Reply {
  const { db } = context;
  const { pairs, condition, ttl } = request;
  const deadline = typeof ttl === 'object' ? deadlineOf(ttl, context, NAME) : undefined;
  if (isError(deadline)) return deadline;
  if (condition !== 'always') {
    const wanted = condition === 'if-present';
    if (pairs.some(([key]) => (db.lookupWrite(key) !== undefined) !== wanted)) return 0;
  }
  for (const [key, value] of pairs) {
    if (ttl === 'keep') db.tellOverwrite(key, value);
    if (ttl === 'keep') db.update(key, value);
    else db.set(key, value);
    if (deadline !== undefined) db.expireAt(key, deadline, 0);
    db.tell(key, 'set');
  }
  return 1;
}

export const msetex: DataCommand = dataCommand<MsetexRequest>({
  name: NAME,
  kind: 'write',
  arity: -4,
  flags: ['write', 'denyoom', 'movablekeys'],
  keys: [{ countAt: 1, first: 2, step: 2, access: 'OW', effects: ['update'] }],
  group: 'string',
  since: '8.4.0',
  summary: 'Sets several keys atomically, with an optional condition and TTL.',
  complexity: 'O(N) for N keys',
  syntax:
    'numkeys key value [key value ...] [NX | XX] [EX seconds | PX milliseconds | ' +
    'EXAT unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL]',
  tips: ['request_policy:multi_shard', 'response_policy:all_succeeded'],
  event: null,
  effect: results,
  parse: parseMsetex,
  run: runMsetex,
});
