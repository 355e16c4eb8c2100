import type { Args } from '../../resp/args.ts';
import type { Reply } from '../../resp/reply.ts';
import type { Session, Transport } from './session.ts';

export interface OwnSessionHost {
  newSession(transport: Transport): Session;
  /** Runs one of this node's own commands, past all gates. */
  dispatchOwn(session: Session, args: Args, receive: (reply: Reply) => void): void;
}

/** Sends this node's own commands where those of clients go, one at a time. */
export class OwnSession implements Transport {
  readonly kind = 'own';
  readonly #host: OwnSessionHost;
  readonly #receive: (reply: Reply) => void;
  #session: Session | null = null;
  #held: Args | null = null;

  constructor(host: OwnSessionHost, receive: (reply: Reply) => void) {
    this.#host = host;
    this.#receive = receive;
  }

  run(args: Args, db = 0): void {
    this.#session ??= this.#host.newSession(this);
    this.#session.isNode = true;
    this.#session.db = db;
    this.#session.commands++;
    this.#host.dispatchOwn(this.#session, args, this.#receive);
  }

  hold(args: Args): void {
    this.#held = args.copy();
  }

  release(): void {
    const args = this.#held;
    this.#held = null;
    if (args !== null && this.#session !== null)
      this.#host.dispatchOwn(this.#session, args, this.#receive);
  }

  flush(session: Session): void {
    session.out.reset();
  }

  close(): void {}
}
