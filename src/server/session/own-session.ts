import { Queue } from '../../base/queue.ts';
import type { Args } from '../../resp/args.ts';
import type { Receiver } from './receiver.ts';
import type { Session, Transport } from './session.ts';

export interface OwnSessionHost {
  newSession(transport: Transport): Session;
  /** Runs one of this node's own commands, past all gates. */
  dispatchOwn(session: Session, args: Args, receiver: Receiver): void;
}

/** Whose command it is, as far as its entry and its reply depend on that. */
export type Identity = Pick<Session, 'name' | 'user' | 'isNode' | 'db' | 'protocol'>;

/** A session without a connection, whose commands keep their order. */
export class OwnSession implements Transport {
  readonly kind = 'own';
  readonly session: Session;
  /** Its commands go to this node's dispatcher, not over a link. Undefined: it has sent none yet. */
  isLocal: boolean | undefined;
  readonly #host: OwnSessionHost;
  /** Not dispatched yet. The window of the client's pipeline bounds them. */
  readonly #queue = new Queue<{ args: Args; identity: Identity; receiver: Receiver }>();
  #isHeld = false;

  constructor(host: OwnSessionHost) {
    this.#host = host;
    this.session = host.newSession(this);
  }

  dispatch(args: Args, identity: Identity, receiver: Receiver): void {
    this.#queue.push({ args, identity, receiver });
    if (!this.#isHeld) this.release();
  }

  hold(): void {
    this.#isHeld = true;
  }

  release(): void {
    this.#isHeld = false;
    for (let next = this.#queue.first; next !== undefined; next = this.#queue.first) {
      this.#host.dispatchOwn(Object.assign(this.session, next.identity), next.args, next.receiver);
      if (this.#isHeld) return;
      this.#queue.shift();
      this.session.commands++;
    }
  }

  flush(session: Session): void {
    session.replies.out.reset();
  }

  close(): void {}
}
