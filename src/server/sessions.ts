import type { LogIndex } from '../base/ids.ts';
import type { UnblockHow } from '../replica/entry.ts';
import type { ServerEvents } from './node/events.ts';
import type { ProxyClient } from './proxy/client.ts';
import type { PortHandler } from './session/port.ts';
import { REPLY_OF_WRITE } from './session/reply-state.ts';
import { Session, type SessionHost, type Transport } from './session/session.ts';

interface SessionsHost extends SessionHost {
  readonly events: ServerEvents;
  readonly proxy: ProxyClient;
  /** New sessions need no login. */
  readonly isOpen: boolean;
  /** Sessions of other nodes' clients. */
  readonly relayed: Set<Session>;
  unblock(id: LogIndex, how: UnblockHow): void;
}

/**
 * Begins and ends the sessions of clients, whether they are connected here or to another node. A client
 * that is gone must not take an element, so its wait is ended and what it was about to get is put back.
 */
export class Sessions {
  readonly #host: SessionsHost;
  #nextId = 1;

  constructor(host: SessionsHost) {
    this.#host = host;
  }

  open(transport: Transport, port: PortHandler): Session {
    const host = this.#host;
    const session = new Session({
      id: this.#nextId++,
      host,
      transport,
      port,
      authenticated: host.isOpen,
    });
    if (transport.kind === 'proxy') host.relayed.add(session);
    return session;
  }

  closed(session: Session): void {
    const host = this.#host;
    host.relayed.delete(session);
    if (session.blockedOn?.state === REPLY_OF_WRITE)
      host.unblock(session.blockedOn.index, 'interrupted');
    if (session.unsent !== null) host.putBack(session.unsent.pending, session.unsent.reply);
    session.unsent = null;
    host.events.sessionClosed.emit(session);
  }

  /** Ends the session's blocking command: through this node's log, or at the node it was proxied to. */
  endBlocked(session: Session): void {
    const { blockedOn: blocked } = session;
    if (blocked?.state === REPLY_OF_WRITE) this.#host.unblock(blocked.index, 'interrupted');
    else this.#host.proxy.unblock(session, 'hung-up');
  }
}
