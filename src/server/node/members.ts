import { FIRST_LEVEL, requireSupported } from '../../base/feature-level.ts';
import { asNodeId, type NodeId } from '../../base/ids.ts';
import { messageOf } from '../../base/message-of.ts';
import type { HostPort, Newcomer } from '../../commands/local.ts';
import { peerCredentials } from '../../config/address.ts';
import { findMember, type Member, voterIds } from '../../raft/configuration.ts';
import { allowedLevel } from '../../replica/feature-levels.ts';
import { newSecret } from '../../replica/links/handshake.ts';
import { encryptsLinks } from '../../replica/links/peer-link.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply, OK, type Reply, SimpleString } from '../../resp/reply.ts';
import { NO_CLUSTER } from '../errors.ts';
import { Join } from './join.ts';
import type { Shared } from './shared.ts';

const JOIN_FAILED = new ErrorReply('ERR failed to connect to cluster for join, please check log');
const ID_USED = new ErrorReply('ERR node id has already been used in this cluster');
const NO_SUCH_NODE = new ErrorReply('ERR node id does not exist');
const NOT_COMMITTED = new ErrorReply('TIMEOUT not committed yet');
const OTHER_CLUSTER = new ErrorReply('ERR this node belongs to another cluster');
export const NODES_ONLY: ErrorReply = new ErrorReply(
  'WRONGPASS only nodes may request the cluster secret: authenticate with raft.cluster-password',
);
const WAS_REMOVED = new ErrorReply(
  'ERR this node was removed while joining: its files are archived. Restart it and join again',
);
const TRY_AGAIN = new ErrorReply('ERR try again');
/** Election timeouts that a joining node waits for a cluster that cannot take it in yet. */
const PATIENT_ELECTIONS = 10;
/** Milliseconds between checks whether other nodes have answered. */
const ANSWER_LOOK = 5;

type Done = (reply: Reply) => void;

/** A join that `raft.peers` has started. It asks each address once, since its caller tries again. */
interface AutomaticJoin {
  readonly id: NodeId;
  readonly replaces: number;
  /** The cluster will never accept this id. */
  usedUp(): void;
  log(text: string): void;
}

export interface MembersHost extends Shared {
  /** Whether clients must log in. */
  readonly access: { readonly isForAll: boolean; readonly knowsUsers: boolean; close(): void };
  /** This node is no longer a member. */
  removed(): void;
}

/** How a cluster begins, and how nodes join and leave: RAFT.CLUSTER and RAFT.NODE. */
export class Members {
  readonly #server: MembersHost;
  /** The id this node asked to join with; a retry uses it again, to be recognized. */
  #ownId: NodeId | null = null;

  constructor(server: MembersHost) {
    this.#server = server;
  }

  init(wanted: string | null, done: Done): void {
    const { node, settings, world } = this.#server;
    const clusterId = wanted ?? node.newClusterId();
    const nodeId = node.newNodeId(new Set(), settings.raftId);
    let replica: Replica;
    try {
      const identity = { clusterId, nodeId, secret: newSecret(world.random) };
      replica = node.create({ ...identity, contentVersion: allowedLevel(settings) }, 'init');
    } catch (error) {
      done(cannotKeep(error));
      return;
    }
    replica.membership.bootstrap(this.#server.address(), replica.keyspace.count, () =>
      done(new SimpleString(`OK ${clusterId}`)),
    );
  }

  join(addresses: readonly HostPort[], done: Done, automatic?: AutomaticJoin): void {
    const { node, settings, world, logger, access } = this.#server;
    // It has joined before but no node has reached it: it announces its address again.
    const { replica } = node;
    try {
      if (replica === null) node.probe();
    } catch (error) {
      done(cannotKeep(error));
      return;
    }
    node.joining = true;
    const timeout = automatic === undefined ? settings.raftJoinTimeout : 0;
    const id =
      replica?.self ?? automatic?.id ?? this.#ownId ?? node.newNodeId(new Set(), settings.raftId);
    this.#ownId = id;
    new Join({
      world,
      addresses,
      id,
      self: this.#server.address(),
      isEncrypted: encryptsLinks(settings),
      credentials: peerCredentials(settings),
      timeoutMs: Math.min(settings.raftJoinTimeout, settings.raftConnectionTimeout * 2),
      patienceMs: Math.min(timeout, settings.raftElectionTimeout * PATIENT_ELECTIONS),
      initTimeoutMs: timeout,
      replaces: automatic?.replaces ?? 0,
      log: automatic?.log ?? ((text) => logger.notice(text)),
      joined: ({ identity, isOpen }, leave) => {
        if (replica !== null) {
          done(identity.clusterId === replica.clusterId ? OK : OTHER_CLUSTER);
          return;
        }
        try {
          requireSupported('the cluster', identity.contentVersion ?? FIRST_LEVEL);
          if (!isOpen) access.close();
          node.create(identity, 'join');
          done(OK);
        } catch (error) {
          // Otherwise the id it asked for would be used up forever.
          if (settings.raftId === 0) leave();
          this.#ownId = null;
          this.#failed(cannotKeep(error), done);
        }
        this.#server.touch();
      },
      failed: (isUsedUp) => {
        if (isUsedUp) automatic?.usedUp();
        this.#failed(replica !== null && isUsedUp ? WAS_REMOVED : JOIN_FAILED, done);
        if (replica !== null && isUsedUp) this.#server.removed();
      },
    });
  }

  #failed(why: ErrorReply, done: Done): void {
    this.#server.node.joining = false;
    done(why);
    this.#server.touch();
  }

  add({ id: wanted, address, wantsSecret, isNode, replaces }: Newcomer, done: Done): void {
    const { node, settings } = this.#server;
    if (wantsSecret && !isNode && settings.raftClusterPassword !== '') {
      done(NODES_ONLY);
      return;
    }
    const replica = this.#leading(done);
    if (replica === null) return;
    const { configuration } = replica.raft;
    const used = replica.membership.usedIds();
    const id = wanted === 0 ? node.newNodeId(used, 0) : asNodeId(wanted);
    const settled = (committed: boolean): void => {
      const { clusterId } = replica;
      const { level } = replica.keyspace;
      const { isForAll } = this.#server.access;
      const door = new SimpleString(isForAll ? 'open' : 'closed');
      const secret = wantsSecret ? [new SimpleString(replica.keys().secret), door, level] : [];
      done(committed ? [id, new SimpleString(clusterId), ...secret] : NOT_COMMITTED);
    };
    const refuse = (why: string | null): void => {
      if (why !== null) done(new ErrorReply(`ERR ${why}`));
    };
    const known = findMember(configuration, id);
    if (known !== undefined && replica.membership.isUnheard(id)) {
      // It asks again: it did not hear that it was added, or was not reachable at its address.
      if (isAt(known, address)) replica.membership.whenSettled(settled);
      else refuse(replica.membership.relocate(id, address, settled));
      return;
    }
    if (used.has(id)) {
      done(ID_USED);
      return;
    }
    const there = configuration.members.find((member) => isAt(member, address));
    const gone = replaces === undefined ? there : findMember(configuration, asNodeId(replaces));
    if (replaces !== undefined && (gone === undefined || (there ?? gone) !== gone)) {
      done(TRY_AGAIN);
      return;
    }
    if (gone !== undefined && replica.membership.answers(gone.id)) {
      done(stillAnswers(gone));
      return;
    }
    const member: Member = { id, host: address.host, port: address.port, voting: false };
    refuse(
      gone === undefined
        ? replica.membership.addLearner(member, settled)
        : replica.membership.replace(gone.id, member, settled),
    );
  }

  remove(id: number, isForced: boolean, done: Done): void {
    const replica = this.#leading(done);
    if (replica === null) return;
    const nodeId = asNodeId(id);
    if (findMember(replica.raft.configuration, nodeId) === undefined) {
      done(NO_SUCH_NODE);
      return;
    }
    const go = (): void => {
      const refusal = replica.membership.remove(nodeId, (committed) =>
        done(committed ? OK : NOT_COMMITTED),
      );
      if (refusal !== null) done(new ErrorReply(`ERR ${refusal}`));
    };
    const { configuration } = replica.raft;
    const hasVote = findMember(configuration, nodeId)?.voting === true;
    const isLastVoter = hasVote && voterIds(configuration).length === 1;
    if (isForced || !hasVote) go();
    else if (isLastVoter && configuration.members.length > 1) done(onlyVoter(nodeId));
    else this.#askOthers(replica, nodeId, { go, done });
  }

  /** Goes on once enough of the others have answered just now: one may have died a moment ago. */
  #askOthers(
    replica: Replica,
    id: NodeId,
    then: { readonly go: () => void; readonly done: Done },
  ): void {
    const { world, settings } = this.#server;
    const since = replica.now;
    if (replica.isLeader) replica.raft.readIndex();
    replica.touch();
    const look = (): void => {
      const others = voterIds(replica.raft.configuration).filter((voter) => voter !== id);
      const answering = others.filter((voter) => replica.membership.hasAnsweredSince(voter, since));
      const isEnough = others.length === 0 || answering.length * 2 > others.length;
      if (!replica.isLeader || isEnough) then.go();
      else if (world.clock.monotonic() - since < settings.raftElectionTimeout) {
        world.timers.after(ANSWER_LOOK, look);
      } else then.done(dangerOfRemoving(id, answering.length, others.length));
    };
    world.timers.after(ANSWER_LOOK, look);
  }

  /** This node's replica, if it may change the membership now. */
  #leading(done: Done): Replica | null {
    const { replica } = this.#server.node;
    const { refusal } = replica?.space ?? {};
    if (replica === null) done(NO_CLUSTER);
    else if (refusal !== null && refusal !== undefined) done(refusal);
    // Until its first entry is applied, it does not know all used ids.
    else if (!replica.servesReads) done(TRY_AGAIN);
    else return replica;
    return null;
  }
}

function isAt(member: HostPort, { host, port }: HostPort): boolean {
  return member.host === host && member.port === port;
}

function stillAnswers({ id, host, port }: Member): ErrorReply {
  return new ErrorReply(
    `ERR node ${id} is at ${host}:${port}, and it answers: remove it first (RAFT.NODE REMOVE ${id})`,
  );
}

/** The others do not vote yet, and without `id` they never will. */
function onlyVoter(id: NodeId): ErrorReply {
  return new ErrorReply(
    `ERR node ${id} is the only voter: removing it would stop writes. Wait for another voter ` +
      `(INFO raft), or use RAFT.NODE REMOVE ${id} FORCE`,
  );
}

/** Without `id` too few voters would answer to form a majority. */
function dangerOfRemoving(id: NodeId, answering: number, others: number): ErrorReply {
  return new ErrorReply(
    `ERR removing node ${id} would lose the quorum: only ${answering} of ${others} remaining ` +
      `voters are reachable. To override, use RAFT.NODE REMOVE ${id} FORCE`,
  );
}

function cannotKeep(error: unknown): ErrorReply {
  const why = messageOf(error);
  return new ErrorReply(`ERR cannot create the log: ${why}`);
}
