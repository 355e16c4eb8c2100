import type { DataCommand } from '../../commands/command.ts';
import { dropBatch, dropCheck, ftDropIndex } from '../../commands/search/definition-commands.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError, ProtocolReply, type Reply } from '../../resp/reply.ts';
import { listIn, textIn } from '../groups/calls/own-commands.ts';
import type { Groups } from '../groups/groups.ts';
import type { Done } from '../groups/host.ts';
import type { Identity } from '../groups/keyspace/borrowed-session.ts';
import { decoded } from '../session/decoded.ts';
import { LoginReceiver } from '../session/internal.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import { PendingReply, type Session } from '../session/session.ts';
import { EARLIER_COMMANDS, type Wait } from '../session/wait.ts';

/** Documents that one entry deletes. */
const BATCH_KEYS = 500;

interface DriverHost {
  readonly groups: Pick<Groups, 'sessions' | 'store'>;
  readonly waiting: { hold(session: Session, args: Args, wait: Wait): boolean };
  later(work: () => void): void;
}

/** Yields commands, gets their replies, and returns the client's. */
type Flow = Generator<readonly [Identity, readonly string[]], Reply, Reply>;

/**
 * Takes the two commands that the client's node runs through a session of its own: FT.DROPINDEX DD, and a
 * search on the main port of a sharded cluster, where cluster clients expect any node to ask all groups.
 * False: the command is neither.
 */
export function drive(
  host: DriverHost,
  session: Session,
  command: DataCommand,
  args: Args,
): boolean {
  if (session.transport.kind !== 'socket') return false;
  const { view, isApart } = host.groups.store;
  const drops = command.name === ftDropIndex.name && args.count === 3 && args.is(2, 'DD');
  const spreads =
    command.usesIndex === 'contents' && !session.isStandalone && view !== null && !isApart;
  if (!drops && !spreads) return false;
  if (session.pending > 0) {
    host.waiting.hold(session, args, EARLIER_COMMANDS);
    return true;
  }
  const { name, user, isNode, protocol } = session;
  const client = { name, user, isNode, protocol, db: 0 };
  const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE);
  session.enqueue(pending);
  // The connection's later commands wait, as they do for a login.
  pending.receiver = new LoginReceiver(session);
  const flow = drops ? dropInBatches(client, args.string(1)) : once(client, args.strings());
  run(host, flow, (reply) => session.finish(pending, reply));
  return true;
}

function run(host: DriverHost, flow: Flow, done: Done): void {
  const borrowed = host.groups.sessions.borrow();
  const resume = (reply: Reply): void => {
    const next = flow.next(reply);
    if (next.done) {
      host.groups.sessions.giveBack(borrowed);
      done(next.value);
      return;
    }
    const [identity, words] = next.value;
    borrowed.dispatch(Args.of(words), identity, (encoded) => {
      const answer = decoded(encoded);
      host.later(() => resume(answer));
    });
  };
  resume(null);
}

function* once(client: Identity, words: readonly string[]): Flow {
  return yield [client, words];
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
    const page = yield [node, ['ft.search', name, '*', 'NOCONTENT', 'LIMIT', '0', `${BATCH_KEYS}`]];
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
