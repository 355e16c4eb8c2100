import { assert, fail } from '../../base/assert.ts';
import { SECOND_LEVEL } from '../../base/feature-level.ts';
import { type LogIndex, NO_TERM, type NodeId, type Term } from '../../base/ids.ts';
import { LIMITS } from '../../base/limits.ts';
import { Queue } from '../../base/queue.ts';
import { unwrapped } from '../../commands/transactions/wrappers.ts';
import type { UnblockHow } from '../../replica/entry.ts';
import { EntryHeader } from '../../replica/entry-header.ts';
import { FRAME_PROXY_REPLY } from '../../replica/links/frame.ts';
import { COPIED_BYTES, type FrameWriter } from '../../replica/links/frame-writer.ts';
import { FIRST_FOREIGN_NODE } from '../../replica/outcomes/outcomes.ts';
import { Args } from '../../resp/args.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Socket } from '../../world/world.ts';
import { NOT_RUN_HERE } from '../errors.ts';
import type { Shared } from '../node/shared.ts';
import { MAX_UNREAD_REPLY_BYTES } from '../session/bounds.ts';
import {
  type ClientEvent,
  NO_LOOP,
  type RemoteClient,
  STANDALONE,
} from '../session/observation.ts';
import type { PortHandler } from '../session/port.ts';
import type { Session, Transport } from '../session/session.ts';
import { packEvent } from './events.ts';
import {
  ANSWERED,
  ANSWERED_AS_READ,
  ANSWERED_LATE,
  HANDED_BACK,
  NOT_LEADING,
  NOT_RUN,
  type ProxyCommandHead,
  type ProxyReplyHead,
} from './protocol.ts';

export interface ProxyServerHost extends Pick<Shared, 'node' | 'statistics' | 'now'> {
  newSession(transport: Transport, port?: PortHandler): Session;
  sessionClosed(session: Session): void;
  dispatch(session: Session, args: Args): void;
  unblock(session: Session, how: UnblockHow): void;
  endBlocked(session: Session): void;
  /** Whether this node leads that term, to its own knowledge. */
  leads(term: Term): boolean;
  /** The last entry applied here. */
  readonly applied: LogIndex;
  readonly waiting: { remove(session: Session): void; count(reason: 'pause'): number };
}

/** The link that a relayed client shares with others. */
export interface ProxyLink {
  readonly socket: Socket;
  /** The node at its other end. */
  readonly from: NodeId;
  /** Collects the replies of all its clients for one write. */
  readonly writer: FrameWriter;
  /** Nothing that came over it runs any more, and nothing is sent. */
  readonly isClosed: boolean;
  /** A later link of its node was told the fence. */
  readonly isReplaced: boolean;
  /** Its node has been removed from the group, and so stops without looking for lost replies. */
  readonly isOfRemovedNode: boolean;
  readonly gateway: { readonly port: PortHandler } | null;
  readonly liveness: { withholds(session: Session): boolean };
  flush(): void;
  close(): void;
  /** The bytes of all commands that have arrived behind waiting ones. */
  backlogBytes: number;
  refuse(request: number, status: ProxyReplyHead['status']): void;
}

/** A command, and what its link had last been told when it arrived. */
interface Arrival {
  readonly head: ProxyCommandHead;
  readonly body: Buffer;
  /** Empty if it is the other node's own. */
  readonly user: string;
  readonly observation: number;
  readonly slowFrom: number;
}

/** What a command in a backlog takes besides its body. */
const ARRIVAL_BYTES = 300;
/** The share of its time after which a paused command goes back to its node. */
const PAUSED_SHARE = 0.6;
const MALFORMED = new ErrorReply('ERR malformed command from a proxy');

/** Beyond this backlog, events other than invalidations are dropped. */
const MAX_REPORT_BYTES: number = 8 * 1024 * 1024;

/** A client of another node: its commands arrive in frames, and its replies leave in frames. */
export class ProxiedClient implements Transport, RemoteClient {
  readonly kind = 'proxy';
  readonly session: Session;
  observation = 0;
  hasWaited = false;
  slowFrom: number = Number.POSITIVE_INFINITY;
  header: EntryHeader | null = null;
  /** Its id at the other node. */
  readonly #id: number;
  /** Frames that leave before the next replies, and their bytes. */
  #reports: Uint8Array[] = [];
  #reportBytes = 0;
  /** Frames that leave between them: each behind the replies in the first `after` bytes of the output. */
  #invalidations: { readonly frame: Uint8Array; readonly after: number }[] = [];
  readonly #host: ProxyServerHost;
  readonly #link: ProxyLink;
  /** Requests in the order of the commands, which is the order of the replies. */
  readonly #requests: number[] = [];
  /** For each of them, what was applied when it arrived: its entry, if it gets one, is later. */
  readonly #arrivals: LogIndex[] = [];
  #held: Args | null = null;
  /** The commands behind the held one, or beyond the client's share. */
  readonly #backlog: Queue<Arrival> = new Queue();
  /** A command of this attempt was refused at the end of the backlog, so all that still arrive are. */
  #truncatedAttempt = 0;
  #attempt = 0;
  #term: Term = NO_TERM;
  #deadline = 0;
  #receivedAt = 0;
  /** A command of this attempt was refused, so all later ones are. */
  #refusedAttempt = 0;
  /** The latest attempt in which a write has had no entry, and those of such requests that are unanswered. */
  #attemptWithoutEntry = 0;
  readonly #withoutEntry: Set<number> = new Set();

  constructor(host: ProxyServerHost, link: ProxyLink, id: number) {
    this.#id = id;
    this.#host = host;
    this.#link = link;
    this.session = host.newSession(this, link.gateway?.port);
    this.session.authenticated = true;
    this.session.remote = this;
  }

  get source(): RemoteClient['source'] {
    return { origin: this.#link.from, id: this.#id };
  }

  get host(): string {
    return this.#link.socket.remote.host;
  }

  get isOfAnyGroup(): boolean {
    return this.#link.from >= FIRST_FOREIGN_NODE;
  }

  get confirmsLeader(): boolean {
    const { replica } = this.#host.node;
    if (replica === null || this.isOfAnyGroup || replica.keyspace.level <= SECOND_LEVEL)
      return false;
    return replica.raft.isConfirmedBy(this.#link.from, this.#term);
  }

  idOn(link: object): number {
    return link === this.#link ? this.#id : 0;
  }

  get isAbandoned(): boolean {
    const { isClosed, isReplaced, isOfRemovedNode } = this.#link;
    return (isClosed && !isReplaced) || (isOfRemovedNode && this.session.gone);
  }

  /** The replies of this client's commands that ended at or before this entry have been written. */
  get answeredUpTo(): LogIndex {
    // A command that still blocks is ended by an entry that is not applied yet.
    const isOnlyBlocked = this.#arrivals.length === 1 && this.session.blockedOn !== null;
    return (isOnlyBlocked ? undefined : this.#arrivals[0]) ?? this.#host.applied;
  }

  /** What does not fit behind a waiting command is refused, and its node sends it again later. */
  receive(arrival: Arrival, args: Args): void {
    // Its node has given the waiting command up, and the client has gone on.
    while (this.#held !== null && this.#host.now() > this.#deadline) this.#withdrawHeld();
    const { head, body } = arrival;
    const isFull = this.#link.backlogBytes + body.length > LIMITS.proxiedBytes;
    // Fairness alone is no reason to refuse a command.
    if (isFull) this.proceed(true);
    if (head.attempt === this.#truncatedAttempt) this.#truncate(head);
    else if (this.#backlog.length === 0 && this.#mayRun(isFull)) this.#run(arrival, args);
    else if (isFull) this.#truncate(head);
    else {
      this.#backlog.push(arrival);
      this.#link.backlogBytes += body.length + ARRIVAL_BYTES;
    }
  }

  #truncate({ attempt, request }: ProxyCommandHead): void {
    this.#truncatedAttempt = attempt;
    this.#link.refuse(request, NOT_RUN);
  }

  #takeFromBacklog(): Arrival {
    const arrival = this.#backlog.shift() ?? fail('the backlog has a command');
    this.#link.backlogBytes -= arrival.body.length + ARRIVAL_BYTES;
    assert(this.#link.backlogBytes >= 0, 'the backlogs of a link are counted');
    return arrival;
  }

  #mayRun(ignoresShare: boolean): boolean {
    const { share } = this.session;
    return this.#held === null && (share.hasCredit || ignoresShare || share.check());
  }

  proceed(ignoresShare = false): void {
    if (this.#backlog.length === 0) return;
    const args = new Args();
    while (this.#backlog.length > 0 && !this.#link.isClosed && this.#mayRun(ignoresShare))
      this.#run(this.#takeFromBacklog(), args);
  }

  refuseBacklog(): void {
    while (this.#backlog.length > 0) this.#truncate(this.#takeFromBacklog().head);
  }

  #run({ head, body, user, observation, slowFrom }: Arrival, args: Args): void {
    if (!this.#admits(head)) return;
    const { session } = this;
    session.isNode = user === '';
    if (!session.isNode) session.user = user;
    this.header = headerOf(this.#link.from, head);
    this.observation = observation;
    if (session.mode.seesAllGroups !== ((observation & STANDALONE) !== 0)) session.updateMode();
    this.slowFrom = slowFrom;
    session.db = head.db;
    session.protocol = head.protocol;
    session.commands++;
    session.share.take();
    this.#host.node.replica?.turns.noteInput(session.id, session.pending);
    this.#host.statistics.proxiedCommands++;
    if (parseCommand(body, 0, body.length, args) !== body.length) session.reply(MALFORMED);
    // A 0.1 node wraps the scripts of a restricted user. This node checks that user itself.
    else this.#dispatch(unwrapped(args));
  }

  #dispatch(args: Args): void {
    const before = this.session.lastWrite;
    this.#host.dispatch(this.session, args);
    const index = this.session.lastWrite;
    if ((this.observation & NO_LOOP) === 0 || index <= before) return;
    this.report({ kind: 'proposed', index, term: this.#term });
  }

  report(event: ClientEvent): void {
    if (event.kind === 'invalidation') {
      const after = event.isEarly ? this.session.replies.out.length : Number.POSITIVE_INFINITY;
      this.#invalidations.push({ frame: packEvent(this.#id, event), after });
    } else if (this.#reportBytes + this.#link.socket.buffered < MAX_REPORT_BYTES) {
      const frame = packEvent(this.#id, event);
      this.#reports.push(frame);
      this.#reportBytes += frame.length;
    }
    this.session.host.dirty(this.session);
  }

  /** Whether the command may run: not behind a refused one, not late, and not for another leader. */
  #admits({ request, attempt, term, deadline }: ProxyCommandHead): boolean {
    const isLate = this.#host.now() > deadline;
    this.#attempt = attempt;
    this.#term = term;
    this.#deadline = deadline;
    this.#receivedAt = this.#host.now();
    if (attempt !== this.#refusedAttempt && !isLate && this.#isWelcome()) {
      this.#requests.push(request);
      this.#arrivals.push(this.#host.applied);
      return true;
    }
    const isBehind = attempt === this.#refusedAttempt;
    this.#refusedAttempt = attempt;
    this.#link.refuse(request, isLate || isBehind ? NOT_RUN : NOT_LEADING);
    return false;
  }

  /** A removed node stops at once, and tells its clients TIMEOUT before their deadlines have passed. */
  #isWelcome(): boolean {
    const host = this.#host;
    return host.leads(this.#term) && host.node.replica?.roster.isGone(this.#link.from) !== true;
  }

  needsNoEntry(): void {
    this.#attemptWithoutEntry = this.#attempt;
    // A node of another group counts all its proxied commands itself.
    if (!this.isOfAnyGroup) this.#withoutEntry.add(this.#requests.at(-1) ?? 0);
  }

  get mayAppend(): boolean {
    return this.#attempt !== this.#attemptWithoutEntry;
  }

  bounce(): void {
    this.#refuseDispatched(NOT_RUN);
  }

  handBack(): void {
    this.#refuseDispatched(HANDED_BACK);
  }

  #refuseDispatched(status: ProxyReplyHead['status']): void {
    const request = this.#requests.pop();
    assert(request !== undefined, 'only an admitted command is bounced');
    this.#arrivals.pop();
    this.#refusedAttempt = this.#attempt;
    this.#link.refuse(request, status);
  }

  hold(args: Args): void {
    assert(this.#held === null, 'one command at a time is held');
    this.#held = args.copy();
  }

  release(): void {
    const args = this.#held;
    this.#held = null;
    if (args === null || this.#link.isClosed) return;
    if (!this.#isWelcome()) this.session.reply(NOT_RUN_HERE);
    else if (this.#host.now() > this.#deadline) this.bounce();
    else this.#dispatch(args);
    this.proceed();
  }

  /** A blocking command is its client's last. If it has not begun, it goes back to its node. */
  withdrawLast(): void {
    if (this.#backlog.length > 0) this.refuseBacklog();
    else if (this.#held !== null) this.#withdrawHeld();
  }

  /** A pause may outlast the command's deadline. Its node sends it again with a new one. */
  returnIfPausedLong(): void {
    const waited = this.#host.now() - this.#receivedAt;
    const isLong = waited > PAUSED_SHARE * (this.#deadline - this.#receivedAt);
    if (isLong && this.#held !== null && this.session.waiter?.wait.reason === 'pause')
      this.#withdrawHeld();
  }

  #withdrawHeld(): void {
    this.#held = null;
    this.#host.waiting.remove(this.session);
    this.bounce();
    this.proceed();
  }

  /** Sends each reply as a frame of its own: its end in `out` was noted when it was written. */
  flush(session: Session): void {
    if (session.unsent !== null && this.#link.liveness.withholds(session)) return;
    const { out } = session.replies;
    const { writer } = this.#link;
    const { length } = out;
    if (this.#reports.length > 0) {
      for (const report of this.#reports) writer.add(report);
      this.#reports = [];
      this.#reportBytes = 0;
    }
    let start = 0;
    for (const end of session.replies.takeReplyEnds()) {
      const request = this.#requests.shift();
      if (request === undefined) break;
      this.#arrivals.shift();
      if (this.#invalidations.length > 0) this.#sendInvalidations(start);
      // NOT_RUN_HERE has no bytes.
      const answered = this.#takeStatus(request);
      const status = end === start ? NOT_LEADING : answered;
      if (end === start) this.#refusedAttempt = this.#attempt;
      writer.head(FRAME_PROXY_REPLY, [request, status, this.#host.applied], end - start);
      writer.addPart(out.buffer, start, end);
      start = end;
    }
    if (this.#invalidations.length > 0) this.#sendInvalidations(Number.POSITIVE_INFINITY);
    if (length <= COPIED_BYTES) out.reset();
    else {
      out.release();
      this.#link.flush();
    }
    session.replies.unread = this.#link.socket.buffered;
    session.unsent = null;
    if (length > MAX_UNREAD_REPLY_BYTES) session.replies.drain();
    session.share.flushed();
    this.proceed();
  }

  #takeStatus(request: number): ProxyReplyHead['status'] {
    const { hasWaited } = this;
    this.hasWaited = false;
    if (this.#withoutEntry.size > 0 && this.#withoutEntry.delete(request)) return ANSWERED_AS_READ;
    return hasWaited ? ANSWERED_LATE : ANSWERED;
  }

  #sendInvalidations(upTo: number): void {
    const due = this.#invalidations.filter(({ after }) => after <= upTo);
    if (due.length === 0) return;
    this.#invalidations = this.#invalidations.filter(({ after }) => after > upTo);
    this.#link.writer.add(Buffer.concat(due.map(({ frame }) => frame)));
  }

  close(): void {
    this.#link.close();
  }
}

function headerOf(
  node: NodeId,
  { origin, request, protocol }: ProxyCommandHead,
): EntryHeader | null {
  if (origin === null) return null;
  const header = new EntryHeader();
  header.node = node;
  header.incarnation = origin.incarnation;
  header.sequence = request;
  header.protocol = protocol;
  header.acknowledged = origin.acknowledged;
  header.waited = origin.waited;
  header.timeOffset = origin.timeOffset;
  return header;
}
