import { requireSupported } from '../../../base/feature-level.ts';
import { asNodeId, NO_NODE, type NodeId } from '../../../base/ids.ts';
import { messageOf } from '../../../base/message-of.ts';
import { entryBytesFor } from '../../../budget/budget.ts';
import type { ProbeRequest } from '../../../commands/local.ts';
import type { Settings } from '../../../config/settings.ts';
import { maxDatabases } from '../../../keyspace/database-count.ts';
import { newSecret } from '../../../replica/links/handshake.ts';
import { ErrorReply, isError, type Reply, SimpleString } from '../../../resp/reply.ts';
import { JOINING, LOADING } from '../../errors.ts';
import { type Members, type MembersHost, NODES_ONLY, WITNESS_IS_OPEN } from '../members.ts';
import { peerSetup } from '../peer-setup.ts';
import type { Shared } from '../shared.ts';
import { type Decision, decide } from './decision.ts';
import { foundingRecords } from './founding.ts';
import { FoundingGuard, foundsByItself } from './founding-guard.ts';
import { searchMembers } from './peer-search.ts';
import { type EmptyReport, type Invitation, probe } from './probe.ts';
import { importerAmong } from './redis-data.ts';
import { emptyReport, memberReport, peersOf } from './reports.ts';

const NO_PEERS = new ErrorReply('NOCLUSTER No Raft Cluster, and raft.peers is not set');
/** In ms: between rounds of probes, between searches for members, between equal log lines. */
const PROBE_INTERVAL = 200;
const SEARCH_INTERVAL = 2000;
const REMINDER_INTERVAL = 30_000;
/** Milliseconds for which RAFT.CLUSTER INIT waits for the peers, besides `raft.founding-delay`. */
const INIT_TIMEOUT = 5000;
const AWAITS_INIT: string =
  'raft.auto-init is no. For a new cluster, send RAFT.CLUSTER INIT to one node. If there was one, restore its backup';
const INIT_RUNS = new ErrorReply('ERR another RAFT.CLUSTER INIT is waiting for the peers');

/** A RAFT.CLUSTER INIT that waits for the peers. */
interface InitRequest {
  readonly clusterId: string | null;
  readonly until: number;
  readonly done: (reply: Reply) => void;
  /** What it has last waited for. */
  obstacle: string;
}

type Parts = MembersHost & Pick<Shared, 'waiting'>;

/**
 * Makes an empty node a member without an operator's command: `raft.peers` and `raft.init`.
 *
 * A node founds a cluster only after two rounds in which all peers were empty under the same ids.
 * Answering the second round, the confirmation, voids the answers that a node itself is waiting for.
 * So at most one of two rivals founds, and nobody accepts a late invitation from a founder that has
 * since lost its disk.
 */
export class Bootstrap {
  readonly guard: FoundingGuard;
  readonly #server: Parts;
  readonly #members: Members;
  #id: NodeId = NO_NODE;
  #nextAt = 0;
  #isProbing = false;
  #request: InitRequest | null = null;
  /** Confirmations given to other nodes. */
  #confirmations = 0;
  #logged: { readonly why: string; readonly at: number } = { why: '', at: 0 };

  constructor(server: Parts, members: Members) {
    this.#server = server;
    this.#members = members;
    this.guard = new FoundingGuard(server);
    server.events.started.add(() => this.start());
    server.events.tick.add(() => this.turn());
  }

  /** The node has opened its files. */
  start(): void {
    const { node, settings, logger } = this.#server;
    this.guard.start();
    if (node.state !== 'uninitialized') return;
    if (!foundsByItself(settings))
      logger.warning(`This node is in no cluster, and ${remedy(settings)}`);
    if (!settings.raftInit) return;
    if (settings.raftPeers !== '')
      logger.warning('raft.init is ignored, because raft.peers is set. Remove raft.init');
    else if (settings.raftAutoInit) node.isAboutToInit = true;
    else this.#wait(AWAITS_INIT);
  }

  /** RAFT.CLUSTER INIT. Peers that wait for it found their cluster together, with the usual checks. */
  init(clusterId: string | null, done: (reply: Reply) => void): void {
    const { raftPeers, raftAutoInit, raftWitness, raftFoundingDelay } = this.#server.settings;
    const until = this.#server.now() + raftFoundingDelay + INIT_TIMEOUT;
    const onlyJoins = raftWitness || this.#server.settings.raftReader;
    if (raftPeers === '' || raftAutoInit || onlyJoins) this.#members.init(clusterId, done);
    else if (this.#request !== null) done(INIT_RUNS);
    else this.#request = { clusterId, until, done, obstacle: 'the peers have not answered' };
  }

  #refuseInit(why: string): void {
    this.#request?.done(new ErrorReply(`ERR no cluster was created: ${why}`));
    this.#request = null;
  }

  /** Periodic work. */
  turn(): void {
    const { node, settings } = this.#server;
    if (node.isAboutToInit && this.guard.hasListened) this.#init();
    if (node.member !== null) this.guard.turn();
    const now = this.#server.now();
    if (this.#request !== null && now >= this.#request.until)
      this.#refuseInit(this.#request.obstacle);
    if (settings.raftPeers === '' || now < this.#nextAt || this.#isProbing) return;
    if (node.member !== null) {
      this.#nextAt = now + SEARCH_INTERVAL;
      searchMembers(node.member, () => peersOf(settings));
    } else if (node.state === 'uninitialized' && this.#reserveId()) this.#probe(null);
  }

  /** RAFT.NODE PROBE. */
  answer({ from, confirms, isNode }: ProbeRequest): Reply {
    const { node, settings } = this.#server;
    if (!isNode && settings.raftClusterPassword !== '') return NODES_ONLY;
    if (node.member !== null) {
      return JSON.stringify(memberReport(this.#server, node.member, asNodeId(from)));
    }
    if (node.state === 'loading') return LOADING;
    if (settings.raftPeers === '') return NO_PEERS;
    if (this.#id === NO_NODE) return JOINING;
    if (confirms && from !== this.#id) this.#confirmations++;
    return JSON.stringify(this.#report());
  }

  #init(): void {
    const { node, logger, waiting, settings } = this.#server;
    const setting = settings.standalone ? 'standalone' : 'raft.init';
    node.isAboutToInit = false;
    const { objection } = this.guard;
    if (objection !== null) {
      logger.warning(
        `${setting} creates no cluster: ${objection}. Send RAFT.CLUSTER JOIN with the address of a ` +
          'member, or RAFT.CLUSTER INIT if you do want a new cluster',
      );
    } else {
      this.#members.init(null, (reply) => {
        if (!isError(reply)) logger.notice('Created a new cluster with this node as its leader');
        // A witness or a reader can still join a cluster.
        else if (settings.raftWitness || settings.raftReader)
          logger.warning(`${setting} failed: ${reply.text}`);
        else
          this.#server.lifecycle.unfit(
            `${setting} failed: ${reply.text}. Check the permissions and free space of ${settings.dir}`,
          );
      });
    }
    waiting.wake('leader');
  }

  /** Returns whether this node has an id to offer. */
  #reserveId(): boolean {
    const { node, settings } = this.#server;
    if (this.#id !== NO_NODE) return true;
    try {
      if (settings.raftId !== 0) {
        throw new Error('raft.id is set, but an empty node needs a new id. Remove raft.id');
      }
      const id = node.markers.reservedId || node.newNodeId(new Set(), 0);
      node.markers.reserve(id);
      this.#id = id;
    } catch (error) {
      this.#wait(messageOf(error));
    }
    return this.#id !== NO_NODE;
  }

  #report(): EmptyReport {
    const isReady = this.#server.node.state === 'uninitialized' && this.guard.hasListened;
    const objection = this.guard.objection ?? (isReady ? '' : 'it is starting');
    const report = emptyReport(this.#server, this.#id, objection);
    if (report.objection !== '' || this.#server.settings.raftAutoInit) return report;
    return { ...report, objection: AWAITS_INIT, awaitsInit: true };
  }

  /** `expected`: the founders that the first round has found, if this is the second. */
  #probe(expected: readonly EmptyReport[] | null): void {
    const { settings, node } = this.#server;
    const setup = peerSetup(this.#server, settings.raftConnectionTimeout);
    const command = ['RAFT.NODE', 'PROBE', String(this.#id), ...(expected ? ['CONFIRM'] : [])];
    const confirmations = this.#confirmations;
    const { raftPeers } = settings;
    this.#isProbing = true;
    probe(setup, peersOf(settings), command, (answers) => {
      this.#isProbing = false;
      this.#nextAt = this.#server.now() + PROBE_INTERVAL;
      const isVoid = confirmations !== this.#confirmations || raftPeers !== settings.raftPeers;
      // Rivals that try again in step would void each other's answers for ever.
      if (isVoid && this.#request !== null)
        this.#nextAt += this.#server.world.random.uint32() % (2 * PROBE_INTERVAL);
      if (isVoid || node.state !== 'uninitialized' || this.#server.lifecycle.isStopping) return;
      this.#act(decide(this.#report(), answers, this.#request !== null), expected);
    });
  }

  #act(decision: Decision, expected: readonly EmptyReport[] | null): void {
    if (decision.kind === 'accept' || decision.kind === 'join')
      this.#refuseInit('the peers have one, which this node joins');
    if (decision.kind === 'wait') this.#wait(decision.why);
    else if (decision.kind === 'accept') this.#accept(decision.clusterId, decision.invitation);
    else if (decision.kind === 'join') this.#join(decision);
    else if (expected === null) this.#probe(decision.founders);
    else if (decision.founders.every(({ id }, i) => id === expected[i]?.id)) this.#found(expected);
  }

  #found(founders: readonly EmptyReport[]): void {
    const { node, world, settings } = this.#server;
    const level = Math.min(...founders.map((founder) => founder.level));
    const records = foundingRecords({
      level,
      entryBytes: entryBytesFor(world.process.limits.heap),
      // The first leader sets the log's time, once it has compared clocks.
      time: 0,
      configuration: {
        change: {
          kind: 'bootstrap',
          id: this.#id,
          ...importerAmong(this.#server, founders, level),
        },
        members: founders.map(({ id, host, port, isWitness }) => ({
          id: asNodeId(id),
          host,
          port,
          voting: true,
          ...(isWitness && { isWitness }),
        })),
        databases: Math.min(settings.databases, maxDatabases(level)),
      },
    }).toString('base64');
    const secret = newSecret(world.random);
    const request = this.#request;
    const clusterId = request?.clusterId ?? node.newClusterId();
    this.#request = null;
    this.#accept(clusterId, { secret, level, records, commit: 0, isOpen: true }, () =>
      request?.done(new SimpleString(`OK ${clusterId}`)),
    );
  }

  #accept(
    clusterId: string,
    { secret, level, records, commit, isOpen }: Invitation,
    stored: () => void = () => {},
  ): void {
    const { node, access, logger, settings } = this.#server;
    if (settings.raftWitness && !isOpen && access.isOpen && access.isForAll) {
      this.#wait(WITNESS_IS_OPEN.text);
      return;
    }
    const identity = { clusterId, secret, nodeId: this.#id, contentVersion: level };
    const done = (error: unknown): void => {
      if (error === null) {
        logger.notice(`Founding member of cluster ${clusterId}: node ${this.#id}`);
        stored();
      } else this.#server.lifecycle.unfit(`Cannot create the Raft log: ${messageOf(error)}`);
    };
    try {
      requireSupported('the cluster', level);
      if (!settings.raftWitness) {
        if (!isOpen) access.close();
        node.commitAtJoin = commit;
      }
      node.createFounder(identity, Buffer.from(records, 'base64'), done);
    } catch (error) {
      done(error);
    }
  }

  #join({ via, replaces }: Decision & { kind: 'join' }): void {
    const { logger, node } = this.#server;
    const usedUp = (): void => {
      node.markers.release();
      this.#id = NO_NODE;
    };
    const done = (reply: Reply): void => {
      if (isError(reply)) {
        this.#wait(reply.text);
        return;
      }
      const how = replaces === 0 ? '' : `, replacing node ${replaces}`;
      logger.notice(`Joined cluster ${node.member?.clusterId} as node ${this.#id}${how}`);
    };
    const log = (why: string): void => this.#wait(why);
    this.#members.join(via, done, { id: this.#id, replaces, usedUp, log });
  }

  #wait(why: string): void {
    if (this.#request !== null) this.#request.obstacle = why;
    const at = this.#server.now();
    const interval = why === this.#logged.why ? REMINDER_INTERVAL : SEARCH_INTERVAL;
    if (this.#logged.why !== '' && at < this.#logged.at + interval) return;
    this.#logged = { why, at };
    this.#server.logger.warning(`Waiting to form or join a cluster: ${why}`);
  }
}

/** What an empty node that creates no cluster by itself is waiting for. */
function remedy({ raftWitness, raftReader, clusterEnabled, standalone }: Settings): string {
  const join = 'RAFT.CLUSTER JOIN with the address of a member';
  if (raftWitness || raftReader || standalone) return `waits for ${join}`;
  if (clusterEnabled) return `waits for balsa-admin cluster, redis-cli --cluster or ${join}`;
  return (
    'answers NOCLUSTER. For a single server, restart it with --standalone. For a cluster, set ' +
    `raft.peers, or send RAFT.CLUSTER INIT or ${join}`
  );
}
