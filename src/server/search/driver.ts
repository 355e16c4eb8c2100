import type { Command } from '../../commands/command.ts';
import { indexLife } from '../../commands/search/births.ts';
import { dropBatch, dropCheck, ftDropIndex } from '../../commands/search/definition-commands.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, ProtocolReply, type Reply } from '../../resp/reply.ts';
import { AggregateRequest, type CursorOptions } from '../../search/aggregate/request.ts';
import { replying, sortPropertyText } from '../../search/errors.ts';
import { listIn, textIn } from '../groups/calls/own-commands.ts';
import type { OwnCommands } from '../node/own-commands.ts';
import { LoginReceiver } from '../session/internal.ts';
import type { Identity } from '../session/own-session.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import { PendingReply, type Session } from '../session/session.ts';
import { type Cursors, lifeIn } from './cursors.ts';

/** Documents that one entry deletes. */
const BATCH_KEYS = 500;

/** Yields commands, gets their replies, and returns the client's. */
type Flow = Generator<readonly [Identity, readonly string[]], Reply, Reply>;

interface DriverHost {
  readonly own: OwnCommands;
  readonly cursors: Cursors;
}

/**
 * Whether the client's node must run a command as its own. FT.DROPINDEX DD may delete more documents than
 * one entry can, and the rows of a cursor stay on that node.
 */
export function isDriven({ name }: Command, args: Args): boolean {
  if (name === 'ft.aggregate') return cursorOf(args) !== null;
  return name === ftDropIndex.name && args.count === 3 && args.is(2, 'DD');
}

function cursorOf(args: Args): CursorOptions | null {
  let at = 3;
  while (at < args.count && !args.is(at, 'WITHCURSOR')) at++;
  if (at >= args.count) return null;
  const request = replying(() => new AggregateRequest(args.strings().slice(1)));
  return isError(request) ? null : request.cursor;
}

/** Runs such a command. The client's earlier commands are answered. */
export function drive({ own, cursors }: DriverHost, session: Session, args: Args): void {
  const { name, user, isNode, protocol } = session;
  const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE);
  session.replies.enqueue(pending);
  // The connection's later commands wait, as they do for a login.
  pending.receiver = new LoginReceiver(session);
  const client = { name, user, isNode, protocol, db: 0 };
  const cursor = cursorOf(args);
  const flow =
    cursor === null
      ? dropInBatches(client, args.string(1))
      : openCursor(cursors, client, args.strings(), cursor);
  const resume = (reply: Reply): void => {
    const next = flow.next(reply);
    if (next.done) session.finish(pending, next.value);
    else own.run(next.value[1], resume, next.value[0]);
  };
  resume(null);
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

function listInResp2(reply: Reply | undefined): readonly Reply[] {
  return listIn(reply instanceof ProtocolReply ? reply.resp2 : reply);
}

/** The index goes last, so the command can be repeated if it is interrupted. */
function* dropInBatches(client: Identity, index: string): Flow {
  const checked = yield [client, [dropCheck.name, index, 'DD']];
  if (isError(checked)) return checked;
  const [name = '', type = '', ...prefixes] = listIn(checked).map(textIn);
  const node: Identity = { ...client, isNode: true, protocol: 2 };
  let deleted = 0;
  const outcome = (reply: Reply): Reply =>
    isError(reply) && deleted > 0
      ? new ErrorReply(
          `TIMEOUT FT.DROPINDEX has stopped after deleting ${deleted} documents (${reply.text}). Repeat it`,
        )
      : reply;
  for (let count = BATCH_KEYS; count === BATCH_KEYS; ) {
    const search = ['ft.search', name, '*', 'NOCONTENT', 'LIMIT', '0', `${BATCH_KEYS}`];
    // By key, a page costs little however many documents are left. Feature level 3 has no other order.
    let page = yield [node, [...search, 'SORTBY', '__key']];
    if (isError(page) && page.text.includes(sortPropertyText('__key'))) page = yield [node, search];
    if (isError(page)) return outcome(page);
    // The permissions were checked for these prefixes, and another index may have taken the name since.
    const keys = listInResp2(page)
      .slice(1)
      .map(textIn)
      .filter((key) => prefixes.some((prefix) => key.startsWith(prefix)));
    count = keys.length;
    const reply =
      count === 0 ? 0 : yield [node, [dropBatch.name, ...keys.flatMap((key) => [key, type])]];
    if (isError(reply)) return outcome(reply);
    deleted += Number(reply);
  }
  return outcome(yield [client, [ftDropIndex.name, name]]);
}
