import { addressText } from '../../../base/address.ts';
import type { HostPort } from '../../../commands/local.ts';
import { encryptsLinks } from '../../../replica/links/peer-link.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { ReplyParser } from '../../../resp/reply-parser.ts';
import type { Socket, Timer } from '../../../world/world.ts';
import type { Shared } from '../../node/shared.ts';
import type { Done } from '../host.ts';
import { isPassing, Locator, login } from './locator.ts';
import { textIn } from './own-commands.ts';

const MAX_CALLS = 10_000;
/** In ms: before another node is tried, after a redirect, and between looks at the timeouts. */
const RETRY_DELAY = 50;
const REDIRECT_DELAY = 2;
const CHECK_INTERVAL = 100;
/** A node gets this many election timeouts to answer, and a millisecond for each of so many bytes. */
const ANSWER_ELECTIONS = 3;
const BYTES_PER_MS = 2000;

const WHO: Buffer = encodeCommand(['RAFT.SLOTS', 'STATE']);

const TOO_MANY = new ErrorReply('TRYAGAIN too many requests are waiting for another group');
const CLOSED = new ErrorReply('TIMEOUT the connection to the other group was closed');

export interface CallOptions {
  /** Milliseconds after which it is no longer repeated. */
  readonly timeout: number;
  /** A connected node may take as long as it likes. */
  readonly isSlow?: boolean;
  /** It is repeated only after a refusal. Such a call must be its client's only one. */
  readonly isOnce?: boolean;
  /**
   * For a command that does not name its receiver: a node is first asked who it is, and gets the command
   * only if it is in this group. Such a call must be its client's only one.
   */
  readonly group?: string | undefined;
}

interface Call {
  readonly bytes: Buffer;
  readonly done: Done;
  readonly deadline: number;
  readonly isSlow: boolean;
  readonly isOnce: boolean;
  readonly group: string | undefined;
}

/**
 * Sends commands to the leader of a group, in order, and repeats them until a leader answers. So they must
 * be idempotent. A call that runs out of time gets a TIMEOUT error, and may still have run.
 */
export class GroupClient {
  readonly #host: Pick<Shared, 'world' | 'settings' | 'now' | 'touch'>;
  readonly #locator: Locator;
  #calls: Call[] = [];
  #socket: Socket | null = null;
  #address: HostPort | undefined;
  #isConnected = false;
  /** Since when the first call has been waiting for this connection. */
  #waitsSince = 0;
  #failure = 'no address is known';
  #timer: Timer | null = null;

  constructor(
    host: Pick<Shared, 'world' | 'settings' | 'now' | 'touch'>,
    addresses: () => readonly HostPort[],
  ) {
    this.#host = host;
    this.#locator = new Locator(addresses);
  }

  get isIdle(): boolean {
    return this.#calls.length === 0;
  }

  get isConnected(): boolean {
    return this.#isConnected;
  }

  call(
    words: readonly (string | Uint8Array)[],
    { timeout, isSlow = false, isOnce = false, group }: CallOptions,
    done: Done,
  ): void {
    if (this.#calls.length >= MAX_CALLS) {
      done(TOO_MANY);
      return;
    }
    const now = this.#host.now();
    if (this.isIdle) this.#waitsSince = now;
    const call = {
      bytes: encodeCommand(words),
      done,
      deadline: now + timeout,
      isSlow,
      isOnce,
      group,
    };
    this.#calls.push(call);
    if (this.#isConnected) this.#socket?.write(call.bytes);
    if (this.#timer === null) this.#check();
  }

  close(): void {
    this.#disconnect();
    this.#timer?.cancel();
    this.#timer = null;
    for (const { done } of this.#calls.splice(0)) done(CLOSED);
  }

  #schedule(delay: number): void {
    this.#timer?.cancel();
    this.#timer = this.#host.world.timers.after(delay, () => {
      this.#timer = null;
      this.#check();
    });
  }

  #check(): void {
    const [first] = this.#calls;
    if (first === undefined) return;
    const now = this.#host.now();
    this.#schedule(CHECK_INTERVAL);
    if (this.#socket === null) {
      this.#expire(now);
      if (!this.isIdle && this.#socket === null) this.#connect();
      return;
    }
    const patience =
      ANSWER_ELECTIONS * this.#host.settings.raftElectionTimeout +
      first.bytes.length / BYTES_PER_MS;
    const isSilent = now - this.#waitsSince > patience && !(first.isSlow && this.#isConnected);
    if (isSilent) this.#fail('no answer');
    else if (this.#locator.hasNews(this.#address)) this.#fail('it no longer leads', REDIRECT_DELAY);
  }

  #expire(now: number): void {
    const late = this.#calls.filter(({ deadline }) => deadline <= now);
    if (late.length === 0) return;
    this.#calls = this.#calls.filter(({ deadline }) => deadline > now);
    const error = new ErrorReply(`TIMEOUT no leader of the group has answered: ${this.#failure}`);
    for (const { done } of late) done(error);
  }

  #connect(): void {
    const { world, settings } = this.#host;
    const address = this.#locator.next();
    this.#address = address;
    if (address === undefined) return;
    this.#waitsSince = this.#host.now();
    const parser = new ReplyParser();
    const auth = login(settings);
    let awaitsLogin = auth !== null;
    const group = this.#calls[0]?.group;
    const { host, port } = address;
    const socket: Socket = world.network.connect(
      { host, port, tls: encryptsLinks(settings) },
      {
        connected: () => {
          if (socket !== this.#socket) return;
          if (auth !== null) socket.write(auth);
          if (group === undefined) this.#sendAll(socket);
          else socket.write(WHO);
        },
        data: (chunk) => {
          parser.push(chunk);
          while (socket === this.#socket) {
            const next = parser.next();
            if (next.kind === 'more') return;
            if (next.kind === 'error') this.#fail(next.text);
            else if (awaitsLogin) this.#loggedIn(next.reply);
            else if (this.#isConnected) this.#answered(next.reply, false);
            else this.#identified(socket, next.reply, group);
            awaitsLogin = false;
          }
        },
        closed: (error) => {
          if (socket === this.#socket) this.#fail(error?.message ?? 'connection closed');
        },
      },
    );
    this.#socket = socket;
  }

  #sendAll(socket: Socket): void {
    this.#isConnected = true;
    socket.writev(this.#calls.map(({ bytes }) => bytes));
  }

  #loggedIn(reply: Reply): void {
    if (isError(reply)) this.#answered(reply, true);
  }

  #identified(socket: Socket, reply: Reply, group: string | undefined): void {
    if (isError(reply)) this.#answered(reply, true);
    else if (groupIn(reply) === group) this.#sendAll(socket);
    else this.#fail(`it is not in group ${group}`);
  }

  /** `isLogin`: the reply is to a command that came ahead of the calls. */
  #answered(reply: Reply, isLogin: boolean): void {
    if (isError(reply) && isPassing(reply.text)) {
      // The call has not run, unless it has only been the login that was refused.
      this.#isConnected &&= isLogin;
      this.#fail(reply.text, this.#locator.refused(reply.text) ? REDIRECT_DELAY : RETRY_DELAY);
      return;
    }
    if (this.#locator.mayBeForeign(reply, this.#address) && isError(reply)) {
      this.#isConnected &&= isLogin;
      this.#fail(reply.text);
      return;
    }
    if (isLogin) {
      this.#isConnected = false;
      this.#fail('login refused');
    }
    this.#waitsSince = this.#host.now();
    this.#calls.shift()?.done(reply);
    this.#host.touch();
  }

  #fail(why: string, delay: number = RETRY_DELAY): void {
    if (this.#address !== undefined) this.#failure = `${addressText(this.#address)}: ${why}`;
    const inDoubt = this.#isConnected && this.#calls[0]?.isOnce === true;
    this.#disconnect();
    this.#schedule(delay);
    if (inDoubt)
      this.#calls.shift()?.done(new ErrorReply(`TIMEOUT no reply from ${this.#failure}`));
  }

  #disconnect(): void {
    const socket = this.#socket;
    this.#socket = null;
    this.#isConnected = false;
    socket?.destroy();
  }
}

/** The group of the node that has given this reply to RAFT.SLOTS STATE. */
function groupIn(reply: Reply): unknown {
  try {
    return JSON.parse(textIn(reply))?.status?.raft?.groupId;
  } catch {
    return undefined;
  }
}
