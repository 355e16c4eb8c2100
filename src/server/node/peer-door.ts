import { unreachable } from '../../base/assert.ts';
import type { NodeId } from '../../base/ids.ts';
import { Malformed, readPeerJson } from '../../base/peer-json/read.ts';
import { WITNESS_TEXT } from '../../base/protocol-texts.ts';
import { DEFERRED, type Deferred } from '../../commands/local.ts';
import {
  type Greeting,
  helloNode,
  levelRefusal,
  newChallenge,
  type PeerHello,
  proofOfCalled,
  proofOfCaller,
  proofOfPassword,
} from '../../replica/links/handshake.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply, isError, type Reply, SimpleString } from '../../resp/reply.ts';
import { isSameProof } from '../../world/proof.ts';
import type { Socket } from '../../world/world.ts';
import { JOINING, NO_CLUSTER, NOAUTH } from '../errors.ts';
import type { Connection, Upgraded } from '../session/connection.ts';
import type { Session } from '../session/session.ts';
import type { Bootstrap } from './bootstrap/bootstrap.ts';
import type { CopyGuard } from './copies/copy-guard.ts';
import type { Inquiry } from './copies/inquiry.ts';
import type { Node } from './node.ts';
import { LifeInbound, PeerInbound } from './peer-inbound.ts';
import type { Shared } from './shared.ts';

const NO_GREETING = new ErrorReply('ERR peer authentication before hello');
const OTHER_CLUSTER = new ErrorReply('ERR this node belongs to another cluster');
const UNPROVEN = new ErrorReply('ERR you do not know the secret of this cluster');
const WRONG_PASSWORD = new ErrorReply('WRONGPASS raft.cluster-password differs between the nodes');
const REMOVED = new ErrorReply('REMOVED not a member any more');
/** Callers do not log NOCLUSTER: the leader is about to replace the witness. */
const NOT_HOSTED = new ErrorReply('NOCLUSTER this server hosts no such witness');
const NO_PROXYING = new ErrorReply(`ERR ${WITNESS_TEXT} runs no commands`);
const NO_CONNECTION = new ErrorReply('ERR a peer needs a connection of its own');

type ReceivedHello = PeerHello & { readonly nonce: string; readonly inquiry?: Inquiry };

/** Another node's greeting, validated; or what is wrong with it. */
function readHello(text: string): ReceivedHello | ErrorReply {
  const hello = readPeerJson<ReceivedHello>('hello', text);
  return hello instanceof Malformed ? new ErrorReply(`ERR ${hello.describe('hello')}`) : hello;
}

/** A greeting, and the node of this server that it is for. */
interface Call {
  readonly hello: ReceivedHello;
  readonly node: Node;
}

type Parts = Pick<
  Shared,
  'world' | 'settings' | 'logger' | 'events' | 'node' | 'clients' | 'services'
> & {
  readonly admin: { readonly bootstrap: Bootstrap };
  readonly copies: CopyGuard;
  readonly proxyLinks: { open(socket: Socket, from: NodeId): Upgraded };
  readonly status: { accept(socket: Socket, isForThisNode: boolean): Upgraded };
};

/** Lets other nodes in: RAFT.PEER, as {@link PeerHello} describes. Without a proof no link is opened. */
export class PeerDoor {
  readonly #server: Parts;
  /** Sessions that were challenged and have not answered yet. */
  readonly #greetings: WeakMap<Session, Greeting & Call> = new WeakMap();
  /** Inbound consensus and priority links. */
  readonly #inbound: Set<PeerInbound> = new Set();

  constructor(server: Parts) {
    this.#server = server;
    server.events.pulse.add(() => this.#acknowledge());
  }

  accept(session: Session, words: readonly string[]): Reply | Deferred {
    const [first = '', second] = words;
    return second === undefined
      ? this.#challenge(session, first)
      : this.#admit(session, first, second);
  }

  #challenge(session: Session, text: string): Reply {
    const hello = readHello(text);
    if (isError(hello)) return session.authenticated ? hello : NOAUTH;
    const { services, copies } = this.#server;
    const guard = services.witnesses?.copyGuardOf(hello.clusterId, hello.to) ?? copies;
    const finding = hello.inquiry && guard.answer(hello, hello.inquiry);
    if (finding) return finding;
    const node = this.#nodeFor(hello);
    if (node === undefined) return NOT_HOSTED;
    const { member: replica, state } = node;
    if (hello.clusterId !== replica?.clusterId) this.#server.admin.bootstrap.guard.called(hello);
    if (replica === null) return state === 'joining' ? JOINING : NO_CLUSTER;
    if (hello.clusterId !== replica.clusterId) return OTHER_CLUSTER;
    if (hello.to !== replica.self) {
      return new ErrorReply(`ERR node id mismatch: expected ${hello.to}, this is ${replica.self}`);
    }
    const challenge = newChallenge(this.#server.world.random);
    const security = this.#server.clients.get(session.id)?.socket.security ?? null;
    // Behind a proxy that decrypts, a plain greeting may arrive on an encrypted connection.
    const binding = hello.isSecure === true ? (security?.binding ?? 'none') : '';
    const greeting = { text, challenge, hello, node, binding };
    this.#greetings.set(session, greeting);
    const proof = proofOfCalled(replica.keys().secret, greeting);
    return new SimpleString(`CHALLENGE ${challenge} ${proof}`);
  }

  /** The server's own node, or a witness that it hosts. */
  #nodeFor({ clusterId, to, isForHosted }: PeerHello): Node | undefined {
    const hosted = this.#server.services.witnesses?.nodeOf(clusterId);
    if (hosted?.member?.self === to) return hosted;
    return isForHosted === true ? undefined : this.#server.node;
  }

  /** Closes the links to a hosted witness that has stopped. */
  closeLinksTo(node: Node): void {
    for (const link of this.#inbound) if (link.node === node) link.close();
  }

  #admit(session: Session, proof: string, ofPassword: string): Reply | Deferred {
    const greeting = this.#greetings.get(session);
    this.#greetings.delete(session);
    if (greeting === undefined || greeting.node !== this.#nodeFor(greeting.hello))
      return NO_GREETING;
    const replica = greeting.node.member;
    if (replica === null) return NO_GREETING;
    const { secret } = replica.keys();
    if (!isSameProof(proof, proofOfCaller(secret, greeting))) return UNPROVEN;
    const { raftClusterPassword, requirepass, masteruser, masterauth } = this.#server.settings;
    const password = raftClusterPassword || requirepass;
    const proves = (known: string): boolean =>
      isSameProof(ofPassword, proofOfPassword({ secret, password: known }, greeting));
    // Nodes that log in as a user of their own prove that user's password.
    const hasNodeUser = raftClusterPassword === '' && masteruser !== '' && masterauth !== '';
    const isProven =
      password === '' || session.isNode || proves(password) || (hasNodeUser && proves(masterauth));
    if (!isProven) return WRONG_PASSWORD;
    return this.#welcome(session, greeting, replica);
  }

  #welcome(session: Session, call: Call, replica: Replica): Reply | Deferred {
    const { hello } = call;
    if (hello.purpose === 'proxy' && replica.isWitness) return NO_PROXYING;
    if (replica.roster.isGone(helloNode(hello))) return REMOVED;
    const tooOld = levelRefusal(helloNode(hello), hello.nonce, replica.levels.required);
    if (tooOld !== null) return new ErrorReply(`ERR ${tooOld}`);
    const connection = this.#server.clients.get(session.id);
    if (connection === undefined) return NO_CONNECTION;
    if (hello.purpose === 'consensus') {
      const refusal = replica.roster.met(hello);
      if (refusal !== null) return new ErrorReply(`ERR ${refusal}`);
    }
    connection.session.replies.out.raw(Buffer.from('+OK\r\n', 'latin1'));
    connection.flush(connection.session);
    this.#server.clients.remove(connection);
    const link = this.#inboundLink(call, connection);
    const { meter } = this.#server.world;
    connection.upgrade({
      data: (chunk) => {
        const mark = meter?.begin();
        link.data(chunk);
        meter?.end('replication', mark);
      },
      drained: () => link.drained(),
      closed: () => link.closed(),
    });
    return DEFERRED;
  }

  /** Takes over a connection that another node has opened. */
  #inboundLink({ hello, node }: Call, connection: Connection): Upgraded {
    const { logger, proxyLinks } = this.#server;
    const { socket } = connection;
    const receiver = node.member?.snapshots.receiver;
    switch (hello.purpose) {
      case 'proxy':
        return proxyLinks.open(socket, helloNode(hello));
      case 'snapshot':
        if (receiver !== undefined) return receiver.accept(hello, socket);
        break;
      case 'life':
        return new LifeInbound(node, hello, socket);
      case 'status':
        return this.#server.status.accept(socket, node === this.#server.node);
      case 'consensus':
      case 'priority':
        break;
      default:
        unreachable(hello.purpose);
    }
    // What is still in an older one would arrive behind what this one brings.
    for (const older of this.#inbound) {
      const isSame = older.from === helloNode(hello) && older.purpose === hello.purpose;
      if (older.node === node && isSame) older.close();
    }
    const close = (): void => connection.close();
    const closed = (): void => void this.#inbound.delete(link);
    const link: PeerInbound = new PeerInbound({ hello, node, logger, socket, close, closed });
    this.#inbound.add(link);
    return link;
  }

  /** Called periodically: tells the other nodes that their messages arrive. */
  #acknowledge(): void {
    for (const link of this.#inbound) link.acknowledge();
  }
}
