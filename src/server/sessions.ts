import { type LogIndex, type MonotonicMs, NO_INDEX, type Term } from '../base/ids.ts';
import type { UnblockHow } from '../replica/entry.ts';
import type { Args } from '../resp/args.ts';
import type { Reply } from '../resp/reply.ts';
import type { Access } from './access/access.ts';
import type { DataPort } from './data-port.ts';
import type { Dispatcher } from './dispatch/dispatch.ts';
import type { NodeFacts } from './dispatch/facts.ts';
import type { FairTurns } from './dispatch/fair-turns.ts';
import type { Reads } from './dispatch/reads.ts';
import type { Returns } from './dispatch/returns.ts';
import type { TrialHistory } from './dispatch/trial-history.ts';
import type { WaitingList } from './dispatch/waiting.ts';
import type { Shared } from './node/shared.ts';
import type { ProxyClient } from './proxy/client.ts';
import type { ProxyServerHost } from './proxy/proxied-client.ts';
import type { Exchange } from './pubsub/exchange.ts';
import { clientIdBase } from './session/clients.ts';
import type { Connection, ConnectionHost } from './session/connection.ts';
import type { Output } from './session/output.ts';
import type { PortHandler } from './session/port.ts';
import type { Receiver } from './session/receiver.ts';
import { REPLY_FROM_ELSEWHERE, REPLY_OF_WRITE } from './session/reply-state.ts';
import { type PendingReply, Session, type SessionHost, type Transport } from './session/session.ts';

interface Parts extends Shared {
  readonly waiting: WaitingList;
  readonly facts: NodeFacts;
  readonly access: Access;
  readonly pubsub: Exchange;
  readonly proxy: ProxyClient;
  readonly reads: Reads;
  readonly dispatcher: Dispatcher;
  readonly dataPort: DataPort;
}

/**
 * Opens and closes the sessions of clients, whether they are connected here or to another node. Sessions,
 * connections and proxy links reach the rest of the server only through this class.
 */
export class Sessions implements SessionHost, ConnectionHost, ProxyServerHost {
  readonly world: Shared['world'];
  readonly config: Shared['config'];
  readonly settings: Shared['settings'];
  readonly node: Shared['node'];
  readonly clients: Shared['clients'];
  readonly statistics: Shared['statistics'];
  readonly services: Shared['services'];
  readonly complain: Shared['complain'];
  readonly later: Shared['later'];
  readonly now: () => MonotonicMs;
  readonly waiting: WaitingList;
  readonly facts: NodeFacts;
  readonly access: Access;
  readonly pubsub: Exchange;
  readonly fairTurns: FairTurns;
  readonly clientIdBase: number;
  readonly #host: Parts;
  readonly #output: Output;
  readonly #returns: Returns;
  #nextId = 1;

  constructor(host: Parts, output: Output, fairTurns: FairTurns, returns: Returns) {
    this.world = host.world;
    this.config = host.config;
    this.settings = host.settings;
    this.node = host.node;
    this.clients = host.clients;
    this.statistics = host.statistics;
    this.services = host.services;
    this.complain = host.complain;
    this.later = host.later;
    this.now = host.now;
    this.waiting = host.waiting;
    this.facts = host.facts;
    this.access = host.access;
    this.pubsub = host.pubsub;
    this.fairTurns = fairTurns;
    this.clientIdBase = clientIdBase(host.runId);
    this.#host = host;
    this.#output = output;
    this.#returns = returns;
  }

  newSession(transport: Transport, port: PortHandler = this.#host.dataPort): Session {
    const id = this.#nextId++;
    const session = new Session({ id, host: this, transport, port, authenticated: this.isOpen });
    if (transport.kind === 'proxy') this.clients.relayed.add(session);
    return session;
  }

  closed(connection: Connection): void {
    this.clients.remove(connection);
    this.sessionClosed(connection.session);
  }

  /** A client that is gone must not take an element, so its wait ends and its unsent element is requeued. */
  sessionClosed(session: Session): void {
    const { unsent } = session;
    this.clients.relayed.delete(session);
    this.unblock(session, 'interrupted');
    if (unsent !== null) this.putBack(unsent.pending, unsent.reply);
    session.unsent = null;
    this.#host.events.sessionClosed.emit(session);
  }

  /** Ends the session's blocking command: here, or at the node it was proxied to. */
  endBlocked(session: Session): void {
    if (session.blockedOn?.state === REPLY_FROM_ELSEWHERE)
      this.#host.proxy.unblock(session, 'hung-up');
    else this.unblock(session, 'interrupted');
  }

  /** Ends a blocking command that waits on this leader. Returns false if none can be ended now. */
  unblock({ blockedOn }: Session, how: UnblockHow): boolean {
    if (blockedOn === null) return false;
    if (blockedOn.state !== REPLY_OF_WRITE)
      return this.#host.dispatcher.blockedReads.end(blockedOn, how);
    return this.node.replica?.blocked.end(blockedOn.index, how) === true;
  }

  get trialHistory(): TrialHistory {
    return this.#host.dispatcher.trials.history;
  }

  get changes(): number {
    return this.node.replica?.keyspace.dirty ?? 0;
  }

  putBack(pending: PendingReply, reply: Reply): void {
    this.#returns.put(pending, reply);
  }

  get returning(): number {
    return this.#returns.count;
  }

  dispatch(session: Session, args: Args): void {
    this.#host.dispatcher.dispatch(session, args);
  }

  dispatchOwn(session: Session, args: Args, receiver: Receiver): void {
    this.#host.dispatcher.runOwn(session, args, receiver);
  }

  noteInput(session: Session): ReturnType<ConnectionHost['noteInput']> {
    const turns = this.node.replica?.turns;
    turns?.noteInput(session.id, session.pending);
    return turns?.hasLoneClient === true ? turns : null;
  }

  readIsReady(pending: PendingReply): boolean {
    return this.#host.reads.isReady(pending);
  }

  runRead(pending: PendingReply, asView = false): Reply {
    const { observer } = this.statistics;
    observer.enter(pending, NO_INDEX, false);
    const reply = this.#host.reads.run(pending, asView);
    observer.leave();
    return reply;
  }

  runForced({ command, request, session }: PendingReply): Reply {
    return this.#host.dataPort.services.run(session, { command, args: request as Args });
  }

  dirty(session: Session): void {
    this.#output.add(session);
  }

  replied(pending: PendingReply, bytes: number): void {
    this.statistics.observer.large.replied(pending, bytes);
  }

  countError(reply: Reply): void {
    this.statistics.countError(reply);
  }

  identify(session: Session, name: string): void {
    this.access.identify(session, name);
  }

  leads(term: Term): boolean {
    const { replica } = this.node;
    return replica?.isLeader === true && replica.raft.term === term;
  }

  get applied(): LogIndex {
    return this.node.replica?.applied ?? NO_INDEX;
  }

  get isOpen(): boolean {
    return this.access.isOpen;
  }

  get isStopping(): boolean {
    return this.#host.lifecycle.isStopping;
  }
}
