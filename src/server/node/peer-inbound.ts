import type { NodeId } from '../../base/ids.ts';
import type { Logger } from '../../base/logger.ts';
import { FRAME_ALIVE, FrameReader, frameHead } from '../../replica/links/frame.ts';
import { helloNode, type PeerHello } from '../../replica/links/handshake.ts';
import type { Socket } from '../../world/world.ts';
import type { Node } from './node.ts';

const NO_HEADER = Buffer.alloc(0);

export interface PeerInboundSetup {
  readonly hello: PeerHello;
  readonly node: Node;
  readonly socket: Socket;
  readonly logger: Logger;
  readonly close: () => void;
  /** The link has closed. */
  readonly closed: () => void;
}

/** A link on which another node sends its consensus messages, or copies of the urgent ones. */
export class PeerInbound {
  readonly #setup: PeerInboundSetup;
  readonly from: NodeId;
  readonly purpose: PeerHello['purpose'];
  readonly #reader = new FrameReader();
  /** Data has arrived that the other side does not know to have arrived. */
  #owesAnswer = false;
  #isNew = true;

  constructor(setup: PeerInboundSetup) {
    this.#setup = setup;
    this.from = helloNode(setup.hello);
    this.purpose = setup.hello.purpose;
  }

  /** The node of this server that it leads to. */
  get node(): Node {
    return this.#setup.node;
  }

  close(): void {
    this.#setup.close();
  }

  data(chunk: Buffer): void {
    this.#owesAnswer = true;
    this.#reader.push(chunk);
    const { member: replica } = this.#setup.node;
    const isUrgent = replica !== null && (!replica.isLeader || replica.turns.hasLoneClient);
    const turns = isUrgent ? replica.turns : undefined;
    turns?.beginUrgent();
    if (this.#isNew && this.purpose === 'consensus') replica?.connectedFrom(this.from);
    this.#isNew = false;
    this.#readFrames();
    turns?.endUrgent();
  }

  #readFrames(): void {
    const { node, logger, close } = this.#setup;
    for (;;) {
      const frame = this.#reader.next();
      if (frame === null) break;
      if (frame === 'malformed') {
        logger.warning(`node ${this.from} sent a malformed frame`);
        close();
        return;
      }
      const isValid =
        this.purpose === 'priority'
          ? node.member?.receiveCopy(this.from, frame)
          : node.member?.receive(this.from, frame);
      if (isValid === false) {
        close();
        return;
      }
    }
    if (this.#reader.isWaiting) node.member?.receivingFrom(this.from);
  }

  /** Consensus replies travel over this node's own link, so they prove nothing about this one. */
  acknowledge(): void {
    if (!this.#owesAnswer) return;
    this.#owesAnswer = false;
    this.#setup.socket.write(frameHead(FRAME_ALIVE, NO_HEADER, 0));
  }

  drained(): void {}

  closed(): void {
    this.#setup.closed();
  }
}

/** A link on which another node proves that it is alive, see {@link ProofOfLife}; each frame is echoed. */
export class LifeInbound {
  readonly #node: Node;
  readonly #from: NodeId;
  readonly #socket: Socket;
  readonly #reader = new FrameReader();

  constructor(node: Node, hello: PeerHello, socket: Socket) {
    this.#node = node;
    this.#from = helloNode(hello);
    this.#socket = socket;
  }

  data(chunk: Buffer): void {
    this.#reader.push(chunk);
    for (let frame = this.#reader.next(); frame !== null; frame = this.#reader.next()) {
      if (frame === 'malformed' || frame.type !== FRAME_ALIVE) {
        this.#socket.destroy();
        return;
      }
      if (frame.header[0] === 1) this.#node.member?.busy(this.#from);
      this.#socket.write(frameHead(FRAME_ALIVE, frame.header, 0));
    }
  }

  drained(): void {}

  closed(): void {}
}
