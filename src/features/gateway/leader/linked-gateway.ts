import { addressText } from '../../../base/address.ts';
import type { CommandTable } from '../../../commands/command-table.ts';
import type { Message } from '../../../keyspace/outbox.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { EncodedReply, type Reply } from '../../../resp/reply.ts';
import type { Core } from '../../../server/feature.ts';
import type { GatewayEnd, ProxyServer } from '../../../server/proxy/server.ts';
import { decoded } from '../../../server/session/decoded.ts';
import type { PortHandler } from '../../../server/session/port.ts';
import type { Session } from '../../../server/session/session.ts';
import type { GatewayStatus } from '../../../status/types.ts';
import { FRAME_ASK, type GatewayReport } from '../protocol.ts';
import { type Login, refusalFor } from './permissions.ts';
import { GatewaySubscribers } from './subscribers.ts';

/** Milliseconds after which a gateway that has not answered a question is left out. */
const ANSWER_TIMEOUT = 1000;
/** A gateway that leaves so many bytes unread is disconnected. It is told everything anew later. */
const MAX_BACKLOG: number = 256 * 1024 * 1024;

type Parts = Pick<Core, 'world' | 'table' | 'access' | 'pubsub' | 'standalone' | 'now'>;

/** One gateway, as the leader at the other end of its link sees it. */
export class LinkedGateway implements GatewayEnd {
  readonly #host: Parts;
  readonly link: ProxyServer;
  readonly port: PortHandler;
  readonly subscribers: GatewaySubscribers;
  report: GatewayReport | null = null;
  readonly #user: string;
  readonly #since: number;
  readonly #questions: Map<number, (reply: Reply | undefined) => void> = new Map();
  #asked = 0;

  constructor(host: Parts, link: ProxyServer, user: string) {
    this.#host = host;
    this.link = link;
    this.#user = user;
    this.#since = host.now();
    this.subscribers = new GatewaySubscribers(host.pubsub.subscriptions);
    const login: Login = {
      name: user,
      get user() {
        return host.access.find(user);
      },
    };
    this.port = relayPort(host, host.table, login);
  }

  get isHome(): boolean {
    return this.report?.isHome === true && !this.link.isClosed;
  }

  wants(message: Message): boolean {
    return this.subscribers.wants(message);
  }

  send(type: number, numbers: readonly number[], body: Buffer): void {
    const { link } = this;
    if (link.socket.buffered > MAX_BACKLOG) link.close();
    if (link.isClosed) return;
    link.writer.head(type, numbers, body.length);
    link.writer.add(body);
    link.flush();
  }

  /** Runs a command about clients there. `done` gets undefined if the gateway does not answer. */
  ask(words: readonly string[], done: (reply: Reply | undefined) => void): void {
    const number = ++this.#asked;
    const timer = this.#host.world.timers.after(ANSWER_TIMEOUT, () => this.answered(number, null));
    this.#questions.set(number, (reply) => {
      timer.cancel();
      done(reply);
    });
    this.send(FRAME_ASK, [number], encodeCommand(words));
  }

  answered(number: number, body: Buffer | null): void {
    const done = this.#questions.get(number);
    this.#questions.delete(number);
    done?.(body === null ? undefined : decoded(new EncodedReply(body)));
  }

  status(): GatewayStatus {
    const { version = '', port = 0, clients = 0 } = this.report ?? {};
    return {
      address: addressText({ host: this.link.socket.remote.host, port }),
      version,
      user: this.#user,
      clients,
      connectedSeconds: Math.floor((this.#host.now() - this.#since) / 1000),
    };
  }
}

/** The local commands that a gateway relays see the cluster as on the standalone port. */
function relayPort({ standalone }: Parts, table: CommandTable, login: Login): PortHandler {
  return {
    role: 'client',
    table,
    renames: null,
    answersStrangers: false,
    isPublic: () => false,
    refusal: (command, args) => refusalFor(table, login, command, args),
    localContext: (session) => standalone.contextFor(session as Session),
    subscribersElsewhere: () => null,
    unsubscribe: () => {},
  };
}
