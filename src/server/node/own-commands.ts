import type { Words } from '../../client/connection.ts';
import { Args } from '../../resp/args.ts';
import { NO_REPLY, type Reply } from '../../resp/reply.ts';
import { decoded } from '../session/decoded.ts';
import { type Identity, OwnSession, type OwnSessionHost } from '../session/own-session.ts';
import type { Receiver } from '../session/receiver.ts';
import type { Session } from '../session/session.ts';
import type { ServerEvents } from './events.ts';

/** Sessions that are kept for the next command, because each leader has one for each. */
const MAX_IDLE = 256;
const THIS_NODE: Identity = { name: '', user: 'default', isNode: true, db: 0, protocol: 2 };

interface RunOptions extends Partial<Identity>, Pick<Receiver, 'onOverdue'> {
  /** The client that waits for the command. */
  readonly principal?: Session | undefined;
}

interface Parts {
  readonly events: ServerEvents;
  readonly sessions: OwnSessionHost & { sessionClosed(session: Session): void };
  later(callback: () => void): void;
  touch(): void;
}

/**
 * Runs this node's own commands as it does a client's: they wait, are proxied, and outlast a failover.
 * The only other way is for a leader to append an entry itself (`replica/appender.ts`).
 */
export class OwnCommands {
  readonly #host: Parts;
  readonly #idle: OwnSession[] = [];
  readonly #arrived: (() => void)[] = [];
  isClosed = false;

  constructor(host: Parts) {
    this.#host = host;
    host.events.turnEnded.add(this.deliver);
    host.events.readsConfirmed.add(this.deliver);
    host.events.closing.add(() => {
      this.isClosed = true;
    });
  }

  /** `done` is never called at once or while an entry is applied, and not at all if this node stops first. */
  run(
    words: Words | Args,
    done: (reply: Reply) => void,
    { onOverdue, principal, ...as }: RunOptions = {},
  ): void {
    const session = this.borrow();
    session.session.principal = principal ?? null;
    const args = words instanceof Args ? words : Args.of(words);
    session.dispatch(args, { ...THIS_NODE, ...as }, this.receiver(done, session, onOverdue));
    this.#host.touch();
  }

  /** For commands that must keep their order. */
  borrow(): OwnSession {
    return this.#idle.pop() ?? new OwnSession(this.#host.sessions);
  }

  giveBack(borrowed: OwnSession): void {
    borrowed.isLocal = undefined;
    borrowed.session.principal = null;
    borrowed.session.holdsLocks = false;
    borrowed.session.hasGivenUp = false;
    if (this.#idle.length < MAX_IDLE) this.#idle.push(borrowed);
    else {
      borrowed.session.gone = true;
      this.#host.sessions.sessionClosed(borrowed.session);
    }
  }

  /** Passes a reply to `done` as {@link run} does, and gives `borrowed` back first. */
  receiver(done: (reply: Reply) => void, borrowed?: OwnSession, onOverdue?: () => void): Receiver {
    const receive = (encoded: Reply): Reply => {
      const reply = decoded(encoded);
      const deliver = (): void => {
        if (borrowed !== undefined) this.giveBack(borrowed);
        done(reply);
      };
      if (this.#arrived.push(deliver) === 1) this.#host.later(this.deliver);
      return NO_REPLY;
    };
    return { receive, onOverdue };
  }

  /** Called as soon as neither an entry nor the proxy is in the middle of a step. */
  readonly deliver = (): void => {
    if (this.#arrived.length === 0 || this.isClosed) return;
    for (const deliver of this.#arrived.splice(0)) deliver();
    this.#host.touch();
  };
}
