import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { type LogIndex, minIndex, type NodeId } from '../../base/ids.ts';
import type { Message } from '../../keyspace/outbox.ts';
import {
  FRAME_ALIVE,
  FRAME_PROXY_CLOCK,
  FRAME_PROXY_CLOSE,
  FRAME_PROXY_COMMAND,
  FRAME_PROXY_FENCE,
  FRAME_PROXY_OBSERVE,
  FRAME_PROXY_PING,
  FRAME_PROXY_REPLY,
  FRAME_PROXY_UNBLOCK,
  FRAME_PROXY_USER,
  type Frame,
  FrameReader,
  frameHead,
} from '../../replica/links/frame.ts';
import { FrameWriter } from '../../replica/links/frame-writer.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import type { Socket } from '../../world/world.ts';
import type { PortHandler } from '../session/port.ts';
import type { PendingReply } from '../session/session.ts';
import { LinkLiveness } from './link-liveness.ts';
import {
  NOT_RUN,
  type ProxyReplyHead,
  packNumbers,
  UNBLOCK_WHYS,
  unpackCommandHead,
  unpackNumbers,
} from './protocol.ts';
import { ProxiedClient, type ProxyLink, type ProxyServerHost } from './proxied-client.ts';

const NO_HEADER = Buffer.alloc(0);

/** What is special about the link of a gateway. */
export interface GatewayEnd {
  /** Serves the sessions of its clients, and refuses what the gateway may not send. */
  readonly port: PortHandler;
  /** Whether one of its clients has subscribed to the message. */
  wants(message: Message): boolean;
}

/** The leader's side of a proxy link: one session for each client of the other node. */
export class ProxyServer implements ProxyLink {
  readonly #host: ProxyServerHost;
  readonly socket: Socket;
  readonly from: NodeId;
  readonly writer: FrameWriter = new FrameWriter();
  readonly liveness: LinkLiveness;
  isClosed = false;
  isReplaced = false;
  isOfRemovedNode = false;
  /** Gets the frames that are not about commands. */
  onOtherFrame: ((frame: Frame) => void) | null = null;
  gateway: GatewayEnd | null = null;
  #isIdle = false;
  /** Called when {@link isClosed} or {@link isIdle} has changed. */
  readonly #onChange: () => void;
  backlogBytes = 0;
  /** Data has arrived that the other side does not know to have arrived. */
  #owesAnswer = false;
  readonly #reader = new FrameReader();
  readonly #clients: Map<number, ProxiedClient> = new Map();
  /** Blocking commands for which {@link interrupt} has appended an entry. */
  readonly #interrupted: WeakSet<PendingReply> = new WeakSet();
  readonly #args = new Args();
  /** See {@link FRAME_PROXY_USER}. */
  #user = '';
  /** See {@link FRAME_PROXY_OBSERVE}. */
  #observation = 0;
  #slowFrom: number = Number.POSITIVE_INFINITY;

  constructor(host: ProxyServerHost, socket: Socket, from: NodeId, onChange: () => void) {
    this.#host = host;
    this.socket = socket;
    this.from = from;
    this.#onChange = onChange;
    this.liveness = new LinkLiveness(host, this);
    this.tellClock();
    const raft = host.node.replica?.raft;
    if (raft?.role === 'leader') {
      this.socket.write(frameHead(FRAME_PROXY_FENCE, packNumbers([raft.term, raft.last]), 0));
    }
  }

  /** Its gateway has nothing under way, and sends nothing for seconds. A command or a probe ends that. */
  get isIdle(): boolean {
    return this.#isIdle;
  }

  set isIdle(isIdle: boolean) {
    this.#isIdle = isIdle;
    // The answer to the frame that makes it idle acknowledges all earlier ones.
    this.#owesAnswer &&= !isIdle;
    this.#onChange();
  }

  flush(): void {
    if (!this.isClosed) this.writer.flush(this.socket);
  }

  /**
   * The replies of all entries up to this one have been given to {@link writer}. A reply can be held back
   * long after its entry is applied: for example, until other groups have a changed script.
   */
  get answeredUpTo(): LogIndex {
    let index = this.#host.applied;
    for (const client of this.#clients.values()) index = minIndex(index, client.answeredUpTo);
    return index;
  }

  close(): void {
    if (!this.isClosed) this.socket.destroy();
    this.isClosed = true;
  }

  /** Commands carry a deadline by this node's clock. */
  tellClock(): void {
    this.socket.write(frameHead(FRAME_PROXY_CLOCK, packNumbers([Math.floor(this.#host.now())]), 0));
  }

  refuse(request: number, status: ProxyReplyHead['status']): void {
    // The command may be late only because the other node's idea of this clock was out of date.
    if (status === NOT_RUN) this.tellClock();
    this.writer.head(FRAME_PROXY_REPLY, [request, status, this.#host.applied], 0);
    this.flush();
  }

  data(chunk: Buffer): void {
    this.#owesAnswer = true;
    if (!this.isClosed) this.liveness.heard();
    this.#reader.push(chunk);
    this.#process();
  }

  /** Waiting commands may get no reply for long. */
  acknowledge(): void {
    if (!this.#owesAnswer) return;
    this.#owesAnswer = false;
    this.socket.write(frameHead(FRAME_ALIVE, NO_HEADER, 0));
  }

  returnPaused(): void {
    if (this.#host.waiting.count('pause') > 0)
      for (const client of this.#clients.values()) client.returnIfPausedLong();
  }

  #process(): void {
    while (!this.isClosed) {
      const frame = this.#reader.next();
      if (frame === null) return;
      if (frame === 'malformed') {
        this.close();
        return;
      }
      if (this.#isIdle && (frame.type === FRAME_PROXY_COMMAND || frame.type === FRAME_ALIVE))
        this.isIdle = false;
      if (frame.type === FRAME_PROXY_COMMAND) this.#command(frame.header, frame.body);
      else if (frame.type === FRAME_PROXY_USER) this.#user = frame.header.latin1Slice();
      else if (frame.type === FRAME_PROXY_OBSERVE) this.#observe(frame.header);
      else if (frame.type === FRAME_PROXY_CLOSE)
        this.#forget(unpackNumbers(frame.header, 1)?.[0] ?? 0);
      else if (frame.type === FRAME_PROXY_UNBLOCK) this.#unblock(frame.header);
      else if (frame.type === FRAME_PROXY_PING) this.liveness.answersPings = true;
      else this.onOtherFrame?.(frame);
    }
  }

  #observe(header: Buffer): void {
    const [observation = 0, slowFrom = this.#slowFrom] = unpackNumbers(header, 2) ?? [];
    this.#observation = observation;
    this.#slowFrom = slowFrom;
  }

  #command(header: Buffer, body: Buffer): void {
    const head = unpackCommandHead(header);
    if (head === null) {
      this.close();
      return;
    }
    let client = this.#clients.get(head.session);
    if (client === undefined) {
      client = new ProxiedClient(this.#host, this, head.session);
      client.session.replies.keepReplyEnds();
      this.#clients.set(head.session, client);
    }
    client.receive(
      { head, body, user: this.#user, observation: this.#observation, slowFrom: this.#slowFrom },
      this.#args,
    );
  }

  /** The waits of a silent node must take nothing. If it lives, it sends those commands again. */
  interruptIfSilent(replica: Replica): void {
    if (this.liveness.tick(replica) && replica.keyspace.level > FIRST_LEVEL)
      this.interrupt(replica);
  }

  /** Only this leader knows which replies it has withheld, so it puts their elements back without delay. */
  interrupt(replica: Replica): void {
    for (const { session } of this.#clients.values()) {
      const pending = session.blockedOn;
      if (pending?.command.kind !== 'write' || !pending.isPatient || this.#interrupted.has(pending))
        continue;
      if (replica.blocked.end(pending.index, 'interrupted')) this.#interrupted.add(pending);
    }
    if (!this.liveness.hasWithheld || !replica.raft.acceptsProposals) return;
    this.close();
    this.requeueWithheld();
  }

  /** The link is closed: puts back the elements whose replies have waited for a sign of life. */
  requeueWithheld(): void {
    for (const session of this.liveness.takeWithheld()) {
      const { unsent } = session;
      session.unsent = null;
      if (unsent !== null) session.host.putBack(unsent.pending, unsent.reply);
    }
  }

  /** Treats the clients that wait in blocking commands as disconnected. Others keep their replies. */
  dropBlocked(): void {
    this.isOfRemovedNode = true;
    for (const [id, { session }] of this.#clients)
      if (session.blockedOn?.isPatient === true) this.#forget(id);
  }

  #forget(id: number): void {
    const client = this.#clients.get(id);
    if (client === undefined) return;
    this.#clients.delete(id);
    client.session.gone = true;
    client.refuseBacklog();
    this.#host.sessionClosed(client.session);
  }

  /** CLIENT UNBLOCK on the other node, or its client has hung up. */
  #unblock(header: Buffer): void {
    const [id = 0, number = 0] = unpackNumbers(header, 2) ?? [];
    this.#clients.get(id)?.withdrawLast();
    const session = this.#clients.get(id)?.session;
    const why = UNBLOCK_WHYS[number];
    if (session === undefined || session.blockedOn === null) return;
    if (why === 'hung-up') {
      session.hasHungUp = true;
      this.#host.endBlocked(session);
    } else if (why !== undefined) this.#host.unblock(session, why);
  }

  drained(): void {
    for (const { session } of this.#clients.values()) session.replies.taken();
  }

  closed(): void {
    this.isClosed = true;
    this.#onChange();
    this.requeueWithheld();
    for (const { session } of this.#clients.values()) {
      session.gone = true;
      this.#host.sessionClosed(session);
    }
    this.#clients.clear();
  }
}
