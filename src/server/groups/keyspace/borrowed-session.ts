import { Queue } from '../../../base/queue.ts';
import type { Args } from '../../../resp/args.ts';
import type { Session, Transport } from '../../session/session.ts';
import type { Done, GroupsHost } from '../host.ts';

/** Whose command it is, as far as its entry and its reply depend on that. */
export type Identity = Pick<Session, 'name' | 'user' | 'isNode' | 'db' | 'protocol'>;

/** A session for commands that this node sends in a client's place. They go one way, and keep their order. */
export class BorrowedSession implements Transport {
  readonly kind = 'own';
  readonly session: Session;
  /** Its commands go to this node's dispatcher, not over a link. Undefined: it has sent none yet. */
  isLocal: boolean | undefined;
  readonly #host: GroupsHost;
  /** Not dispatched yet. The window of the client's pipeline bounds them. */
  readonly #queue = new Queue<{ args: Args; identity: Identity; receive: Done }>();
  #isHeld = false;

  constructor(host: GroupsHost) {
    this.#host = host;
    this.session = host.newSession(this);
  }

  dispatch(args: Args, identity: Identity, receive: Done): void {
    this.#queue.push({ args, identity, receive });
    if (!this.#isHeld) this.release();
  }

  hold(): void {
    this.#isHeld = true;
  }

  release(): void {
    this.#isHeld = false;
    for (let next = this.#queue.first; next !== undefined; next = this.#queue.first) {
      this.#host.dispatchOwn(Object.assign(this.session, next.identity), next.args, next.receive);
      if (this.#isHeld) return;
      this.#queue.shift();
      this.session.commands++;
    }
  }

  flush(session: Session): void {
    session.out.reset();
  }

  close(): void {}
}
