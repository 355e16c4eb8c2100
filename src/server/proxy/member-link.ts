import { fail } from '../../base/assert.ts';
import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { NO_NODE } from '../../base/ids.ts';
import { OUTAGE_TEXTS } from '../../base/protocol-texts.ts';
import {
  FRAME_PROXY_COMMAND,
  FRAME_PROXY_USER,
  type Frame,
  frameHead,
} from '../../replica/links/frame.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { NOT_COMMITTED } from '../errors.ts';
import { holdHasEnded } from '../node/hold-time.ts';
import type { Shared } from '../node/shared.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { type ClientQueue, ProxiedCommand, reportOverdue } from './client-queue.ts';
import { InDoubt } from './in-doubt.ts';
import type { LeaderConnection } from './leader-connection.ts';
import { LeaderLink } from './leader-link.ts';
import { Link, type LinkEvents } from './link.ts';
import type { ProxyObservation } from './observation.ts';
import { commandNumbers, HANDED_BACK, NOT_LEADING, NOT_RUN, unpackReplyHead } from './protocol.ts';
import { reclaim } from './resending.ts';

const NO_REPLY_FROM_LEADER = new ErrorReply(`TIMEOUT ${OUTAGE_TEXTS.silentLeader}`);

export type MemberLinkHost = Pick<
  Shared,
  'world' | 'settings' | 'logger' | 'node' | 'events' | 'now'
>;

/** The link to this group's leader. If a reply is lost, this node's own log has it ({@link InDoubt}). */
export class MemberLink extends Link {
  readonly isToOwnGroup = true;
  readonly #host: MemberLinkHost;
  readonly #observation: ProxyObservation;
  readonly #proxy: LinkEvents;
  readonly connections: LeaderLink;
  readonly inDoubt: InDoubt;

  constructor(host: MemberLinkHost, observation: ProxyObservation, proxy: LinkEvents) {
    super();
    this.#host = host;
    this.#observation = observation;
    this.#proxy = proxy;
    const { node, events } = host;
    this.inDoubt = new InDoubt({
      decided: (command, verdict, { since, error }) => {
        if (verdict === 'answer') command.pending.session.hasSeen(node.replica?.applied ?? 0);
        command.waitsSince = node.replica?.leader === NO_NODE ? since : host.now();
        proxy.decided(this, command, verdict, error);
      },
      expired: ({ pending }) => reportOverdue(pending),
      changed: (queue) => proxy.advance(queue),
      holdHasEnded: (since) => this.holdHasEnded(since),
    });
    this.connections = new LeaderLink(host, observation, {
      opened: () => proxy.advanceAll(),
      reply: (frame) => this.#reply(frame),
      ended: (connection) => this.#ended(connection),
      fenced: (term, index) => {
        this.inDoubt.fenced(term, index);
        node.replica?.turns.request();
      },
    });
    events.leadershipChanged.add((replica) => this.connections.follow(replica));
    events.memberTick.add((replica) => this.#tick(replica));
    events.turnEnded.add((replica) => {
      if (!this.inDoubt.isEmpty) this.inDoubt.resolve(replica);
      if (replica.isLeader && this.connections.hasOld) this.connections.follow(replica);
    });
  }

  protected isOpenFor(queue: ClientQueue): boolean {
    const { current, term, isOpen } = this.connections;
    // The leader takes the term for this node's current one (raft/SPEC.md, R14).
    if (current === null || !isOpen || term !== this.#host.node.replica?.raft.term) return false;
    return queue.sent === 0 || (queue.connection === current && queue.term === term);
  }

  send(command: ProxiedCommand): void {
    const { pending, queue, body, sentAt } = command;
    const { session, user, db, protocol, timeOffset } = pending;
    const { node, settings } = this.#host;
    const {
      outcomes,
      levels,
      applied: acknowledged,
    } = node.replica ?? fail('only a member proxies');
    const connection = this.connections.current ?? fail('a link that accepts is connected');
    const { term } = this.connections;
    if (user !== connection.user) {
      connection.user = user;
      connection.link.send([frameHead(FRAME_PROXY_USER, Buffer.from(user, 'latin1'), 0)]);
    }
    this.#observation.announce(connection, command);
    queue.connection = connection;
    queue.term = term;
    connection.term = term;
    command.sequence = outcomes.nextSequence();
    // A message needs an entry to be published exactly once, which only proxying ports ask for.
    const needsEntry =
      pending.command.kind !== 'read' || pending.isPatient || session.mode.proxies === 'all';
    command.isTraced = command.isWrite && needsEntry && levels.required > FIRST_LEVEL;
    if (command.isWrite && needsEntry && !command.isTraced) queue.forgetReadsBefore(command);
    const { incarnation } = outcomes;
    const waited = pending.waitedUntil(sentAt);
    const deadline = connection.leaderTime(sentAt) + settings.raftProxyResponseTimeout;
    const head = commandNumbers({
      request: command.sequence,
      session: session.id,
      attempt: queue.attempt,
      term,
      deadline: Math.max(0, Math.floor(deadline)),
      db,
      protocol,
      origin: command.isTraced ? { incarnation, acknowledged, waited, timeOffset } : null,
    });
    connection.link.sendFrame(FRAME_PROXY_COMMAND, head, body);
    this.unanswered.set(command.sequence, command);
  }

  protected notify(
    type: number,
    numbers: readonly number[],
    { connection }: ClientQueue,
    mayWait: boolean,
  ): void {
    if (connection?.link.sendFrame(type, numbers) !== true) return;
    // Only the current connection is flushed at the end of a turn.
    if (!mayWait || connection !== this.connections.current) connection.link.flush();
  }

  #reply({ header, body }: Frame): void {
    const head = unpackReplyHead(header);
    const command = head === null ? undefined : this.unanswered.get(head.request);
    if (head === null || command === undefined || command.queue.connection === null) return;
    if (head.status === NOT_LEADING) this.connections.refusedTerm = command.queue.term;
    else if (head.status !== NOT_RUN && head.status !== HANDED_BACK)
      command.pending.session.hasSeen(head.applied);
    this.#proxy.replied(this, command, head, body);
  }

  /** Follows this node's own proposals after it has lost the lead, together with the reads between them. */
  takeOver(proposals: readonly PendingReply[], { applied, outcomes }: Replica): void {
    const since = this.#host.now();
    const writes = new Map<Session, PendingReply>();
    const doubt = (
      command: ProxiedCommand,
      sequence: number,
      { term, index }: PendingReply,
    ): void => {
      const { pending, queue } = command;
      pending.state = REPLY_FROM_ELSEWHERE;
      command.sequence = sequence;
      queue.noteSent(command, this);
      queue.connection = null;
      queue.term = term;
      this.unanswered.set(sequence, command);
      const keptUntil = pending.isPatient
        ? since + this.#host.settings.raftProxyResponseTimeout
        : 0;
      this.inDoubt.add(command, { fence: index, since, keptUntil, error: NOT_COMMITTED });
    };
    for (const pending of proposals) {
      const sequence = pending.header?.sequence ?? 0;
      const command = new ProxiedCommand(pending, reclaim(pending), since);
      command.isWrite = true;
      command.isTraced = true;
      doubt(command, sequence, pending);
      if (pending.hasWaited) command.fate = 'parked';
      writes.set(pending.session, pending);
    }
    for (const [session, write] of writes) {
      // The entry may be truncated: reads must not wait for the log to reach its index again.
      session.lastWrite = applied;
      for (const read of session.replies.movableReads()) {
        if (read.sent === null) {
          // This read cannot be proxied. If it waited here, it could see the write that follows it.
          if (read.order < write.order) session.finish(read, NOT_COMMITTED);
          continue;
        }
        const command = new ProxiedCommand(read, read.sent, since);
        // Even a message has had no effect yet.
        command.isWrite = false;
        doubt(command, outcomes.nextSequence(), write);
      }
    }
  }

  #ended(connection: LeaderConnection): void {
    const since = connection.lostAt;
    const keptUntil = since + this.#host.settings.raftProxyResponseTimeout;
    const limits = {
      fence: Number.POSITIVE_INFINITY,
      since,
      keptUntil,
      error: NO_REPLY_FROM_LEADER,
    };
    const all = [...this.unanswered.inOrder().values()];
    for (const command of all.filter(({ queue }) => queue.connection === connection)) {
      command.queue.connection = null;
      this.inDoubt.add(command, limits);
    }
    this.#host.node.replica?.turns.request();
  }

  /** Whether commands that have waited since then for a leader are given up. */
  holdHasEnded(since: number): boolean {
    const { node, settings } = this.#host;
    return (
      !this.connections.isReopening &&
      holdHasEnded(node.replica, settings, this.#host.now() - since)
    );
  }

  #tick(replica: Replica): void {
    this.connections.check(replica, this.unanswered.size === 0);
    this.connections.follow(replica);
    const now = this.#host.now();
    const { current, term, isOpen } = this.connections;
    for (const command of this.overdue(now, this.#host.settings.raftProxyResponseTimeout)) {
      const { queue, sentAt, fate } = command;
      if (current === null || queue.connection !== current) continue;
      const isElection = !isOpen || queue.term !== term;
      if (isElection && !this.holdHasEnded(sentAt)) continue;
      this.#proxy.decided(
        this,
        command,
        fate === 'ended' ? 'answer' : 'unknown',
        NO_REPLY_FROM_LEADER,
      );
      this.#proxy.advance(queue);
    }
    this.inDoubt.resolve(replica);
    this.inDoubt.expire(now);
  }
}
