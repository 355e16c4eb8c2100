import {
  type FeatureLevel,
  FIRST_LEVEL,
  NEWEST_LEVEL,
  redisVersionAt,
  UnsupportedLevel,
} from '../../base/feature-level.ts';
import { asNodeId, NO_NODE, type NodeId } from '../../base/ids.ts';
import type { Logger } from '../../base/logger.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import { type Place, peerCredentials } from '../../config/address.ts';
import type { Settings } from '../../config/settings.ts';
import { Keyspace } from '../../keyspace/keyspace.ts';
import type { Member } from '../../raft/configuration.ts';
import { nodeIdFromRandom } from '../../raft/raft.ts';
import type { Restored } from '../../raft/setup.ts';
import { allowedLevel } from '../../replica/feature-levels.ts';
import { LogStore } from '../../replica/log-store.ts';
import { receiveEntries } from '../../replica/received.ts';
import { salvagedMembers } from '../../replica/repair/assessment.ts';
import { Replica } from '../../replica/replica.ts';
import type { ReplicaEvents } from '../../replica/replica-setup.ts';
import { pointOf } from '../../replica/snapshot/snapshots.ts';
import { type WitnessEvents, withoutClients } from '../../replica/witness/events.ts';
import { randomDigits } from '../../world/random-digits.ts';
import type { World } from '../../world/world.ts';
import { FOUNDING_ENTRIES, FOUNDING_TERM } from './bootstrap/founding.ts';
import type { Markers } from './bootstrap/markers.ts';
import { clusterSecret, secretWarning } from './cluster-secret.ts';
import { type Identity, type MemberFiles, NodeFiles } from './member-files.ts';

export type NodeState = 'uninitialized' | 'joining' | 'loading' | 'up';

export interface NodeSetup {
  readonly world: World;
  readonly settings: Settings;
  readonly table: CommandTable;
  readonly logger: Logger;
  readonly address: () => Place;
  readonly events: ReplicaEvents;
  /** Take the place of `events` for a witness that runs inside another group's server. */
  readonly hosted?: WitnessEvents;
  /** A replica with a dataset now exists. */
  readonly started: (replica: Replica) => void;
}

/** Whose files a server has opened. */
export interface StoredMember {
  readonly clusterId: string;
  readonly id: NodeId;
  readonly secret: string;
  /** As of the end of its log. */
  readonly members: readonly Member[];
}

type Admit = (stored: StoredMember, start: () => void) => void;

/** Reads the terms and configurations of a member's files. */
function restoredFrom({ log, disk, replaceLog }: MemberFiles): Restored {
  return new LogStore(log, replaceLog).restore(disk.stored && pointOf(disk.stored.meta));
}

/** This node as a cluster member: builds a replica from nothing, or from the files on disk. */
export class Node {
  /** Why the last attempt to join has failed. */
  joinFailure: string | null = null;
  readonly #setup: NodeSetup;
  readonly #files: NodeFiles;
  /** `loading` until {@link open} has read the disk. */
  #state: NodeState = 'loading';
  #replica: Replica | null = null;
  #member: Replica | null = null;
  /** A member's files that are open, and on which no replica runs. */
  #unused: MemberFiles | null = null;
  /** `raft.init` is about to create a cluster: commands wait, as they do while files are opened. */
  isAboutToInit = false;
  /** What the cluster had committed when this node became a founding member, late. */
  commitAtJoin = 0;
  /** A gateway has no log. This keyspace holds the users and the feature level that it is told. */
  readonly mirror: Keyspace | null;

  constructor(setup: NodeSetup) {
    this.#setup = setup;
    this.mirror = setup.settings.gateway === '' ? null : new Keyspace(1);
    this.#files = new NodeFiles(setup);
  }

  get state(): NodeState {
    const isLoading = this.#replica?.snapshots.isLoading ?? this.isAboutToInit;
    return isLoading || this.#replica?.raft.floor ? 'loading' : this.#state;
  }

  /** Whoever hears from this node's replica. */
  get events(): NodeSetup['events'] {
    return this.#setup.events;
  }

  /** Of the log. */
  get path(): string {
    return this.#files.path;
  }

  get markers(): Markers {
    return this.#files.markers;
  }

  /** What serves clients. Null until this node is a member, and always for a witness. */
  get replica(): Replica | null {
    return this.#replica;
  }

  /** What other nodes talk to: {@link replica}, or that of a witness. */
  get member(): Replica | null {
    return this.#member;
  }

  /** The keyspace of {@link replica}, or else the {@link mirror}. */
  get keyspace(): Keyspace | null {
    return this.#replica?.keyspace ?? this.mirror;
  }

  /** The feature level as of the last applied entry. */
  get level(): FeatureLevel {
    return this.keyspace?.level ?? NEWEST_LEVEL;
  }

  /** What this node reports as `redis_version`. It does not drop while a start replays the log. */
  get redisVersion(): string {
    const level = this.#replica?.levels.required ?? FIRST_LEVEL;
    const isKnown = level > FIRST_LEVEL || (this.#replica?.applied ?? 0) > 0;
    return redisVersionAt(isKnown ? level : allowedLevel(this.#setup.settings));
  }

  /** Whether {@link level} will rise without an upgrade, once more of the log is applied. */
  get isLevelBehind(): boolean {
    return this.#replica?.levels.isBehind(this.#replica.applied) === true;
  }

  set joining(on: boolean) {
    if (on) this.joinFailure = null;
    if (this.#member === null) this.#state = on ? 'joining' : 'uninitialized';
  }

  /**
   * Takes over what an earlier process left. `done` gets why it cannot be used, or null. A member's files
   * stay unused, and `done` is not called, until `admit` starts them.
   */
  open(done: (error: Error | null) => void, admit: Admit = (_stored, start) => start()): void {
    if (this.mirror !== null) {
      this.#state = 'up';
      done(null);
      return;
    }
    this.#files.look((error, found) => {
      if (error === null && found !== null) this.#takeOver(found, admit, done);
      else {
        if (error === null) this.#state = 'uninitialized';
        done(error);
      }
    });
  }

  #takeOver(found: MemberFiles, admit: Admit, done: (error: Error | null) => void): void {
    const { logger, settings } = this.#setup;
    const { log, disk } = found;
    const snapshot = disk.stored === null ? '' : `, snapshot of entry ${disk.stored.meta.index}`;
    logger.notice(
      `Raft log ${this.#files.path}: node ${log.nodeId} of cluster ${log.clusterId}, ` +
        `entries ${log.firstIndex} to ${log.lastIndex}, term ${log.hardState.term}${snapshot}`,
    );
    this.#unused = found;
    let restored: Restored;
    try {
      restored = restoredFrom(found);
    } catch (cause) {
      if (!(cause instanceof UnsupportedLevel)) throw cause;
      this.stop(() => done(cause));
      return;
    }
    const salvage = found.findings?.salvage;
    const stored = {
      clusterId: log.clusterId,
      id: asNodeId(log.nodeId),
      secret: clusterSecret(log.secret, settings),
      members:
        (salvage && salvagedMembers(salvage)) ??
        restored.configurations.at(-1)?.configuration.members ??
        [],
    };
    admit(stored, () => {
      this.#unused = null;
      if (this.#start(found, restored).isUnheard) {
        const { host, port } = this.#setup.address();
        logger.warning(
          `Joined, but not contacted by the leader yet. If this persists, ${host}:${port} is ` +
            'unreachable: correct raft.addr and repeat RAFT.CLUSTER JOIN',
        );
      }
      done(null);
    });
  }

  /** Throws if this node could not store what a member must store. */
  probe(): void {
    this.#files.probe();
  }

  /** Creates a new member's log. */
  create(identity: Identity, how: 'init' | 'join'): Replica {
    // Tells an INIT whose first entries were never written from a node that joined and heard nothing yet.
    const { nodeId: vote } = identity;
    const hardState = how === 'init' ? { term: 1, vote } : { term: 0, vote: 0 };
    return this.#start(this.#files.create(identity, hardState));
  }

  /** Creates the log of a founding member, with the founding entries if `records` has them. */
  createFounder(identity: Identity, records: Buffer, done: (error: Error | null) => void): void {
    const count = records.length === 0 ? 0 : FOUNDING_ENTRIES;
    if (count > 0 && receiveEntries(records, 1, count, 0) === null) {
      throw new Error('the founding entries are damaged');
    }
    const hardState = { term: FOUNDING_TERM, vote: 0 };
    const files = this.#files.create(identity, hardState);
    this.#state = 'joining';
    const batch = { first: 1, count, pieces: [records], bytes: records.length };
    files.log.append({ ...batch, hardState, truncateFrom: 0 }, (error) => {
      if (error === null) this.#start(files);
      done(error);
    });
  }

  #start(files: MemberFiles, restored: Restored = restoredFrom(files)): Replica {
    this.markers.release();
    const { world, settings, table, address, events, hosted, logger } = this.#setup;
    const isWitness = settings.raftWitness;
    const { clusterId, secret } = files.log;
    this.checkSecret(secret);
    const keyspace = new Keyspace(settings.databases, {
      high: Number.parseInt(clusterId.slice(0, 8), 16) || 1,
      low: Number.parseInt(clusterId.slice(8, 16), 16) || 1,
    });
    const replica = new Replica({
      ...files,
      restored,
      world,
      table,
      keyspace,
      settings,
      address,
      isWitness,
      events: isWitness ? withoutClients(hosted ?? events, events) : events,
      secret: () => clusterSecret(secret, settings),
      password: () => peerCredentials(settings).password,
      warning: (text) => logger.warning(text),
    });
    this.#member = replica;
    this.#state = 'up';
    if (isWitness) return replica;
    this.#replica = replica;
    this.#setup.started(replica);
    return replica;
  }

  /** Warns if there is no cluster secret, or if the configured one is not in use. */
  checkSecret(stored: string | undefined = this.#member?.store.log.secret): void {
    const warning = stored === undefined ? null : secretWarning(stored, this.#setup.settings);
    if (warning !== null) this.#setup.logger.warning(warning);
  }

  /** 32 random hex digits. */
  newClusterId(): string {
    return randomDigits(this.#setup.world.random, 4);
  }

  /** The configured id, or a random one that is not in `used`. */
  newNodeId(used: ReadonlySet<NodeId>, configured: number): NodeId {
    if (configured !== 0) return asNodeId(configured);
    let id: NodeId = NO_NODE;
    do id = nodeIdFromRandom(this.#setup.world.random.uint32());
    while (used.has(id));
    return id;
  }

  /** Closes the log; calls `done` when everything is on disk. */
  stop(done: (error: Error | null) => void): void {
    const unused = this.#unused;
    this.#unused = null;
    if (unused !== null) {
      unused.log.abandon();
      unused.disk.close(done);
    } else if (this.#member === null) done(null);
    else this.#member.stop(done);
  }

  /** Deletes the files of a node that has stopped, or never started. */
  destroy(done: (error: Error | null) => void): void {
    this.#files.destroy(done);
  }

  /** Moves a removed node's files aside, so that the next start begins afresh. */
  archive(): void {
    this.#files.archive(this.#member?.self ?? 0);
  }
}
