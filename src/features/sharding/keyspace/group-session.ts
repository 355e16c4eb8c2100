import { fanOut } from '../../../client/fan-out.ts';
import type { DataCommand } from '../../../commands/command.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Reply } from '../../../resp/reply.ts';
import { decodeCommand } from '../../../server/observe/carried.ts';
import { NO_TOUCH } from '../../../server/session/observation.ts';
import type { OwnSession } from '../../../server/session/own-session.ts';
import type { Receiver } from '../../../server/session/receiver.ts';
import { REPLY_FROM_ELSEWHERE } from '../../../server/session/reply-state.ts';
import { PendingReply, type Session } from '../../../server/session/session.ts';
import { NO_SLOT } from '../../../slots/key-slot.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { GroupLinks } from '../proxy/group-links.ts';

export interface Step {
  readonly command: DataCommand;
  /** In RESP. */
  readonly body: Buffer;
}

export interface GroupRequest extends Pick<Step, 'body'>, Pick<Receiver, 'onOverdue'> {
  /** Only a gateway sends local commands. */
  readonly command: PendingReply['command'];
  /** Whose user, database, protocol and tracking count; null: it is this node's own. */
  readonly client: Pick<
    PendingReply,
    'session' | 'user' | 'db' | 'protocol' | 'observation'
  > | null;
  readonly asNode?: boolean;
  /** How much of an outage it waits out with its client: all (the default), only once it is sent, or none. */
  readonly patience?: 'full' | 'outcome' | 'none';
  /** It goes to this group, or else follows its slot. */
  readonly group?: string;
  readonly slot?: number;
  readonly db?: number;
}

/**
 * Addresses this node's own commands to groups. A session's commands are with one group at a time, so
 * a client's command that needs several borrows other sessions.
 */
export class GroupSessions {
  readonly #host: GroupsHost;
  readonly #links: GroupLinks;

  constructor(host: GroupsHost, links: GroupLinks) {
    this.#host = host;
    this.#links = links;
  }

  /** An index that the group has applied. */
  applied(group: string): number {
    return this.#led(group)?.applied ?? this.#links.linkTo(group).applied;
  }

  isReachable(group: string): boolean {
    return this.#led(group) !== null || this.#links.linkTo(group).isReady;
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
  send(request: GroupRequest, done: Done, given?: OwnSession): void {
    const { own } = this.#host;
    if (own.isClosed) return;
    const { body, client, asNode = false, group } = request;
    const borrowed = given ?? own.borrow();
    borrowed.session.principal = request.patience === 'none' ? null : (client?.session ?? null);
    borrowed.session.holdsLocks = request.patience === 'outcome';
    const { user = '', db = request.db ?? 0, protocol = 2, observation = 0 } = client ?? {};
    const identity = {
      name: client?.session.name ?? '',
      user,
      isNode: asNode || user === '',
      db,
      protocol,
    };
    const receiver = own.receiver(
      done,
      given === undefined ? borrowed : undefined,
      request.onOverdue,
    );
    // Only a link tells the leader of a client's modes.
    const hasModes =
      client !== null && (client.session.tracking !== null || (observation & NO_TOUCH) !== 0);
    borrowed.isLocal ??= !hasModes && this.#led(group) !== null;
    if (borrowed.isLocal) borrowed.dispatch(decodeCommand(body), identity, receiver);
    else this.#forward(Object.assign(borrowed.session, identity), request, receiver);
  }

  #forward(session: Session, request: GroupRequest, receiver: Receiver): void {
    const { command, body, client, group, slot = NO_SLOT } = request;
    const pending = new PendingReply(session, REPLY_FROM_ELSEWHERE, command, null);
    pending.slot = slot;
    pending.isPatient = command.kind !== 'local' && command.blocking !== undefined;
    pending.arrivedAt = this.#host.now();
    pending.observation = client?.observation ?? 0;
    pending.receiver = receiver;
    session.replies.enqueueRelayed(pending);
    this.#host.proxy.forward(pending, body, {
      isBySlot: true,
      group,
      client: client?.session ?? session,
    });
  }

  /** Runs the steps in order. */
  runAll(
    client: PendingReply,
    { group, steps }: { readonly group: string; readonly steps: readonly Step[] },
    done: (replies: readonly Reply[]) => void,
  ): void {
    const session = this.#host.own.borrow();
    session.isLocal = false;
    fanOut<GroupRequest, Reply>(
      steps.map((step) => ({ ...step, client, group })),
      (request, answer) => this.send(request, answer, session),
      (replies) => {
        this.#host.own.giveBack(session);
        done([...replies.values()]);
      },
    );
  }
}
