import { addressText } from '../../../base/address.ts';
import { assert } from '../../../base/assert.ts';
import {
  asLogIndex,
  asTerm,
  type LogIndex,
  NO_INDEX,
  NO_TERM,
  type Term,
} from '../../../base/ids.ts';
import { Connection, NO_TIMEOUT } from '../../../client/connection.ts';
import { isTransient } from '../../../client/errors.ts';
import { Locator } from '../../../client/locator.ts';
import type { HostPort } from '../../../commands/local.ts';
import {
  FRAME_ALIVE,
  FRAME_PROXY_CLOCK,
  FRAME_PROXY_COMMAND,
  FRAME_PROXY_OBSERVE,
  FRAME_PROXY_PING,
  FRAME_PROXY_REPLY,
  FRAME_PROXY_USER,
  type Frame,
  FrameReader,
  frameHead,
} from '../../../replica/links/frame.ts';
import { FrameWriter } from '../../../replica/links/frame-writer.ts';
import { readNumbers } from '../../../replica/links/packed-numbers.ts';
import { FIRST_FOREIGN_NODE } from '../../../replica/outcomes/outcomes.ts';
import { EncodedReply, ErrorReply, isError, SimpleString } from '../../../resp/reply.ts';
import { NO_REPLY_FROM_GROUP } from '../../../server/errors.ts';
import { groupHoldTime } from '../../../server/node/hold-time.ts';
import { peerSetup } from '../../../server/node/peer-setup.ts';
import {
  type ClientQueue,
  type ProxiedCommand,
  queueOf,
  reportOverdue,
} from '../../../server/proxy/client-queue.ts';
import { judge } from '../../../server/proxy/in-doubt.ts';
import { Link } from '../../../server/proxy/link.ts';
import { NEVER_SLOW, outageFlag, slowThreshold } from '../../../server/proxy/observation.ts';
import { commandNumbers, NOT_LEADING, unpackReplyHead } from '../../../server/proxy/protocol.ts';
import {
  MEASURE,
  MONITOR,
  NO_LOOP,
  NO_TOUCH,
  STANDALONE,
  TRACK,
} from '../../../server/session/observation.ts';
import type { Timer } from '../../../world/world.ts';
import type { GroupsHost } from '../host.ts';
import { FRAME_IDLE, FRAME_OUTCOME, FRAME_READY, FRAME_SETTLED } from './frames.ts';
import type { LinkTargets } from './link-targets.ts';
import { SilenceWatch } from './silence-watch.ts';

/** Milliseconds before another node is tried, and after a redirect. */
const RETRY_DELAY = 30;
const REDIRECT_DELAY = 2;
/** The modes of a client that the leader is told. */
const OF_CLIENT: number = TRACK | NO_LOOP | NO_TOUCH | MONITOR | MEASURE;
const MALFORMED = new ErrorReply('malformed greeting');

export interface GroupLinkEvents {
  isOwnGroup(): boolean;
  hasLeft(): boolean;
  /** Whether this node's map now gives the slot to another group. */
  hasMoved(slot: number): boolean;
  ready(link: GroupLink): void;
  /** Any other frame. */
  frame(frame: Frame): void;
  /** A connection that was ready has ended. */
  lost(hasTracked: boolean): void;
}

/**
 * This node's link to the leader of one group. Its writes name an origin, whose outcomes that group's nodes
 * keep until they are acknowledged. So after a lost connection any leader can tell what has run.
 */
export class GroupLink extends Link {
  readonly #host: GroupsHost;
  readonly #targets: LinkTargets;
  /** It changes when the group gets another id. */
  group: string;
  readonly #locator: Locator;
  readonly #events: GroupLinkEvents;
  /** A random number, which stands for this node in the entries of that group. */
  readonly origin: number;
  readonly #incarnation: number;
  isReady = false;
  /** The leader remembers keys for clients of this node, as long as the connection lasts. */
  hasTracked = false;
  #slowFrom = NEVER_SLOW;
  #observation = 0;
  /** Why it was last closed. */
  failure = 'no address is known';
  /** When it last sent a command or was ready. */
  usedAt: number;
  readyAt: number;
  #sequence = 0;
  #acknowledged: LogIndex = NO_INDEX;
  #term: Term = NO_TERM;
  #connection: Connection | null = null;
  #address: HostPort | undefined;
  #writer: FrameWriter = new FrameWriter();
  #outcomes: Map<number, Buffer> = new Map();
  #user = '';
  /** The leader's clock minus this node's, at least. */
  #clockOffset = 0;
  readonly #watch: SilenceWatch;
  #timer: Timer | null = null;

  constructor(host: GroupsHost, targets: LinkTargets, group: string, events: GroupLinkEvents) {
    super();
    this.#host = host;
    this.#targets = targets;
    this.group = group;
    this.#locator = new Locator(() => targets.addresses(this.group));
    this.#events = events;
    this.#watch = new SilenceWatch(host.settings);
    this.origin = FIRST_FOREIGN_NODE + (host.world.random.uint32() >>> 1);
    this.#incarnation = host.world.random.uint32();
    this.usedAt = host.now();
    this.readyAt = this.usedAt;
    this.#connect();
  }

  get isToOwnGroup(): boolean {
    return this.#events.isOwnGroup();
  }

  get isIdle(): boolean {
    return this.#watch.isIdle;
  }

  protected isOpenFor(): boolean {
    return this.isReady;
  }

  protected notify(
    type: number,
    numbers: readonly number[],
    _queue: ClientQueue,
    mayWait: boolean,
  ): void {
    if (!mayWait) this.tell(type, numbers);
    else if (this.isReady) this.#writer.head(type, numbers, 0);
  }

  send(command: ProxiedCommand): void {
    assert(this.isReady, 'nothing is sent before the outcomes of earlier connections are known');
    const { pending, body, isWrite, client, sentAt: now } = command;
    const { user, db, protocol } = pending;
    const isObserved = client.mode.isStandalone || client.tracking !== null;
    const observation = isObserved ? pending.observation & OF_CLIENT : 0;
    // The leader tracks keys for a session, and names it in what it reports.
    const session = observation === 0 || client.gone ? pending.session : client;
    if (session !== pending.session) queueOf(session).destinations.add(this);
    if (user !== this.#user) {
      this.#user = user;
      this.#writer.add(frameHead(FRAME_PROXY_USER, Buffer.from(user, 'latin1'), 0));
    }
    // A group that has been sharded meanwhile then refuses what it could answer only in part.
    const scope = this.#targets.expectsAllKeys?.() === true ? STANDALONE : 0;
    // A gateway times a local command itself, although a leader runs it.
    this.#observe(
      observation | scope | outageFlag(pending.session),
      pending.command.kind !== 'local',
    );
    this.#watch.sent(now);
    const request = ++this.#sequence;
    const deadline = Math.max(
      0,
      Math.floor(now + this.#clockOffset + this.#host.settings.raftProxyResponseTimeout),
    );
    const origin = isWrite
      ? {
          incarnation: this.#incarnation,
          acknowledged: this.#acknowledged,
          waited: pending.waitedUntil(now),
          timeOffset: pending.timeOffset,
        }
      : null;
    const head = {
      request,
      session: session.id,
      attempt: command.queue.attempt,
      term: this.#term,
      deadline,
      db,
      protocol,
      origin,
    };
    this.#writer.head(FRAME_PROXY_COMMAND, commandNumbers(head), body.length);
    this.#writer.add(body);
    command.sequence = request;
    command.isTraced = isWrite;
    this.unanswered.set(request, command);
  }

  #observe(observation: number, isTimed: boolean): void {
    const { settings } = this.#host;
    const slowFrom =
      isTimed && settings.raftStandalonePort !== 0 ? slowThreshold(settings) : NEVER_SLOW;
    if (observation === this.#observation && slowFrom === this.#slowFrom) return;
    this.#observation = observation;
    this.#slowFrom = slowFrom;
    this.hasTracked ||= (observation & TRACK) !== 0;
    this.#writer.head(FRAME_PROXY_OBSERVE, [observation, slowFrom], 0);
  }

  /** What the leader's monotonic clock showed at this time of ours, or a little less. */
  leaderTime(time: number): number {
    return Math.max(0, Math.floor(time + this.#clockOffset));
  }

  /** Sent at once, if the link is ready. */
  tell(type: number, numbers: readonly number[], body?: Buffer): void {
    if (!this.isReady) return;
    this.#writer.head(type, numbers, body?.length ?? 0);
    if (body !== undefined) this.#writer.add(body);
    this.flush();
  }

  /** The same for frames that are encoded already. */
  tellFrames(frames: Iterable<Uint8Array>): void {
    if (!this.isReady) return;
    for (const frame of frames) this.#writer.add(frame);
    this.flush();
  }

  flush(): void {
    if (this.#connection !== null) this.#writer.flush(this.#connection.socket);
  }

  /** This node stops. */
  abandon(): void {
    this.close();
    for (const command of this.unanswered.inOrder().values()) {
      // Another group runs a write until its deadline. After an error the client would take it for over.
      const mayStillRun = command.isWrite && !this.isToOwnGroup;
      this.#host.proxy.decided(this, command, 'unknown', mayStillRun ? null : NO_REPLY_FROM_GROUP);
    }
  }

  #expire(now: number): void {
    const { settings } = this.#host;
    // By then the leader would refuse it as late.
    const timeout = Math.max(groupHoldTime(settings), settings.raftProxyResponseTimeout);
    for (const command of this.overdue(now, timeout)) this.#giveUp(command);
    if (this.isReady || now - this.readyAt < timeout) return;
    // A blocking command stays: it may have taken an element, which must be put back.
    // Only a group that has left the cluster will never tell.
    const hasLeft = this.#events.hasLeft();
    for (const command of this.unanswered.inOrder().values()) {
      if (hasLeft) this.#giveUp(command);
      else if (now - this.readyAt >= command.pending.session.outcomeHold)
        reportOverdue(command.pending);
    }
  }

  #giveUp(command: ProxiedCommand): void {
    this.#host.proxy.decided(this, command, 'unknown', NO_REPLY_FROM_GROUP);
    this.#host.proxy.advance(command.queue);
  }

  /**
   * A read need not wait for this link to reconnect once its slot or the whole group is gone. If its client
   * has other commands under way here, those must be settled first, so that their order is kept.
   */
  #rerouteReads(): void {
    const { proxy } = this.#host;
    const hasLeft = this.#events.hasLeft();
    const isStranded = ({ isWrite, pending: { slot } }: ProxiedCommand): boolean =>
      !isWrite && (hasLeft || (slot >= 0 && this.#events.hasMoved(slot)));
    for (const [queue, commands] of this.#unansweredByClient()) {
      if (!commands.every(isStranded)) continue;
      for (const command of commands) {
        command.waitsSince = this.#host.now();
        proxy.decided(this, command, 'resend', null);
      }
      proxy.advance(queue);
    }
  }

  #unansweredByClient(): Map<ClientQueue, ProxiedCommand[]> {
    const byClient = new Map<ClientQueue, ProxiedCommand[]>();
    for (const command of this.unanswered.inOrder().values()) {
      if (byClient.get(command.queue)?.push(command) === undefined)
        byClient.set(command.queue, [command]);
    }
    return byClient;
  }

  /** Settles the unanswered commands. If `isComplete`, a write without an outcome has not run. */
  #recover(isComplete: boolean): void {
    const { proxy } = this.#host;
    for (const [sequence, command] of this.unanswered.inOrder()) {
      const outcome = this.#outcomes.get(sequence);
      if (outcome !== undefined) {
        command.fate = outcome.length > 0 ? 'ended' : 'unknown';
        command.reply = new EncodedReply(outcome);
      }
      command.waitsSince = this.#host.now();
    }
    this.#outcomes = new Map();
    for (const [queue, commands] of this.#unansweredByClient()) {
      for (const [i, verdict] of judge(commands, isComplete).entries()) {
        assert(verdict !== 'blocked', 'a leader ends the waits of earlier connections first');
        proxy.decided(this, commands[i] as ProxiedCommand, verdict, NO_REPLY_FROM_GROUP);
      }
      proxy.advance(queue);
    }
    proxy.advanceAll();
  }

  tick(now: number): void {
    if (!this.isReady) this.#rerouteReads();
    this.#expire(now);
    if (this.#connection === null) return;
    if (this.isReady) this.readyAt = now;
    const mayIdle = this.#mayIdle(now);
    if (this.#watch.staysIdle(now, mayIdle)) return;
    this.tell(mayIdle ? FRAME_IDLE : FRAME_ALIVE, []);
    if (this.#watch.isSilent(now)) {
      if (this.isReady && [...this.unanswered.inOrder().values()].some(mayKeepBusy))
        this.#watch.suspectBusy();
      this.#locator.skipOnce(this.#address);
      this.renew('no answer');
    } else if (this.#locator.hasNews(this.#address))
      this.renew('it no longer leads', REDIRECT_DELAY);
  }

  #mayIdle(now: number): boolean {
    const isUnused = this.isReady && this.unanswered.size === 0 && this.#watch.isUnused(now);
    return isUnused && this.#targets.mayIdle?.() === true;
  }

  renew(why: string, delay: number = RETRY_DELAY): void {
    if (this.#address !== undefined) this.failure = `${addressText(this.#address)}: ${why}`;
    this.close();
    this.#timer = this.#host.world.timers.after(delay, () => this.#connect());
  }

  close(): void {
    const connection = this.#connection;
    const { isReady, hasTracked } = this;
    this.#connection = null;
    this.isReady = false;
    this.#watch.closed();
    this.hasTracked = false;
    this.#observation = 0;
    this.#slowFrom = NEVER_SLOW;
    this.#timer?.cancel();
    // What it has not delivered yet must not arrive later.
    if (connection?.isOpen === true) connection.socket.reset();
    connection?.close();
    if (isReady) this.#events.lost(hasTracked);
  }

  #connect(): void {
    const { settings } = this.#host;
    this.#address = this.#locator.next();
    if (this.#address === undefined) {
      this.renew('', settings.raftReconnectInterval);
      return;
    }
    this.#writer = new FrameWriter();
    this.#outcomes = new Map();
    this.#user = '';
    this.#watch.heard(this.#host.now());
    const connection = new Connection(peerSetup(this.#host, NO_TIMEOUT), this.#address, {
      ready: () => {
        this.#watch.heard(this.#host.now());
      },
      failed: (error) => this.#refused(error),
    });
    this.#connection = connection;
    const address = this.#address;
    const check = this.#targets.introduction?.(this.group);
    if (check === undefined) this.#upgrade(connection);
    else
      connection.send(check.question, (reply) => {
        const refusal = check.judge(reply, address);
        if (connection !== this.#connection) return;
        this.#watch.heard(this.#host.now());
        if (refusal === null) this.#upgrade(connection);
        else this.#refused(refusal);
      });
  }

  #upgrade(connection: Connection): void {
    const origin = [`${this.origin}`, `${this.#incarnation}`];
    const isInDoubt = [...this.unanswered.inOrder().values()].some(({ isWrite }) => isWrite);
    connection.send(this.#targets.linkCommand(this.group, origin, isInDoubt), (reply) => {
      if (connection !== this.#connection) return;
      if (reply instanceof SimpleString) this.#readFrames(connection);
      else this.#refused(isError(reply) ? reply : MALFORMED);
    });
  }

  #readFrames(connection: Connection): void {
    const reader = new FrameReader();
    connection.upgrade((chunk) => {
      this.#watch.heard(this.#host.now());
      reader.push(chunk);
      while (connection === this.#connection) {
        const next = reader.next();
        if (next === null) return;
        if (typeof next === 'string') this.#refused(new ErrorReply(next));
        else this.#receive(next);
      }
    });
  }

  #refused(error: ErrorReply): void {
    const mayPass = isTransient(error) || this.#targets.mayPass?.(this.group) === true;
    const delay = mayPass ? RETRY_DELAY : this.#host.settings.raftElectionTimeout;
    this.renew(error.text, this.#locator.refused(error) ? REDIRECT_DELAY : delay);
  }

  #receive(frame: Frame): void {
    const { type, header, body } = frame;
    if (type === FRAME_PROXY_REPLY) {
      const head = unpackReplyHead(header);
      const command = head === null ? undefined : this.unanswered.get(head.request);
      this.applied = Math.max(this.applied, head?.applied ?? 0);
      if (head === null || command === undefined) return;
      if (head.status === NOT_LEADING) this.renew('it no longer leads');
      this.#host.proxy.replied(this, command, head, body);
      this.#host.own.deliver();
      return;
    }
    const [first = 0, applied = 0, droppedUpTo = 0] = readNumbers(header) ?? [];
    if (type === FRAME_PROXY_CLOCK) this.#clockOffset = first - this.#host.now();
    else if (type === FRAME_PROXY_PING) {
      this.#writer.head(FRAME_PROXY_PING, [], 0);
      this.flush();
    } else if (type === FRAME_IDLE) {
      if (this.#mayIdle(this.#host.now())) this.#watch.beginIdle(this.#host.now());
    } else if (type === FRAME_SETTLED) {
      this.#acknowledged = asLogIndex(first);
      this.applied = Math.max(this.applied, first);
    } else if (type === FRAME_OUTCOME && this.unanswered.get(first) !== undefined)
      this.#outcomes.set(first, body);
    else if (type === FRAME_READY) {
      const isComplete = droppedUpTo <= this.#acknowledged;
      this.#watch.opened(this.#host.now(), asTerm(first) === this.#term);
      this.#term = asTerm(first);
      this.#acknowledged = asLogIndex(applied);
      this.applied = applied;
      this.isReady = true;
      this.readyAt = this.#host.now();
      this.#events.ready(this);
      this.#recover(isComplete);
    } else this.#events.frame(frame);
  }
}

/** A command without an entry, which is sent again after a silence that it may itself have caused. */
function mayKeepBusy({ isWrite, pending }: ProxiedCommand): boolean {
  return !isWrite || pending.command.kind === 'local';
}
