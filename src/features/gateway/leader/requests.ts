import { FIFTH_LEVEL } from '../../../base/feature-level.ts';
import { asLogIndex } from '../../../base/ids.ts';
import { LevelError } from '../../../commands/command-table.ts';
import { type CopiesWanted, DEFERRED, type Deferred, Postponed } from '../../../commands/local.ts';
import { raftGateway } from '../../../commands/raft/gateway.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Args } from '../../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { LOADING, NO_CLUSTER, NO_LEADER } from '../../../server/errors.ts';
import type { Core } from '../../../server/feature.ts';
import { redirect } from '../../../server/node/redirect.ts';
import type { Session } from '../../../server/session/session.ts';
import { databasesStatus } from '../../../server/status/server-status.ts';
import { NO_USERS } from '../../sharding/definitions/definitions.ts';
import type { Groups } from '../../sharding/groups.ts';
import type { GatewayLinks } from './gateway-links.ts';
import { directoryOf } from './group-state.ts';
import { GATEWAY_RULES, mayLink } from './permissions.ts';

const SYNTAX = new ErrorReply(
  'ERR unknown subcommand or wrong number of arguments for RAFT.GATEWAY',
);
const NODE_LOGIN = new ErrorReply(
  'NOPERM raft.cluster-password would let a gateway act as a node. Give it an ACL user with ' +
    `${GATEWAY_RULES}, in masteruser and masterauth`,
);
const APART = new ErrorReply(
  'ERR an orchestrator makes the slot map of this cluster, so a gateway cannot reach all keys. Use a cluster client',
);
const OTHER_CLUSTER = new ErrorReply('WRONGGROUP this node belongs to another cluster or group');

/** Election timeouts for which a request for a link waits for a leader. The gateway waits a little longer. */
const HOLD_ELECTIONS = 1.2;
/** Milliseconds between two looks for a leader. */
const LOOK_INTERVAL = 20;

/** RAFT.GATEWAY: HELLO and LINK come over a connection, and the other subcommands over a gateway's link. */
export class GatewayRequests {
  readonly #host: Core;
  readonly #groups: Groups;
  readonly #links: GatewayLinks;

  constructor(host: Core, groups: Groups, links: GatewayLinks) {
    this.#host = host;
    this.#groups = groups;
    this.#links = links;
  }

  receive(session: Session, args: Args): Reply | Deferred {
    const form = `${args.count > 1 ? args.string(1).toUpperCase() : ''} ${args.count - 2}`;
    if (session.remote !== null) {
      if (form === 'AUTH 3') return this.#logIn(session, args);
      if (form === 'COPIES 5') return this.#waitForCopies(session, args);
      return form === 'SIZES 0' ? this.#sizes() : SYNTAX;
    }
    if (form !== 'HELLO 0' && form !== 'LINK 4') return SYNTAX;
    const replica = this.#replicaFor(session);
    if (isError(replica)) return replica;
    if (form === 'HELLO 0') return JSON.stringify(directoryOf(replica, this.#groups));
    return args.string(2) === replica.clusterId
      ? this.#link(replica, session, args)
      : OTHER_CLUSTER;
  }

  /** Returns this node's replica, or why the node does not serve the gateway. */
  #replicaFor({ isNode, user }: Session): Replica | ErrorReply {
    const { node, access, copies } = this.#host;
    const { replica } = node;
    if (isNode) return NODE_LOGIN;
    if (replica === null)
      return node.state === 'uninitialized' ? NO_CLUSTER : (copies.refusal ?? LOADING);
    if (!access.knowsUsers || replica.snapshots.isLoading) return LOADING;
    if (!mayLink(access.find(user)))
      return new ErrorReply(
        `NOPERM User ${user} may not use all keys and channels. A gateway's user needs ${GATEWAY_RULES}`,
      );
    if (node.level >= FIFTH_LEVEL) return this.#groupRefusal(replica) ?? replica;
    const mayRise = node.isLevelBehind || !this.#groups.store.hasCaughtUp;
    return mayRise ? LOADING : new LevelError(raftGateway, node.level);
  }

  #groupRefusal({ keyspace, clusterId }: Replica): ErrorReply | null {
    const { store, quarantine, definitions } = this.#groups;
    if (store.isApart) return APART;
    // Until a restored group has renewed its own record, its map leads to the original cluster.
    const own = keyspace.slots?.group(keyspace.slots.state.self);
    if (store.isAwaited || (own?.cluster ?? clusterId) !== clusterId) return LOADING;
    const lacksUsers = keyspace.slots !== null && definitions.keepsOut(keyspace, keyspace.slots);
    return quarantine.refusal ?? (lacksUsers ? NO_USERS : null);
  }

  #link(replica: Replica, session: Session, args: Args): Reply | Deferred {
    if (this.#groups.store.leader === null)
      return new Postponed((done) => this.#redirect(replica, session, done, this.#host.now()));
    const refusal = this.#links.accept(replica, session, {
      origin: args.string(3),
      incarnation: args.string(4),
      isInDoubt: args.string(5) !== '0',
      isAllowed: () => this.#groups.quarantine.refusal === null,
    });
    return refusal ?? DEFERRED;
  }

  /**
   * Names the leader once there is one that lives. Hundreds of gateways that asked again and again would slow
   * the election, and one that is sent to a frozen leader loses seconds there.
   */
  #redirect(replica: Replica, session: Session, done: (reply: Reply) => void, since: number): void {
    const { world, settings, lifecycle } = this.#host;
    const { raft, peers } = replica;
    const isAlive =
      !replica.isLeader && raft.trustsLeader && peers.link(replica.leader)?.connected === true;
    const hasExpired = this.#host.now() - since >= HOLD_ELECTIONS * settings.raftElectionTimeout;
    if (this.#groups.store.leader !== null) {
      const { host, port } = this.#host.address();
      done(new ErrorReply(`MOVED 0 ${host}:${port}`));
    } else if (isAlive) done(redirect(replica, false));
    else if (hasExpired || session.gone || lifecycle.isStopping) done(NO_LEADER);
    else world.timers.after(LOOK_INTERVAL, () => this.#redirect(replica, session, done, since));
  }

  /** A gateway has no password hashes, so it has the leader check each login. Answers 1 or 0. */
  #logIn(session: Session, args: Args): Reply | Deferred {
    const { access } = this.#host;
    const login = { name: args.string(2), password: args.string(3), address: args.string(4) };
    if (access.accepts(login.name, login.password)) return 1;
    if (!access.mayKnowLater(login.name)) return 0;
    return new Postponed((done) =>
      access.logInLater(session, login, (outcome) => {
        // A directory's user may have been created for this login.
        this.#links.tellChanges();
        done(isError(outcome) ? outcome : Number(outcome === 'accepted'));
      }),
    );
  }

  /** WAIT or WAITAOF, for the entries up to the given one. */
  #waitForCopies(session: Session, args: Args): Reply | Deferred {
    const numbers = args.strings().slice(2).map(Number);
    if (!numbers.every((number) => Number.isSafeInteger(number) && number >= 0)) return SYNTAX;
    const [index = 0, leader = 0, others = 0, countsReplicas, timeout = 0] = numbers;
    const wanted: CopiesWanted = { leader, others, countsReplicas: countsReplicas === 1, timeout };
    session.lastWrite = asLogIndex(Math.min(index, this.#host.sessions.applied));
    return session.port
      .localContext(session)
      .waitForCopies(wanted, (copies) => [copies.leader, copies.others, copies.replicas]);
  }

  #sizes(): Reply {
    return databasesStatus(this.#host).map(({ index, keys, expiring }) => [index, keys, expiring]);
  }
}
