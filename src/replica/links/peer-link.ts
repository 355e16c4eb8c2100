import { type FeatureLevel, FIRST_LEVEL } from '../../base/feature-level.ts';
import type { MonotonicMs, NodeId } from '../../base/ids.ts';
import type { Message } from '../../raft/message.ts';
import { encodeCommand } from '../../resp/command-encoder.ts';
import type { Address, Socket, Timer, World } from '../../world/world.ts';
import { type Frame, FrameReader } from './frame.ts';
import { FrameWriter } from './frame-writer.ts';
import {
  type Greeting,
  isProofOfCalled,
  levelOfChallenge,
  levelRefusal,
  newChallenge,
  type PeerHello,
  type PeerKeys,
  proofsOfCaller,
} from './handshake.ts';

/** As INFO shows it. */
export type LinkState = 'disconnected' | 'connecting' | 'connected' | 'connect_error';

export interface LinkSettings {
  readonly raftReconnectInterval: number;
  readonly raftConnectionTimeout: number;
  readonly raftElectionTimeout: number;
  /** Three names of one switch: see {@link encryptsLinks}. */
  readonly raftTlsEnabled: boolean;
  readonly tlsCluster: boolean;
  readonly tlsReplication: boolean;
}

/** Whether connections to other nodes are encrypted. */
export function encryptsLinks(settings: LinkSettings): boolean {
  return settings.raftTlsEnabled || settings.tlsCluster || settings.tlsReplication;
}

/** What a link needs from the world; it can be opened in any thread. */
export type LinkWorld = Pick<World, 'clock' | 'network' | 'random' | 'timers'>;

export interface LinkEvents {
  up(link: PeerLink): void;
  /** Frames that the other side has not received yet are lost. */
  down(link: PeerLink): void;
  frame(link: PeerLink, frame: Frame): void;
  /** The other side says that this node is no longer a member. */
  refusedAsRemoved(link: PeerLink): void;
  log(text: string): void;
  /** The other side answers, but rejects this node: an operator must look into it. */
  refused(text: string): void;
}

const MAX_HANDSHAKE_BYTES = 4096;
/**
 * In ms, or as a fraction of the election timeout if that is more: a connection not established by
 * then is tried again. The system repeats a lost request only after 1, 3, 7 … seconds, so nodes
 * would not find each other until long after an outage.
 */
const CONNECT_PATIENCE = 700;
const CONNECT_PATIENCE_FRACTION = 0.7;

export function connectPatience({
  raftConnectionTimeout,
  raftElectionTimeout,
}: LinkSettings): number {
  const patience = Math.max(CONNECT_PATIENCE, raftElectionTimeout * CONNECT_PATIENCE_FRACTION);
  return Math.min(patience, raftConnectionTimeout);
}

/** In ms, until a node that is back is connected: a lost attempt, the pause, and the handshake. */
export function reconnectTime(settings: LinkSettings): number {
  return connectPatience(settings) + 2 * settings.raftReconnectInterval;
}

/**
 * A connection from this node to another: first as a client (see {@link PeerHello}), then as a
 * stream of frames. Reconnects until closed.
 */
export class PeerLink {
  readonly id: NodeId;
  readonly purpose: PeerHello['purpose'];
  address: Address;
  state: LinkState = 'disconnected';
  /** The highest feature level of the peer's build, as of the last handshake. */
  level: FeatureLevel = FIRST_LEVEL;
  connectErrors = 0;
  connects = 0;
  lastConnectedAt: MonotonicMs | null = null;
  /** When the first message was sent since the other side was last heard; null: none was. */
  unansweredSince: MonotonicMs | null = null;
  readonly #world: LinkWorld;
  readonly #settings: LinkSettings;
  readonly #events: LinkEvents;
  readonly #hello: () => PeerHello;
  readonly #keys: () => PeerKeys;
  readonly #requiredLevel: () => FeatureLevel;
  readonly #locate: () => Address | undefined;
  #socket: Socket | null = null;
  #timer: Timer | null = null;
  #handshake = '';
  #lastRefusal = '';
  #greeting: Greeting = { text: '', challenge: '', binding: '' };
  #reader = new FrameReader();
  #writer = new FrameWriter();
  #closed = false;
  #isEncrypted = false;

  constructor(setup: {
    readonly id: NodeId;
    readonly purpose: PeerHello['purpose'];
    readonly address: Address;
    readonly world: LinkWorld;
    readonly settings: LinkSettings;
    readonly events: LinkEvents;
    readonly hello: () => PeerHello;
    readonly keys: () => PeerKeys;
    /** A peer that lacks this level is refused, since it could not apply what it is sent. */
    readonly requiredLevel?: () => FeatureLevel;
    /** Where the peer is now. It may move while this link tries to connect. */
    readonly locate?: () => Address | undefined;
  }) {
    this.id = setup.id;
    this.purpose = setup.purpose;
    this.address = setup.address;
    this.#world = setup.world;
    this.#settings = setup.settings;
    this.#events = setup.events;
    this.#hello = setup.hello;
    this.#keys = setup.keys;
    this.#requiredLevel = setup.requiredLevel ?? (() => FIRST_LEVEL);
    this.#locate = setup.locate ?? (() => undefined);
    this.#connect();
  }

  get connected(): boolean {
    return this.state === 'connected';
  }

  /** Bytes sent that have not left this node yet. */
  get buffered(): number {
    return this.#socket?.buffered ?? 0;
  }

  #connect(): void {
    this.state = 'connecting';
    this.#handshake = '';
    this.#reader = new FrameReader();
    this.#isEncrypted = encryptsLinks(this.#settings);
    this.address = this.#locate() ?? this.address;
    const to = { ...this.address, tls: this.#isEncrypted };
    const socket: Socket = this.#world.network.connect(to, {
      // The handshake needs the peer's thread, which may be slow although its machine answers.
      reached: () => this.#giveUpAfter(this.#settings.raftConnectionTimeout),
      connected: () => this.#greet(),
      data: (chunk) => this.#receive(chunk),
      closed: (error) => {
        if (this.#socket === socket) this.#lost(error);
      },
    });
    this.#socket = socket;
    this.#giveUpAfter(connectPatience(this.#settings));
  }

  #giveUpAfter(patience: number): void {
    this.#timer?.cancel();
    this.#timer = this.#world.timers.after(patience, () => {
      this.#timer = null;
      this.#drop(new Error('connection timeout'));
    });
  }

  #greet(): void {
    this.#giveUpAfter(this.#settings.raftConnectionTimeout);
    const security = this.#socket?.security ?? null;
    const hello = {
      ...this.#hello(),
      nonce: newChallenge(this.#world.random),
      ...(security !== null && { isSecure: true }),
    };
    const binding = security?.binding ?? '';
    this.#greeting = { text: JSON.stringify(hello), challenge: '', binding };
    this.#say(this.#greeting.text);
  }

  #say(...words: readonly string[]): void {
    this.#socket?.write(
      encodeCommand(['RAFT.PEER', ...words.map((word) => Buffer.from(word, 'utf8'))]),
    );
  }

  #receive(chunk: Buffer): void {
    if (this.state === 'connected') {
      this.unansweredSince = null;
      this.#reader.push(chunk);
      this.#readFrames();
      return;
    }
    this.#handshake += chunk.latin1Slice(0, chunk.length);
    while (this.state === 'connecting') {
      const end = this.#handshake.indexOf('\r\n');
      if (end < 0) {
        if (this.#handshake.length > MAX_HANDSHAKE_BYTES)
          this.#drop(new Error('invalid handshake reply'));
        return;
      }
      const line = this.#handshake.slice(0, end);
      this.#handshake = this.#handshake.slice(end + 2);
      this.#answered(line);
    }
  }

  /** Handles one line of the handshake. */
  #answered(line: string): void {
    const isProven = this.#greeting.challenge !== '';
    if (line === '+OK' && isProven) {
      this.#established();
    } else if (line.startsWith('+CHALLENGE ') && !isProven) {
      this.#prove(line.split(' '));
    } else {
      // Only a node that has proved its membership can deny that of this one.
      if (line.startsWith('-REMOVED') && isProven) this.#events.refusedAsRemoved(this);
      // A node that is about to join has no cluster yet: that will pass.
      else if (!line.startsWith('-NOCLUSTER')) this.#tellRefusal(line.slice(1));
      this.#drop(new Error(`refused: ${line.slice(1)}`));
    }
  }

  #prove([, challenge = '', proof = '']: readonly string[]): void {
    const greeting = { ...this.#greeting, challenge };
    const keys = this.#keys();
    const reason = isProofOfCalled(keys.secret, greeting, proof)
      ? levelRefusal(this.id, challenge, this.#requiredLevel())
      : 'the peer failed to prove the cluster secret';
    if (reason === null) {
      this.level = levelOfChallenge(challenge);
      this.#greeting = greeting;
      this.#say(...proofsOfCaller(keys, greeting));
      return;
    }
    this.#tellRefusal(reason);
    this.#drop(new Error(reason));
  }

  /** Once per reason: the next attempt will hardly end differently. */
  #tellRefusal(reason: string): void {
    if (reason === this.#lastRefusal) return;
    this.#lastRefusal = reason;
    const { host, port } = this.address;
    this.#events.refused(`link to node ${this.id} (${host}:${port}) refused: ${reason}`);
  }

  #established(): void {
    this.#lastRefusal = '';
    this.state = 'connected';
    this.unansweredSince = null;
    this.connects++;
    this.lastConnectedAt = this.#world.clock.monotonic();
    this.#timer?.cancel();
    this.#timer = null;
    const rest = Buffer.from(this.#handshake, 'latin1');
    this.#handshake = '';
    this.#events.up(this);
    if (rest.length > 0) {
      this.#reader.push(rest);
      this.#readFrames();
    }
  }

  #readFrames(): void {
    for (;;) {
      const frame = this.#reader.next();
      if (frame === null) return;
      if (frame === 'malformed') {
        this.#drop(new Error('malformed frame'));
        return;
      }
      this.#events.frame(this, frame);
    }
  }

  /** Queues the pieces of a frame for {@link flush}; false if there is no connection. */
  send(pieces: readonly Uint8Array[]): boolean {
    if (this.state !== 'connected') return false;
    this.unansweredSince ??= this.#world.clock.monotonic();
    for (const piece of pieces) this.#writer.add(piece);
    return true;
  }

  /** The same for a frame whose header is a list of packed numbers. */
  sendFrame(type: number, numbers: readonly number[], ...body: [] | [Uint8Array]): boolean {
    if (this.state === 'connected') this.#writer.head(type, numbers, body[0]?.length ?? 0);
    return this.send(body);
  }

  /** The same for a message of the core; with `entries` and the chain before them for an append. */
  sendMessage(message: Message, previousChain: number, entries: readonly Uint8Array[]): void {
    if (this.state !== 'connected') return;
    let bytes = 0;
    for (const piece of entries) bytes += piece.length;
    this.#writer.message(message, previousChain, bytes);
    this.send(entries);
  }

  /** Sends all queued frames in one write. */
  flush(): void {
    if (this.#socket !== null) this.#writer.flush(this.#socket);
  }

  /** Since it was opened, it was decided that links are encrypted, or no more. */
  get isOutdated(): boolean {
    return this.#isEncrypted !== encryptsLinks(this.#settings);
  }

  /** Drops the connection, if there is one, and opens another. */
  renew(why: string): void {
    if (this.state === 'connected') this.#drop(new Error(why));
  }

  #drop(error: Error): void {
    const socket = this.#socket;
    this.#lost(error);
    socket?.destroy();
  }

  #lost(error: Error | null): void {
    const wasUp = this.state === 'connected';
    this.#socket = null;
    this.#writer = new FrameWriter();
    this.#timer?.cancel();
    this.#timer = null;
    if (wasUp) {
      this.state = 'disconnected';
    } else {
      this.state = 'connect_error';
      this.connectErrors++;
    }
    if (this.#closed) return;
    const reason = error === null ? 'connection closed by peer' : error.message;
    if (wasUp || this.connectErrors === 1) {
      this.#events.log(
        `link to node ${this.id} (${this.address.host}:${this.address.port}): ${reason}`,
      );
    }
    if (wasUp) this.#events.down(this);
    if (this.#closed) return;
    this.#timer = this.#world.timers.after(this.#settings.raftReconnectInterval, () => {
      this.#timer = null;
      this.#connect();
    });
  }

  /** Sends what is queued, then closes for good. */
  close(): void {
    this.flush();
    this.#finish()?.end();
  }

  /** Closes for good; what the other side has not received yet never arrives. */
  abort(): void {
    this.#finish()?.reset();
  }

  #finish(): Socket | null {
    const socket = this.#socket;
    this.#closed = true;
    this.#timer?.cancel();
    this.#socket = null;
    this.#writer = new FrameWriter();
    this.state = 'disconnected';
    return socket;
  }
}
