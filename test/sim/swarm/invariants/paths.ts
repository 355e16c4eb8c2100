/**
 * No command overtakes an earlier one on another path. A node's log and its proxy each keep an order of
 * their own, as does each connection to a leader. So one path must be empty before the next is used.
 */
import { REPLY_FROM_ELSEWHERE } from '../../../../src/server/session/reply-state.ts';
import type { PendingReply, Session } from '../../../../src/server/session/session.ts';
import type { SimSocket } from '../../machine/sim-socket.ts';
import type { SimTlsSocket } from '../../machine/tls/sim-tls.ts';
import type { Node } from '../fleet.ts';
import type { Run } from '../run.ts';

/** Watches one process. */
export class Paths {
  readonly #run: Run;
  readonly #node: Node;
  /** Each client's commands that were given to the proxy, and may still be there. */
  readonly #proxied: WeakMap<Session, Set<PendingReply>> = new WeakMap();
  /** The latest proxy connection from each other node. */
  readonly #connections: Map<number, SimSocket> = new Map();

  constructor(run: Run, node: Node) {
    this.#run = run;
    this.#node = node;
  }

  proxies(pending: PendingReply): void {
    const { session } = pending;
    if (!this.#proxied.has(session)) this.#proxied.set(session, new Set());
    this.#proxied.get(session).add(pending);
  }

  /** The node appends a command to its own log, or begins to read its own data. */
  runsHere({ session, order, command }: PendingReply): void {
    const proxied = this.#proxied.get(session);
    for (const other of proxied ?? []) {
      if (other.state !== REPLY_FROM_ELSEWHERE) proxied.delete(other);
      else if (other.order < order)
        this.#fail(`runs ${command.name} while its client's ${other.command.name} is proxied`);
    }
  }

  /** The other node will send again what is not in the log now, so nothing more may come the old way. */
  accepted(socket: SimSocket | SimTlsSocket, from: number): void {
    if (this.#connections.get(from)?.closed === false)
      this.#fail(`has two proxy connections from node ${from}`);
    this.#connections.set(from, 'raw' in socket ? socket.raw : socket);
  }

  #fail(text: string): void {
    this.#run.fail('invariant', `${this.#node.name} ${text}`);
  }
}
