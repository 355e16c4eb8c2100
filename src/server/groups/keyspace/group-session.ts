import type { DataCommand } from '../../../commands/command.ts';
import { NO_REPLY, type Reply } from '../../../resp/reply.ts';
import { decoded } from '../../session/decoded.ts';
import { OwnSession } from '../../session/own-session.ts';
import { REPLY_FROM_ELSEWHERE } from '../../session/reply-state.ts';
import { PendingReply } from '../../session/session.ts';
import type { GroupsHost } from '../host.ts';
import type { GroupProxy } from '../proxy/group-proxy.ts';

export interface Step {
  readonly command: DataCommand;
  /** In RESP. */
  readonly body: Buffer;
}

/**
 * Runs commands on one group's leader, in order and exactly once, with the user and database of a client's
 * command. A session's commands are with one group at a time, so each group gets a session of its own.
 */
export function runInGroup(
  { host, proxy }: { readonly host: GroupsHost; readonly proxy: GroupProxy },
  { user, db }: PendingReply,
  { group, steps }: { readonly group: string; readonly steps: readonly Step[] },
  done: (replies: readonly Reply[]) => void,
): void {
  const session = host.newSession(new OwnSession(host, () => {}));
  session.isNode = user === '';
  session.user = user;
  session.db = db;
  const replies: Reply[] = [];
  let left = steps.length;
  const finish = (): void => {
    session.gone = true;
    host.sessionClosed(session);
    done(replies);
    host.touch();
  };
  for (const [i, { command, body }] of steps.entries()) {
    const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE, command, null);
    pending.receiver = {
      receive: (reply) => {
        replies[i] = decoded(reply);
        if (--left === 0) host.later(finish);
        return NO_REPLY;
      },
    };
    session.enqueueRelayed(pending);
    proxy.forward(pending, body, group);
  }
}
