import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, PONG, type Reply } from '../../resp/reply.ts';
import { readInt32, readNumber, readStrings, readTimeout } from '../args.ts';
import type { Command, RunContext } from '../command.ts';
import { DATABASE_OUT_OF_RANGE, wrongArity } from '../errors.ts';
import { tooManyArguments } from '../help.ts';
import type { SubscriptionKind } from '../pubsub/kinds.ts';
import { nextScriptTime } from './script-time.ts';
import { loggedCounts, subscribedNames, subscribersOf } from './subscribers.ts';

export const NOT_ALLOWED: ErrorReply = new ErrorReply(
  'ERR This Redis command is not allowed from script',
);

/** What a script has in place of a connection. */
export interface ScriptSession {
  readonly context: RunContext;
  db: number;
  /** As in Redis, time stands still while a script runs. Null until it asks. */
  time: Reply;
}

type Handler = (session: ScriptSession, args: Args) => Reply;

function select(session: ScriptSession, args: Args): Reply {
  const index = readInt32(args, 1);
  if (isError(index)) return index;
  if (index < 0 || index >= session.context.keyspace.count) return DATABASE_OUT_OF_RANGE;
  session.db = index;
  return OK;
}

function time(session: ScriptSession): Reply {
  session.time ??= nextScriptTime(session.context);
  return session.time;
}

/** A script cannot wait, so WAIT and WAITAOF check their arguments and confirm no copies. */
function withoutWaiting(reply: Reply): Handler {
  return (_session, args) => {
    const last = args.count - 1;
    const values = [readNumber(args, 1), readNumber(args, last - 1), readTimeout(args, last)];
    return values.find(isError) ?? reply;
  };
}

function names(kind: SubscriptionKind): Handler {
  return ({ context }, args) => {
    if (args.count > 3) return tooManyArguments(args);
    return subscribedNames(context, kind, args.count > 2 ? args.string(2) : undefined);
  };
}

function counts(kind: SubscriptionKind): Handler {
  return ({ context }, args) =>
    readStrings(args, 2).flatMap((name) => [name, subscribersOf(context.keyspace, kind, name)]);
}

function ping(_session: ScriptSession, args: Args): Reply {
  if (args.count > 2) return wrongArity('ping');
  return args.count === 2 ? args.string(1) : PONG;
}

/** The local commands whose reply in a script follows from the replicated state. */
export const LOCAL_HANDLERS: ReadonlyMap<string, Handler> = new Map<string, Handler>([
  ['ping', ping],
  ['echo', (_session, args) => args.string(1)],
  ['select', select],
  ['time', time],
  ['wait', withoutWaiting(0)],
  ['waitaof', withoutWaiting([0, 0])],
  // These set flags for redirects, and a script's commands are never redirected.
  ['asking', () => OK],
  ['readonly', () => OK],
  ['readwrite', () => OK],
  [
    'cluster|keyslot',
    ({ context, db }, args) => context.keyspace.database(db).slotOf(args.string(2)),
  ],
  ['pubsub|channels', names('channel')],
  ['pubsub|shardchannels', names('shard')],
  ['pubsub|numsub', counts('channel')],
  ['pubsub|shardnumsub', counts('shard')],
  ['pubsub|numpat', ({ context }) => loggedCounts(context.keyspace, 'pattern')?.size ?? 0],
]);

export function isAllowedInScript({ name, kind, flags, standsAlone }: Command): boolean {
  if (standsAlone === true) return false;
  if (kind !== 'local') return !flags.includes('noscript');
  return LOCAL_HANDLERS.has(name) || !flags.includes('noscript');
}

/** Whether a script may call the command, and only a node can answer it. */
export function asksNode(command: Command): boolean {
  if (command.kind === 'container') return false;
  if (command.kind !== 'local') return command.isOfNode === true;
  return !LOCAL_HANDLERS.has(command.name) && isAllowedInScript(command);
}
