import type { Command } from '../../commands/command.ts';
import { dropBatch, dropCheck, ftDropIndex } from '../../commands/search/definition-commands.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, ProtocolReply, type Reply } from '../../resp/reply.ts';
import { listIn, textIn } from '../groups/calls/own-commands.ts';
import type { OwnCommands } from '../node/own-commands.ts';
import { LoginReceiver } from '../session/internal.ts';
import type { Identity } from '../session/own-session.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import { PendingReply, type Session } from '../session/session.ts';

/** Documents that one entry deletes. */
const BATCH_KEYS = 500;

/** Yields commands, gets their replies, and returns the client's. */
type Flow = Generator<readonly [Identity, readonly string[]], Reply, Reply>;

/** FT.DROPINDEX DD may delete more documents than one entry can. */
export function dropsDocuments({ name }: Command, args: Args): boolean {
  return name === ftDropIndex.name && args.count === 3 && args.is(2, 'DD');
}

/** Runs that command as a series of this node's own. The client's earlier commands are answered. */
export function drive(own: OwnCommands, session: Session, args: Args): void {
  const { name, user, isNode, protocol } = session;
  const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE);
  session.replies.enqueue(pending);
  // The connection's later commands wait, as they do for a login.
  pending.receiver = new LoginReceiver(session);
  const flow = dropInBatches({ name, user, isNode, protocol, db: 0 }, args.string(1));
  const resume = (reply: Reply): void => {
    const next = flow.next(reply);
    if (next.done) session.finish(pending, next.value);
    else own.run(next.value[1], resume, next.value[0]);
  };
  resume(null);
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
    if (isError(page) && page.text.includes('`__key`')) page = yield [node, search];
    if (isError(page)) return outcome(page);
    // The permissions were checked for these prefixes, and another index may have taken the name since.
    const keys = listIn(page instanceof ProtocolReply ? page.resp2 : page)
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
