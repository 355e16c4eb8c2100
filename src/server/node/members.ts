import { FIRST_LEVEL, FOURTH_LEVEL, requireSupported } from '../../base/feature-level.ts';
import { asNodeId, type NodeId } from '../../base/ids.ts';
import { messageOf } from '../../base/message-of.ts';
import {
  CHECK_LOG_TEXT,
  LOSES_QUORUM_TEXT,
  STILL_ANSWERS_TEXT,
  TRY_AGAIN_TEXT,
  WITNESS_TEXT,
} from '../../base/protocol-texts.ts';
import type { Done } from '../../client/connection.ts';
import type { HostPort, Newcomer } from '../../commands/local.ts';
import { ID_USED } from '../../commands/raft/node.ts';
import { findMember, type Member, voterIds } from '../../raft/configuration.ts';
import { allowedLevel } from '../../replica/feature-levels.ts';
import { newSecret } from '../../replica/links/handshake.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply, OK, type Reply, SimpleString } from '../../resp/reply.ts';
import { isInUse } from '../../slots/directory.ts';
import { ALREADY_MEMBER, NO_CLUSTER, NOT_COMMITTED, READER_NEEDS_LEVEL } from '../errors.ts';
import { importerAmong, redisDataMark } from './bootstrap/redis-data.ts';
import { Join, type Welcome } from './join.ts';
import { type PeerHost, peerSetup } from './peer-setup.ts';
import type { Shared } from './shared.ts';

const JOIN_FAILED = new ErrorReply(
  `ERR failed to connect to cluster for join, please ${CHECK_LOG_TEXT}`,
);
const NO_SUCH_NODE = new ErrorReply('ERR node id does not exist');
const OTHER_CLUSTER = new ErrorReply('ERR this node belongs to another cluster');
export const NODES_ONLY: ErrorReply = new ErrorReply(
  'WRONGPASS only nodes may request the cluster secret: authenticate with raft.cluster-password',
);
const WAS_REMOVED = new ErrorReply(
  'ERR this node was removed while joining: its files are archived. Restart it and join again',
);
const WITNESS_FOUNDS_NOTHING = new ErrorReply(
  `ERR ${WITNESS_TEXT} cannot create a cluster: create it on another node, then RAFT.CLUSTER JOIN here`,
);
const READER_FOUNDS_NOTHING = new ErrorReply(
  'ERR a reader cannot create a cluster: create it on another node, then RAFT.CLUSTER JOIN here',
);
const WITNESS_NEEDS_LEVEL = new ErrorReply(
  `ERR ${WITNESS_TEXT} needs feature level 2, and the cluster is at level 1. Upgrade all nodes, and check ` +
    'raft.max-feature-level',
);
/** The cluster's users are part of the dataset, so they cannot protect a witness. */
export const WITNESS_IS_OPEN: ErrorReply = new ErrorReply(
  'ERR the cluster requires a login, but this witness requires none. Set requirepass or aclfile on it',
);
const TRY_AGAIN = new ErrorReply(`ERR ${TRY_AGAIN_TEXT}`);
/** Election timeouts that a joining node waits for a cluster that cannot take it in yet. */
const PATIENT_ELECTIONS = 10;
/** Milliseconds between checks whether other nodes have answered. */
const ANSWER_LOOK = 5;

/** A join that `raft.peers` has started. It asks each address once, since its caller tries again. */
interface AutomaticJoin {
  readonly id: NodeId;
  readonly replaces: number;
  /** The cluster will never accept this id. */
  usedUp(): void;
  log(text: string): void;
}

export interface MembersHost
  extends PeerHost,
    Pick<Shared, 'config' | 'logger' | 'events' | 'node' | 'lifecycle' | 'now' | 'address'> {
  /** Whether clients must log in. */
  readonly access: {
    readonly isForAll: boolean;
    readonly isOpen: boolean;
    readonly knowsUsers: boolean;
    close(): void;
  };
}

/** How a cluster begins, and how nodes join and leave: RAFT.CLUSTER and RAFT.NODE. */
export class Members {
  readonly #server: MembersHost;
  /** The id this node asked to join with; a retry uses it again, to be recognized. */
  #ownId: NodeId | null = null;
  /** Leader: until then, a learner that has not answered yet may be waiting for the end of its JOIN. */
  #joinsUntil: number = Number.NEGATIVE_INFINITY;

  constructor(server: MembersHost) {
    this.#server = server;
    // The former leader may have just answered a JOIN.
    server.events.leadershipChanged.add(() => this.#expectLearner());
  }

  init(wanted: string | null, done: Done, ownId?: number): void {
    const { node, settings, world } = this.#server;
    if (settings.raftWitness || settings.raftReader) {
      done(settings.raftWitness ? WITNESS_FOUNDS_NOTHING : READER_FOUNDS_NOTHING);
      return;
    }
    const clusterId = wanted ?? node.newClusterId();
    const nodeId = node.newNodeId(new Set(), ownId ?? settings.raftId);
    let replica: Replica;
    try {
      const identity = { clusterId, nodeId, secret: newSecret(world.random) };
      replica = node.create({ ...identity, contentVersion: allowedLevel(settings) }, 'init');
    } catch (error) {
      done(cannotKeep(error));
      return;
    }
    const founder = {
      id: nodeId,
      redisData: redisDataMark(this.#server),
      isGuest: ownId !== undefined,
    };
    replica.membership.bootstrap(
      this.#server.address(),
      replica.keyspace.count,
      () => done(new SimpleString(`OK ${clusterId}`)),
      importerAmong(this.#server, [founder], allowedLevel(settings)),
    );
  }

  join(
    addresses: readonly HostPort[],
    done: Done,
    automatic?: AutomaticJoin,
    clusterId?: string,
  ): void {
    const { node, settings, logger } = this.#server;
    // It has joined before but no node has reached it: it announces its address again.
    const { member: replica } = node;
    try {
      if (replica === null) node.probe();
    } catch (error) {
      done(cannotKeep(error));
      return;
    }
    node.joining = true;
    const timeout = automatic === undefined ? settings.raftJoinTimeout : 0;
    const earlierId = automatic === undefined && settings.raftId === 0 ? this.#ownId : null;
    const id =
      replica?.self ?? automatic?.id ?? earlierId ?? node.newNodeId(new Set(), settings.raftId);
    const expected = clusterId ?? replica?.clusterId;
    this.#ownId = id;
    new Join({
      connection: peerSetup(this.#server, joinRequestTimeout(settings)),
      addresses,
      ...(expected !== undefined && { clusterId: expected }),
      id,
      self: this.#server.address(),
      patienceMs: Math.min(timeout, settings.raftElectionTimeout * PATIENT_ELECTIONS),
      initTimeoutMs: timeout,
      replaces: automatic?.replaces ?? 0,
      witness: settings.raftWitness ? 'alone' : undefined,
      isReader: settings.raftReader,
      log: automatic?.log ?? ((text) => logger.notice(text)),
      joined: (welcome, leave) => {
        if (replica === null) this.#joined(welcome, leave, done);
        else done(welcome.identity.clusterId === replica.clusterId ? OK : OTHER_CLUSTER);
      },
      failed: (isUsedUp, why, isForeign) => {
        node.joinFailure = why;
        if (isUsedUp) {
          this.#ownId = null;
          automatic?.usedUp();
        }
        if (replica !== null) this.#repeatFailed(replica, { isUsedUp, isForeign }, done);
        // The learner that an earlier JOIN left behind was removed, so this one needs a new id.
        else if (isUsedUp && id === earlierId) this.join(addresses, done, automatic, clusterId);
        else this.#failed(JOIN_FAILED, done);
      },
    });
  }

  /** The JOIN of a node that has joined before. Its id is also refused once the leader has reached it. */
  #repeatFailed(
    replica: Replica,
    { isUsedUp, isForeign }: { readonly isUsedUp: boolean; readonly isForeign: boolean },
    done: Done,
  ): void {
    if (!replica.isUnheard) this.#failed(ALREADY_MEMBER, done);
    else if (!isUsedUp) this.#failed(isForeign ? OTHER_CLUSTER : JOIN_FAILED, done);
    else {
      this.#failed(WAS_REMOVED, done);
      this.#server.lifecycle.removed();
    }
  }

  #joined(welcome: Welcome, leave: () => void, done: Done): void {
    const refusal = this.#becomeMember(welcome);
    if (refusal === null) {
      done(OK);
      this.#server.touch();
      return;
    }
    // Otherwise the id it asked for would be used up forever.
    if (this.#server.settings.raftId === 0) leave();
    this.#ownId = null;
    this.#failed(refusal, done);
  }

  #becomeMember({ identity, isOpen }: Welcome): ErrorReply | null {
    const { node, settings, access } = this.#server;
    if (settings.raftWitness && !isOpen && access.isOpen && access.isForAll) return WITNESS_IS_OPEN;
    try {
      requireSupported('the cluster', identity.contentVersion ?? FIRST_LEVEL);
      if (!isOpen && !settings.raftWitness) access.close();
      node.create(identity, 'join');
      return null;
    } catch (error) {
      return cannotKeep(error);
    }
  }

  #failed(why: ErrorReply, done: Done): void {
    this.#server.node.joining = false;
    this.#server.node.joinFailure ||= why.text;
    done(why);
    this.#server.touch();
  }

  add(newcomer: Newcomer, done: Done): void {
    const { id: wanted, address, wantsSecret, isNode } = newcomer;
    const { node, settings } = this.#server;
    if (wantsSecret && !isNode && settings.raftClusterPassword !== '') {
      done(NODES_ONLY);
      return;
    }
    const replica = this.#leading(done);
    if (replica === null) return;
    const refusal = roleRefusal(newcomer, replica);
    if (refusal !== null) {
      done(refusal);
      return;
    }
    const { configuration } = replica.raft;
    const used = replica.membership.usedIds();
    const id = wanted === 0 ? node.newNodeId(used, 0) : asNodeId(wanted);
    const settled = (committed: boolean): void => {
      this.#expectLearner();
      done(committed ? this.#welcome(replica, id, wantsSecret) : NOT_COMMITTED);
    };
    const refuse = (why: string | null): void => {
      if (why !== null) done(new ErrorReply(`ERR ${why}`));
    };
    const known = findMember(configuration, id);
    if (
      known !== undefined &&
      ((known.isHosted === true && newcomer.witness === 'hosted') ||
        replica.membership.isUnheard(id))
    ) {
      // It asks again: it did not hear that it was added, or was not reachable at its address.
      if (isAt(known, address)) replica.membership.whenSettled(settled);
      else refuse(replica.membership.relocate(id, address, settled));
      return;
    }
    if (used.has(id)) {
      // A host deletes a witness whose id is used up, so its removal must be committed.
      const mayStay = findMember(replica.raft.committedConfiguration, id)?.isHosted === true;
      done(mayStay && known === undefined ? TRY_AGAIN : ID_USED);
      return;
    }
    const isJoining = this.#server.now() < this.#joinsUntil || !replica.membership.isSettled;
    const gone = predecessorOf(newcomer, replica, isJoining);
    if (gone instanceof ErrorReply) {
      done(gone);
      return;
    }
    const member = memberOf(id, newcomer);
    refuse(
      gone === undefined
        ? replica.membership.addLearner(member, settled)
        : replica.membership.replace(gone.id, member, settled),
    );
  }

  /** If the reply to a joining node is lost, it asks again after its timeout. */
  #expectLearner(): void {
    const { settings } = this.#server;
    this.#joinsUntil =
      this.#server.now() + joinRequestTimeout(settings) + settings.raftElectionTimeout;
  }

  /** The reply to a RAFT.NODE ADD that is committed. */
  #welcome(replica: Replica, id: NodeId, wantsSecret: boolean): Reply {
    const added = [id, new SimpleString(replica.clusterId)];
    if (!wantsSecret) return added;
    // A later entry removes it again, so its JOIN must not succeed.
    if (findMember(replica.raft.configuration, id) === undefined) return TRY_AGAIN;
    const door = new SimpleString(this.#server.access.isForAll ? 'open' : 'closed');
    return [...added, new SimpleString(replica.keys().secret), door, replica.keyspace.level];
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
      if (!isForced && abandonsSlots(replica)) {
        done(lastWithSlots(nodeId));
        return;
      }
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

function joinRequestTimeout(settings: MembersHost['settings']): number {
  return Math.min(settings.raftJoinTimeout, settings.raftConnectionTimeout * 2);
}

/** Why a node cannot join in its role. A reader and a voter never take each other's place. */
function roleRefusal(newcomer: Newcomer, { keyspace, raft }: Replica): ErrorReply | null {
  const { id, address, replaces, witness, isReader } = newcomer;
  if (witness !== undefined && keyspace.level === FIRST_LEVEL) return WITNESS_NEEDS_LEVEL;
  if (isReader && keyspace.level < FOURTH_LEVEL) return READER_NEEDS_LEVEL;
  const other = raft.configuration.members.find(
    (member) =>
      member.isReader !== isReader &&
      (member.id === id || member.id === replaces || isAt(member, address)),
  );
  if (other === undefined) return null;
  return new ErrorReply(
    `ERR node ${other.id} at ${other.host}:${other.port} is ${isReader ? 'no' : 'a'} reader, unlike the ` +
      `node that would replace it. Correct raft.reader, or first send RAFT.NODE REMOVE ${other.id}`,
  );
}

function memberOf(id: NodeId, { address, witness, isReader }: Newcomer): Member {
  const member: Member = { id, host: address.host, port: address.port, voting: false };
  if (isReader) return { ...member, isReader };
  if (witness === undefined) return member;
  return { ...member, isWitness: true, ...(witness === 'hosted' && { isHosted: true }) };
}

/** The member whose place a new node takes, if any; or why it cannot. */
function predecessorOf(
  { address, replaces }: Newcomer,
  { raft: { configuration }, membership }: Replica,
  isJoining: boolean,
): Member | ErrorReply | undefined {
  const there = configuration.members.find((member) => isAt(member, address));
  const gone = replaces === undefined ? there : findMember(configuration, asNodeId(replaces));
  if (replaces !== undefined && (gone === undefined || (there ?? gone) !== gone)) return TRY_AGAIN;
  if (gone === undefined) return undefined;
  if (membership.answers(gone.id)) return stillAnswers(gone);
  // A node refuses links until its JOIN is answered, so its silence does not show that it is dead.
  return gone !== there && isJoining && membership.isUnheard(gone.id) ? TRY_AGAIN : gone;
}

function isAt(member: HostPort, { host, port }: HostPort): boolean {
  return member.host === host && member.port === port;
}

function stillAnswers({ id, host, port }: Member): ErrorReply {
  return new ErrorReply(
    `ERR node ${id} is at ${host}:${port}${STILL_ANSWERS_TEXT}remove it first (RAFT.NODE REMOVE ${id})`,
  );
}

/** Whether a removal ends a group whose slots other groups count on. An orchestrator decides that itself. */
function abandonsSlots({ raft, keyspace }: Replica): boolean {
  const state = keyspace.slots?.state;
  if (raft.configuration.members.length > 1) return false;
  if (state === undefined || state.external !== undefined) return false;
  const hasOthers = state.groups.some(({ id, status }) => id !== state.self && status === 'active');
  return hasOthers && isInUse(state, state.self);
}

function lastWithSlots(id: NodeId): ErrorReply {
  return new ErrorReply(
    `ERR node ${id} is the last member of a group with slots. Move them away first (balsa-admin cluster ` +
      `remove), or give up their keys with RAFT.NODE REMOVE ${id} FORCE`,
  );
}

/** The others do not vote, and without `id` they never will. */
function onlyVoter(id: NodeId): ErrorReply {
  return new ErrorReply(
    `ERR node ${id} is the only voter: removing it would stop writes. Wait for another voter ` +
      `(INFO raft), or use RAFT.NODE REMOVE ${id} FORCE`,
  );
}

/** Without `id` too few voters would answer to form a majority. */
function dangerOfRemoving(id: NodeId, answering: number, others: number): ErrorReply {
  return new ErrorReply(
    `ERR removing node ${id} ${LOSES_QUORUM_TEXT}: only ${answering} of ${others} remaining ` +
      `voters are reachable. To override, use RAFT.NODE REMOVE ${id} FORCE`,
  );
}

function cannotKeep(error: unknown): ErrorReply {
  const why = messageOf(error);
  return new ErrorReply(`ERR cannot create the log: ${why}`);
}
