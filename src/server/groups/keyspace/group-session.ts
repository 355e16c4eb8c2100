import { fanOut } from '../../../client/fan-out.ts';
import type { DataCommand } from '../../../commands/command.ts';
import type { Replica } from '../../../replica/replica.ts';
import { NO_REPLY, type Reply } from '../../../resp/reply.ts';
import { NO_SLOT } from '../../../slots/key-slot.ts';
import { decodeCommand } from '../../observe/carried.ts';
import { decoded } from '../../session/decoded.ts';
import { NO_TOUCH } from '../../session/observation.ts';
import { REPLY_FROM_ELSEWHERE } from '../../session/reply-state.ts';
import { PendingReply, type Session } from '../../session/session.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { GroupLinks } from '../proxy/group-links.ts';
import { BorrowedSession } from './borrowed-session.ts';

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
  readonly #links: GroupLinks;
  readonly #idle: BorrowedSession[] = [];
  readonly #arrived: (() => void)[] = [];
  #isClosed = false;

  constructor(host: GroupsHost, links: GroupLinks) {
    this.#host = host;
    this.#links = links;
    links.afterReplies = this.#deliver;
    host.events.turnEnded.add(this.#deliver);
    host.events.readsConfirmed.add(this.#deliver);
    host.events.closing.add(() => {
      this.#isClosed = true;
    });
  }

  /** For commands that must keep their order. */
  borrow(): BorrowedSession {
    return this.#idle.pop() ?? new BorrowedSession(this.#host);
  }

  giveBack(borrowed: BorrowedSession): void {
    borrowed.isLocal = undefined;
    if (this.#idle.length < MAX_IDLE) this.#idle.push(borrowed);
    else {
      borrowed.session.gone = true;
      this.#host.sessionClosed(borrowed.session);
    }
  }

  /** An index that the group has applied. */
  applied(group: string): number {
    return this.#led(group)?.applied ?? this.#links.linkTo(group).applied;
  }

  /** This node's replica, if it leads that group. */
  #led(group: string | undefined): Replica | null {
    const { replica } = this.#host.node;
    return group !== undefined &&
      replica?.isLeader === true &&
      replica.keyspace.slots?.state.self === group
      ? replica
      : null;
  }

  /** `done` is never called at once, and not at all if this node stops first. */
  send(request: GroupRequest, done: Done, given?: BorrowedSession): void {
    if (this.#isClosed) return;
    const { body, client, asNode = false, group } = request;
    const borrowed = given ?? this.borrow();
    const { user = '', db = request.db ?? 0, protocol = 2, observation = 0 } = client ?? {};
    const identity = {
      name: client?.session.name ?? '',
      user,
      isNode: asNode || user === '',
      db,
      protocol,
    };
    const receive = (encoded: Reply): void => {
      const reply = decoded(encoded);
      const deliver = (): void => {
        if (given === undefined) this.giveBack(borrowed);
        done(reply);
      };
      if (this.#arrived.push(deliver) === 1) this.#host.later(this.#deliver);
    };
    // Only a link tells the leader of a client's modes.
    const hasModes =
      client !== null && (client.session.tracking !== null || (observation & NO_TOUCH) !== 0);
    borrowed.isLocal ??= !hasModes && this.#led(group) !== null;
    if (borrowed.isLocal) borrowed.dispatch(decodeCommand(body), identity, receive);
    else this.#forward(Object.assign(borrowed.session, identity), request, receive);
  }

  #forward(session: Session, request: GroupRequest, receive: Done): void {
    const { command, body, client, group, slot = NO_SLOT } = request;
    const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE, command, null);
    pending.slot = slot;
    pending.isPatient = command.blocking !== undefined;
    pending.arrivedAt = this.#host.now();
    pending.observation = client?.observation ?? 0;
    pending.receiver = {
      receive: (reply) => {
        receive(reply);
        return NO_REPLY;
      },
    };
    session.enqueueRelayed(pending);
    this.#host.proxy.forward(pending, body, {
      isBySlot: true,
      group,
      client: client?.session ?? session,
    });
  }

  /** As soon as neither an entry nor a lane is in the middle of a step. */
  readonly #deliver = (): void => {
    if (this.#arrived.length === 0 || this.#isClosed) return;
    for (const deliver of this.#arrived.splice(0)) deliver();
    this.#host.touch();
  };

  /** Runs the steps in order. */
  runAll(
    client: PendingReply,
    { group, steps }: { readonly group: string; readonly steps: readonly Step[] },
    done: (replies: readonly Reply[]) => void,
  ): void {
    const session = this.borrow();
    session.isLocal = false;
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
