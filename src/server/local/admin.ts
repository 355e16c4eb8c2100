import { asNodeId, NO_NODE, type NodeId, type Term } from '../../base/ids.ts';
import type { LocalCommand } from '../../commands/command.ts';
import { arityError, type CommandTable } from '../../commands/command-table.ts';
import {
  Deferred,
  type HostPort,
  type Newcomer,
  type ProbeRequest,
  type RaftAdmin,
} from '../../commands/local.ts';
import { digest } from '../../keyspace/digest.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, NO_REPLY, OK, type Reply } from '../../resp/reply.ts';
import type { Timer } from '../../world/world.ts';
import type { Reads } from '../dispatch/reads.ts';
import {
  ALREADY_MEMBER,
  JOINING,
  LOADING,
  missing,
  NO_CLUSTER,
  READER_CANNOT_LEAD,
} from '../errors.ts';
import { Bootstrap } from '../node/bootstrap/bootstrap.ts';
import { Members, type MembersHost } from '../node/members.ts';
import type { PeerDoor } from '../node/peer-door.ts';
import { redirect } from '../node/redirect.ts';
import type { Shared } from '../node/shared.ts';
import { Explicit } from '../session/internal.ts';
import type { Session } from '../session/session.ts';
import type { Status } from '../status/status.ts';
import { awaitSuccessor } from './successor.ts';

/** A transfer waits for so many election timeouts until its target has replayed its log. */
const REPLAY_ELECTIONS = 3;
const NO_SUCCESSOR = new ErrorReply('ERR no other voting node is connected');
const OTHER_LEADER = new ErrorReply('ERR different node elected leader');
const NOT_EXECUTED = new ErrorReply('Bad command or failed to execute');
const TRANSFER_TIMED_OUT = new ErrorReply('ERR transfer timed out');

interface Transfer {
  readonly target: NodeId;
  /** The term in which it was requested. */
  readonly term: Term;
  readonly done: (reply: Reply) => void;
  readonly timer: Timer;
}

interface Parts extends MembersHost, Pick<Shared, 'waiting' | 'services'> {
  readonly peerDoor: PeerDoor;
  readonly reads: Reads;
  readonly status: Pick<Status, 'leaderReturn'>;
}

/** RAFT.* administration on this node. */
export class Admin implements RaftAdmin {
  readonly #server: Parts;
  readonly #table: CommandTable;
  readonly #members: Members;
  readonly bootstrap: Bootstrap;
  #transfer: Transfer | null = null;
  readonly #inactive: Set<NodeId> = new Set();
  /** A command is running for RAFT.DEBUG EXEC. */
  isExecuting = false;

  constructor(server: Parts, table: CommandTable) {
    this.#server = server;
    this.#table = table;
    this.#members = new Members(server);
    this.bootstrap = new Bootstrap(server, this.#members);
    server.events.leadershipChanged.add((replica) => this.#leadershipChanged(replica));
    server.events.transferFailed.add(() => this.#finishTransfer(TRANSFER_TIMED_OUT));
  }

  probe(request: ProbeRequest): Reply {
    return this.bootstrap.answer(request);
  }

  stateError(): ErrorReply | null {
    const { state } = this.#server.node;
    if (state === 'uninitialized') return NO_CLUSTER;
    if (state === 'joining') return JOINING;
    return state === 'loading' ? LOADING : null;
  }

  levelError(tooLow: ErrorReply): ErrorReply {
    return this.#server.node.isLevelBehind ? LOADING : tooLow;
  }

  leaderError(isSecure: boolean): ErrorReply | null {
    const { member } = this.#server.node;
    if (member === null) return this.stateError();
    return member.isLeader && !member.isWitness ? null : redirect(member, isSecure);
  }

  uninitializedError(joins: boolean): ErrorReply | null {
    const { state, member } = this.#server.node;
    const isUnheard = joins && member?.isUnheard === true;
    return state === 'uninitialized' || isUnheard ? null : ALREADY_MEMBER;
  }

  init(clusterId: string | null, done: (reply: Reply) => void, nodeId?: number): void {
    if (nodeId === undefined) this.bootstrap.init(clusterId, done);
    else this.#members.init(clusterId, done, nodeId);
  }

  join(addresses: readonly HostPort[], done: (reply: Reply) => void, clusterId?: string): void {
    this.#members.join(addresses, done, undefined, clusterId);
  }

  addNode(newcomer: Newcomer, done: (reply: Reply) => void): void {
    this.#members.add(newcomer, done);
  }

  removeNode(id: number, isForced: boolean, done: (reply: Reply) => void): void {
    this.#members.remove(id, isForced, done);
  }

  hostWitness(
    clusterId: string,
    addresses: readonly HostPort[],
    done: (reply: Reply) => void,
  ): void {
    (this.#server.services.witnesses ?? missing('sharding')).hostWitness(
      clusterId,
      addresses,
      done,
    );
  }

  unhostWitness(clusterId: string, done: (reply: Reply) => void): void {
    (this.#server.services.witnesses ?? missing('sharding')).unhostWitness(clusterId, done);
  }

  transferLeader(id: number, done: (reply: Reply) => void): void {
    const { node, settings, world } = this.#server;
    const { replica } = node;
    if (replica === null) {
      done(this.stateError() ?? NO_CLUSTER);
      return;
    }
    const timeout = REPLAY_ELECTIONS * settings.raftElectionTimeout;
    const wanted =
      id === NO_NODE ? this.#server.status.leaderReturn.successor(replica) : asNodeId(id);
    const request = { world, settings, raft: replica.raft, wanted, timeout };
    awaitSuccessor(request, (target) => {
      this.#transferTo(replica, target, done);
      this.#server.touch();
    });
  }

  #transferTo(replica: Replica, target: NodeId, done: (reply: Reply) => void): void {
    const { settings, world } = this.#server;
    if (replica.raft.isReplaying(target)) {
      done(
        new ErrorReply(
          `ERR transfer timed out: node ${target} is still replaying its log. Try again when it is ready`,
        ),
      );
      return;
    }
    if (replica.isLeader && target === NO_NODE) {
      done(NO_SUCCESSOR);
      return;
    }
    const refusal = replica.transfer(target);
    if (refusal !== null) {
      done(new ErrorReply(`ERR ${refusal}`));
      return;
    }
    // The core gives up after an election timeout; the new leader may become known a little later.
    const timer = world.timers.after(settings.raftElectionTimeout * 2, () =>
      this.#finishTransfer(TRANSFER_TIMED_OUT),
    );
    this.#finishTransfer(OTHER_LEADER);
    this.#transfer = { target, term: replica.raft.term, done, timer };
  }

  #finishTransfer(reply: Reply): void {
    const transfer = this.#transfer;
    if (transfer === null) return;
    this.#transfer = null;
    transfer.timer.cancel();
    transfer.done(reply);
    this.#server.touch();
  }

  #leadershipChanged(replica: Replica): void {
    const transfer = this.#transfer;
    if (transfer === null || replica.leader === NO_NODE) return;
    if (replica.isLeader && replica.raft.term === transfer.term) return;
    this.#finishTransfer(replica.leader === transfer.target ? OK : OTHER_LEADER);
  }

  timeoutNow(): Reply {
    const { replica } = this.#server.node;
    if (replica === null) return this.stateError() ?? NO_CLUSTER;
    if (this.#server.settings.raftReader) return READER_CANNOT_LEAD;
    replica.candidacy.begin();
    return OK;
  }

  nodeShutdown(id: number): ErrorReply | null {
    const { node, settings } = this.#server;
    const own = node.member?.self ?? settings.raftId;
    if (id !== own || id === 0) return new ErrorReply('invalid node id');
    this.#server.lifecycle.removed();
    return null;
  }

  acceptPeer(session: Session, words: readonly string[]): Reply | Deferred {
    return this.#server.peerDoor.accept(session, words);
  }

  usedNodeIds(): readonly number[] {
    return [...(this.#server.node.replica?.roster.usedIds ?? [])].reverse();
  }

  overrideNode(id: number, flags: { voting?: boolean; active?: boolean }): boolean {
    const { replica } = this.#server.node;
    const nodeId = asNodeId(id);
    if (replica === null || replica.member(nodeId) === undefined) return false;
    if (flags.voting !== undefined) replica.raft.overrideVoting(nodeId, flags.voting);
    if (flags.active === false) this.#inactive.add(nodeId);
    if (flags.active === true) this.#inactive.delete(nodeId);
    return true;
  }

  isInactive(id: NodeId): boolean {
    return this.#inactive.has(id);
  }

  digest(): { digest: string; applied: number } {
    const { replica } = this.#server.node;
    if (replica === null) return { digest: '0'.repeat(40), applied: 0 };
    return { digest: digest(replica.keyspace), applied: replica.applied };
  }

  executeLocally(session: Session, args: Args): Reply {
    const command = this.#table.resolveInternal(args);
    if (isError(command)) return NOT_EXECUTED;
    if (arityError(command, args) !== null) return NOT_EXECUTED;
    // Commands that answer later, or turn the connection into something else, have no place here.
    if (command.flags.includes('module') || command.immediate === true) return NOT_EXECUTED;
    if (command.kind === 'local') return this.#runLocally(command, session, args);
    const { replica } = this.#server.node;
    const request = command.parse(args);
    if (isError(request)) return request;
    if (replica === null) return NOT_EXECUTED;
    return this.#server.reads.runStale(command, request, session, false);
  }

  /** Runs here what would go through the log; a command that would answer later fails. */
  #runLocally(command: LocalCommand, session: Session, args: Args): Reply {
    const context = session.port.localContext(session);
    this.isExecuting = true;
    try {
      const reply = command.run(context, args);
      if (reply instanceof Explicit) return this.executeLocally(session, reply.args);
      if (!(reply instanceof Deferred)) return reply;
      return context.finishDeferred(NOT_EXECUTED) ? NO_REPLY : NOT_EXECUTED;
    } finally {
      this.isExecuting = false;
    }
  }
}
