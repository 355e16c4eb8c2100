import type { Words } from '../../../client/connection.ts';
import type { HostPort } from '../../../commands/local.ts';
import { encryptsLinks } from '../../../replica/links/peer-link.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import type { Reply } from '../../../resp/reply.ts';
import { ReplyParser } from '../../../resp/reply-parser.ts';
import type { Socket, Timer } from '../../../world/world.ts';
import type { Shared } from '../../node/shared.ts';

const MAX_PORT = 65535;
/** Longer delays overflow a timer. */
const MAX_TIMEOUT = 2 ** 31 - 1;

/** Gets fewer replies than there were commands if the connection has failed. */
type Answered = (replies: readonly Reply[]) => void;

/** A connection to the server that keys migrate to. */
export class Target {
  readonly #host: Pick<Shared, 'world' | 'settings' | 'touch'>;
  readonly #address: HostPort;
  #timeout: number;
  readonly #parser: ReplyParser = new ReplyParser();
  #socket: Socket | null = null;
  #timer: Timer | null = null;
  #request: { readonly count: number; readonly replies: Reply[]; readonly done: Answered } | null =
    null;
  #isClosed = false;
  #repeatable: Buffer | null = null;
  /** It has been idle, and the server may have closed it just now. */
  #isReused = false;
  hasConnected = false;

  /** `timeout`: milliseconds for which the server may neither read nor answer. */
  constructor(
    host: Pick<Shared, 'world' | 'settings' | 'touch'>,
    address: HostPort,
    timeout: number,
  ) {
    this.#host = host;
    this.#address = address;
    this.#timeout = timeout;
  }

  get isOpen(): boolean {
    return this.#socket !== null;
  }

  /** The next commands must be idempotent: they alone may be sent again, over a new connection. */
  reuse(timeout: number): void {
    this.#timeout = timeout;
    this.#isReused = true;
  }

  /** One call at a time. */
  send(commands: readonly Words[], done: Answered): void {
    const { host, port } = this.#address;
    if (
      commands.length === 0 ||
      this.#isClosed ||
      host === '' ||
      !(port >= 1 && port <= MAX_PORT)
    ) {
      done([]);
      return;
    }
    this.#request = { count: commands.length, replies: [], done };
    const bytes = Buffer.concat(commands.map((words) => encodeCommand(words)));
    if (this.#isReused) this.#repeatable = bytes;
    this.#isReused = false;
    if (this.#socket === null) this.#connect(bytes);
    else this.#socket.write(bytes);
    this.#wait();
  }

  #connect(bytes: Buffer): void {
    const { world, settings } = this.#host;
    const { host, port } = this.#address;
    this.#socket = world.network.connect(
      { host, port, tls: encryptsLinks(settings) },
      {
        connected: () => {
          this.hasConnected = true;
          this.#socket?.write(bytes);
          if (!this.#isClosed) this.#wait();
        },
        data: (chunk) => this.#read(chunk),
        closed: () => this.#closedByServer(),
      },
    );
  }

  #closedByServer(): void {
    const bytes = this.#repeatable;
    this.#repeatable = null;
    if (bytes === null || this.#isClosed) this.close();
    else this.#connect(bytes);
  }

  #wait(): void {
    const unsent = this.#socket?.buffered ?? 0;
    this.#timer?.cancel();
    this.#timer = this.#host.world.timers.after(Math.min(this.#timeout, MAX_TIMEOUT), () => {
      if ((this.#socket?.buffered ?? 0) < unsent) this.#wait();
      else this.close();
    });
  }

  #read(chunk: Buffer): void {
    const request = this.#request;
    if (request === null) {
      this.close();
      return;
    }
    this.#repeatable = null;
    this.#parser.push(chunk);
    this.#wait();
    while (request.replies.length < request.count) {
      const next = this.#parser.next();
      if (next.kind === 'error') this.close();
      if (next.kind !== 'reply') return;
      request.replies.push(next.reply);
    }
    this.#finish();
  }

  #finish(): void {
    const request = this.#request;
    this.#request = null;
    this.#timer?.cancel();
    request?.done(request.replies);
    this.#host.touch();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#socket?.destroy();
    this.#socket = null;
    this.#finish();
  }
}
