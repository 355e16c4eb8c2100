import type { DataCommand } from '../../../commands/command.ts';
import { NO_REPLY, type Reply } from '../../../resp/reply.ts';
import { NO_SLOT } from '../../../slots/key-slot.ts';
import { decoded } from '../../session/decoded.ts';
import { OwnSession } from '../../session/own-session.ts';
import { REPLY_FROM_ELSEWHERE } from '../../session/reply-state.ts';
import { PendingReply, type Session } from '../../session/session.ts';
import { fanOut } from '../calls/fan-out.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { GroupProxy } from '../proxy/group-proxy.ts';

/** Sessions that are kept for the next command, because each leader has one for each. */
const MAX_IDLE = 256;

export interface Step {
  readonly command: DataCommand;
  /** In RESP. */
  readonly body: Buffer;
}

export interface GroupRequest extends Step {
  /** Whose user, database, protocol and tracking count; null: it is this node's own. */
  readonly client: PendingReply | null;
  readonly asNode?: boolean;
  /** It goes to this group, or else follows its slot. */
  readonly group?: string;
  readonly slot?: number;
  readonly db?: number;
}

/**
 * Runs commands on the leaders of groups, exactly once. A session's commands are with one group at a time, so
 * a client's command that needs several borrows other sessions.
 */
export class GroupSessions {
  readonly #host: GroupsHost;
  readonly #proxy: GroupProxy;
  readonly #idle: Session[] = [];
  #isClosed = false;

  constructor(host: GroupsHost, proxy: GroupProxy) {
    this.#host = host;
    this.#proxy = proxy;
    host.events.closing.add(() => {
      this.#isClosed = true;
    });
  }

  /** For commands that must keep their order. */
  borrow(): Session {
    return this.#idle.pop() ?? this.#host.newSession(new OwnSession(this.#host, () => {}));
  }

  giveBack(session: Session): void {
    if (this.#idle.length < MAX_IDLE) this.#idle.push(session);
    else {
      session.gone = true;
      this.#host.sessionClosed(session);
    }
  }

  /** `done` is never called at once, and not at all if this node stops first. */
  send(request: GroupRequest, done: Done, borrowed?: Session): void {
    if (this.#isClosed) return;
    const { command, body, client, asNode = false, group, slot = NO_SLOT, db } = request;
    const host = this.#host;
    const session = borrowed ?? this.borrow();
    session.user = client?.user ?? '';
    session.isNode = asNode || session.user === '';
    session.db = db ?? client?.db ?? 0;
    session.protocol = client?.protocol ?? 2;
    const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE, command, null);
    pending.slot = slot;
    pending.isPatient = command.blocking !== undefined;
    pending.arrivedAt = host.now();
    pending.observation = client?.observation ?? 0;
    pending.receiver = {
      receive: (encoded) => {
        const reply = decoded(encoded);
        host.later(() => {
          if (this.#isClosed) return;
          if (borrowed === undefined) this.giveBack(session);
          done(reply);
          host.touch();
        });
        return NO_REPLY;
      },
    };
    session.enqueueRelayed(pending);
    this.#proxy.forward(pending, body, group, client?.session);
  }

  /** Runs the steps in order. */
  runAll(
    client: PendingReply,
    { group, steps }: { readonly group: string; readonly steps: readonly Step[] },
    done: (replies: readonly Reply[]) => void,
  ): void {
    const session = this.borrow();
    fanOut<GroupRequest, Reply>(
      steps.map((step) => ({ ...step, client, group })),
      (request, answer) => this.send(request, answer, session),
      (replies) => {
        this.giveBack(session);
        done([...replies.values()]);
      },
    );
  }
}
