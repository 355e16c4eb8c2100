import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { LogIndex } from '../../../base/ids.ts';
import type { Done } from '../../../client/connection.ts';
import type { LocalFailover } from '../../../commands/follow/local-following.ts';
import { followState, sourceName } from '../../../commands/follow/state.ts';
import { exclusion } from '../../../commands/load/exclusions.ts';
import { setPolicy, storedPolicy } from '../../../commands/policy/stored.ts';
import { REPLICATION_PARAMETERS } from '../../../config/parameters-replication.ts';
import type { Replica } from '../../../replica/replica.ts';
import { Args } from '../../../resp/args.ts';
import { ErrorReply, OK } from '../../../resp/reply.ts';
import { LOADING } from '../../../server/errors.ts';
import { isLoneServer } from '../../../server/policy/lone-server.ts';
import type { Address } from '../../../world/world.ts';
import type { Replicas } from '../feed/replicas.ts';
import { appendRefusal, proposeFollowEntry, proposePromotion } from '../follow/cut-over.ts';
import type { Following } from '../follow/following.ts';
import type { ReplicationHost } from '../host.ts';
import {
  BY_OPERATOR,
  controlOfCluster,
  controlOfPrimary,
  controlOfReplica,
  formatControl,
  parseControl,
  type RoleControl,
  type ServerState,
  whyNoDemotion,
  whyNoFailover,
} from './rules.ts';

/** Every Sentinel subscribes to this on each server that it monitors. */
const HELLO_CHANNEL = '__sentinel__:hello';
/** In ms: how long, and how often, a promotion checks whether the received writes are applied. */
const DRAIN_TIMEOUT = 1000;
const DRAIN_POLL = 5;

const GUARANTEE =
  "A Redis Sentinel monitors this server. This setup has Redis's guarantee, not balsa's: replication is " +
  'asynchronous, so a failover can lose acknowledged writes. To lose none, run three nodes with ' +
  'raft.peers, and point Sentinel clients at raft.sentinel-port';
const NO_WHOLE_COPY = new ErrorReply(
  'ERR this replica is loading or has halted. REPLICAOF NO ONE FORCE, outside MULTI, promotes it anyway',
);

/** Lets Redis Sentinels fail over lone servers. They always send REPLICAOF inside a transaction. */
export class SentinelFailover implements LocalFailover {
  readonly #host: ReplicationHost;
  readonly #following: Following;
  readonly #replicas: Replicas;
  /** The entry that has last changed the stored record, and its value. */
  #stored: { readonly index: LogIndex; readonly control: RoleControl } | null = null;
  /** A Sentinel has connected to this process. */
  #isWatched = false;
  /** The last warning on each topic. Sentinels repeat a refused command for ever. */
  readonly #warnings: Map<string, string> = new Map();

  constructor(host: ReplicationHost, following: Following, replicas: Replicas) {
    this.#host = host;
    this.#following = following;
    this.#replicas = replicas;
    following.onLinkChange = (replica) => this.#updateControl(replica);
    replicas.onLoaded = (replica) => this.#updateControl(replica);
    following.onKeepCopy = (replica) => {
      if (appendRefusal(replica) === null && this.#stateOf(replica).hasLevel)
        this.#store(replica, BY_OPERATOR);
    };
    host.events.memberTick.add((replica) => {
      this.#updateControl(replica);
      this.#explain(replica);
    });
  }

  /** `slave_priority` in INFO. Sentinels never choose a replica that reports 0. */
  get priority(): number {
    const { node, settings } = this.#host;
    const { replica } = node;
    if (replica === null || appendRefusal(replica) !== null) return 0;
    const state = this.#stateOf(replica);
    const followed = followState(replica.keyspace);
    const hasWholeCopy = followed?.halt === null && followed.position !== null;
    return hasWholeCopy && state.isLone && state.control.by === 'sentinels'
      ? settings.replicaPriority
      : 0;
  }

  refusal(target: Address | null): ErrorReply | null {
    const { replica } = this.#host.node;
    if (replica === null || (isLoneServer(replica) && !replica.servesReads)) return LOADING;
    const state = this.#stateOf(replica);
    const why =
      target === null
        ? whyNoFailover(state)
        : whyNoDemotion(state, sourceName(target), this.#seesSentinel());
    if (why === null) return appendRefusal(replica) ?? obstacle(replica, target);
    const command = `REPLICAOF ${target === null ? 'NO ONE' : `${target.host} ${target.port}`}`;
    const text = `Sentinels may not change this server's role: ${why}. To do so yourself, send ${command} outside MULTI`;
    this.#warn('refusal', `Refused REPLICAOF in a transaction. ${text}`);
    return new ErrorReply(`ERR Command not allowed inside a transaction. ${text}`);
  }

  changeRole(target: Address | null, done: Done): void {
    this.#changeRole(target, this.#host.now() + DRAIN_TIMEOUT, done);
  }

  #changeRole(target: Address | null, deadline: number, done: Done): void {
    const host = this.#host;
    const { replica } = host.node;
    // The rest of the transaction must not run while the entry is being applied.
    const answer: Done = (reply) =>
      void host.world.timers.after(0, () => {
        done(reply);
        host.touch();
      });
    const refusal = this.refusal(target);
    if (refusal !== null || replica === null) answer(refusal);
    else if (target !== null) this.#demote(replica, target, answer);
    else if (this.#following.link?.isIdle === false && host.now() < deadline)
      host.world.timers.after(DRAIN_POLL, () => this.#changeRole(null, deadline, done));
    else this.#promote(replica, answer);
  }

  /** Unlike an operator's cut-over, this does not ask the source, which Sentinels have given up. */
  #promote(replica: Replica, done: Done): void {
    const state = followState(replica.keyspace);
    if (state === null) {
      done(OK);
      return;
    }
    proposePromotion(this.#host, replica, { attempt: state.attempt, isForced: false }, (reply) => {
      if (reply === OK) {
        this.#host.logger.warning(
          `Promoted by a Sentinel failover at offset ${state.position?.offset ?? 0} of ` +
            `${sourceName(state)}: taking writes. Later writes of that server are lost`,
        );
      }
      done(reply);
    });
  }

  #demote(replica: Replica, target: Address, done: Done): void {
    const name = sourceName(target);
    // A server that never had a source or a replica has no history to compare.
    const order = this.#stateOf(replica).control.by === '' ? {} : ({ isBySentinel: true } as const);
    this.#store(replica, { by: 'sentinels', partners: [name] });
    proposeFollowEntry(this.#host, replica, { kind: 'follow', ...target, ...order }, (reply) => {
      if (reply === OK)
        this.#host.logger.warning(
          `Following ${name} after a Sentinel failover: its data replaces this server's`,
        );
      done(reply);
    });
  }

  #updateControl(replica: Replica): void {
    if (appendRefusal(replica) !== null) return;
    let state = this.#stateOf(replica);
    if (!state.hasLevel) return;
    if (this.#stored !== null && replica.applied < this.#stored.index) {
      // Only a primary's partners are added to a record that is not applied yet. Other changes wait.
      if (this.#stored.control.by !== 'operator' || state.source !== null) return;
      state = { ...state, control: this.#stored.control };
    }
    const next = this.#nextControl(state);
    if (formatControl(next) !== formatControl(state.control)) this.#store(replica, next);
  }

  #nextControl(state: ServerState): RoleControl {
    const { control, isLone, source } = state;
    const { link } = this.#following;
    if (!isLone) return controlOfCluster(control);
    if (source !== null)
      return link?.sourceKind
        ? controlOfReplica(state, link.sourceKind, link.state === 'connected')
        : control;
    const servers = this.#replicas.servers();
    // A balsa acknowledges 0 while it loads.
    const balsas = servers
      .filter(({ isBalsa, facts }) => isBalsa && facts.offset > 0)
      .map(({ facts }) => sourceName(facts));
    return servers.length === 0 ? control : controlOfPrimary(control, balsas);
  }

  #stateOf(replica: Replica): ServerState {
    const { keyspace } = replica;
    const followed = followState(keyspace);
    return {
      control: parseControl(storedPolicy(keyspace, 'role-control')),
      isLone: isLoneServer(replica),
      hasLevel: keyspace.level >= FOURTH_LEVEL,
      hasKeys: keyspace.size > 0,
      keepsCopy: followed !== null && followed.halt !== null && followed.position === null,
      replicas: this.#replicas.servers().map(({ facts }) => sourceName(facts)),
      source: followed && sourceName(followed),
    };
  }

  #store(replica: Replica, control: RoleControl): void {
    const entry = Args.of([setPolicy.name, 'role-control', formatControl(control)]);
    this.#stored = { index: replica.appender.own(entry), control };
    replica.touch();
  }

  #seesSentinel(): boolean {
    this.#isWatched ||= this.#host.pubsub.subscriptions.count('channel', HELLO_CHANNEL) > 0;
    return this.#isWatched;
  }

  /** Tells the operator what to expect of Sentinels, whenever that changes. */
  #explain(replica: Replica): void {
    const { replicaPriority } = this.#host.settings;
    if (
      replicaPriority !== REPLICATION_PARAMETERS.replicaPriority.default &&
      !isLoneServer(replica)
    ) {
      this.#warn(
        'priority',
        `replica-priority ${replicaPriority} has no effect: in a cluster of several nodes any member can ` +
          'be elected. Move leadership with RAFT.TRANSFER_LEADER',
      );
    }
    if (!this.#seesSentinel() || !replica.servesReads) return;
    const state = this.#stateOf(replica);
    const why = whyNoFailover(state);
    const remedy =
      state.source === null
        ? 'Stop that Sentinel or send it SENTINEL RESET, and point its clients at raft.sentinel-port'
        : 'Promote it yourself with REPLICAOF NO ONE';
    this.#warn(
      'watched',
      why === null
        ? GUARANTEE
        : `A Redis Sentinel monitors this server, but cannot promote or demote it: ${why}. ${remedy}`,
    );
  }

  #warn(topic: 'watched' | 'priority' | 'refusal', text: string): void {
    if (this.#warnings.get(topic) !== text) this.#host.logger.warning(text);
    this.#warnings.set(topic, text);
  }
}

/** What stands in the way of a change that is permitted. */
function obstacle({ keyspace }: Replica, target: Address | null): ErrorReply | null {
  if (target !== null) return exclusion(keyspace, 'following');
  const state = followState(keyspace);
  return state !== null && (keyspace.isImporting || state.halt !== null) ? NO_WHOLE_COPY : null;
}
