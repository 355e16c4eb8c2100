import { ProtocolReply, type Reply } from '../../resp/reply.ts';
import { listIn } from '../../resp/reply-parts.ts';
import type { OwnCommands } from '../../server/node/own-commands.ts';
import type { Identity } from '../../server/session/own-session.ts';

/** Yields commands, gets their replies, and returns the client's. */
export type Flow = Generator<readonly [Identity, readonly string[]], Reply, Reply>;

export function runFlow(own: OwnCommands, flow: Flow, done: (reply: Reply) => void): void {
  const resume = (reply: Reply): void => {
    const next = flow.next(reply);
    if (next.done) done(next.value);
    else own.run(next.value[1], resume, next.value[0]);
  };
  resume(null);
}

export function listInResp2(reply: Reply | undefined): readonly Reply[] {
  return listIn(reply instanceof ProtocolReply ? reply.resp2 : reply);
}
