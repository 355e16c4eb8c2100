import { type FeatureLevel, FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Command } from '../../commands/command.ts';
import { indexLife } from '../../commands/search/births.ts';
import { ftDropIndex } from '../../commands/search/definition-commands.ts';
import type { Args } from '../../resp/args.ts';
import { isError } from '../../resp/reply.ts';
import { listIn } from '../../resp/reply-parts.ts';
import { AggregateRequest, type CursorOptions } from '../../search/aggregate/request.ts';
import { replying } from '../../search/errors.ts';
import type { OwnCommands } from '../../server/node/own-commands.ts';
import { LoginReceiver } from '../../server/session/internal.ts';
import type { Identity } from '../../server/session/own-session.ts';
import { REPLY_FROM_ELSEWHERE } from '../../server/session/reply-state.ts';
import { PendingReply, type Session } from '../../server/session/session.ts';
import { type Cursors, lifeIn } from './cursors.ts';
import { dropInBatches } from './dropping.ts';
import { type Flow, listInResp2, runFlow } from './flow.ts';

/**
 * Whether the client's node must run a command as its own. FT.DROPINDEX DD may delete more documents than
 * one entry can, and the rows of a cursor stay on that node.
 */
export function isDriven({ name }: Command, args: Args, level: FeatureLevel): boolean {
  if (name === 'ft.aggregate') return cursorOf(args) !== null;
  if (name !== ftDropIndex.name || args.count < 2 || args.count > 3) return false;
  if (args.count === 3 && args.string(2) !== '') return args.is(2, 'DD');
  // The index may be temporary, which only the leader knows for sure.
  return level >= FIFTH_LEVEL;
}

function cursorOf(args: Args): CursorOptions | null {
  let at = 3;
  while (at < args.count && !args.is(at, 'WITHCURSOR')) at++;
  if (at >= args.count) return null;
  const request = replying(() => new AggregateRequest(args.strings().slice(1)));
  return isError(request) ? null : request.cursor;
}

/** Runs such a command. The client's earlier commands are answered. */
export function drive(
  { own, cursors }: { own: OwnCommands; cursors: Cursors },
  session: Session,
  args: Args,
): void {
  const { name, user, isNode, protocol } = session;
  const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE);
  session.replies.enqueue(pending);
  // The connection's later commands wait, as they do for a login.
  pending.receiver = new LoginReceiver(session);
  const client = { name, user, isNode, protocol, db: 0 };
  const cursor = cursorOf(args);
  const flow =
    cursor === null
      ? dropInBatches(client, args.strings().slice(1))
      : openCursor(cursors, client, args.strings(), cursor);
  runFlow(own, flow, (reply) => session.finish(pending, reply));
}

/** As a command of the dataset, FT.AGGREGATE WITHCURSOR returns all its rows as one page. */
function* openCursor(
  cursors: Cursors,
  client: Identity,
  words: readonly string[],
  options: CursorOptions,
): Flow {
  const name = { user: client.user, index: words[1] ?? '' };
  const question = cursors.endWithIndexes
    ? ([{ ...client, isNode: true }, [indexLife.name, name.index]] as const)
    : null;
  // Asked first, so that old rows never count as those of a later index.
  let life = question && (yield question);
  if (isError(life)) return life;
  const reply = yield [{ ...client, protocol: 2 }, words];
  if (isError(reply)) return reply;
  if (question !== null && lifeIn(life).birth < 0) life = yield question;
  if (isError(life)) return life;
  return cursors.open(name, options, listInResp2(listIn(reply)[0]), question && lifeIn(life));
}
