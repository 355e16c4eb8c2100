import { VERSION } from '../../base/version.ts';
import type {
  ClientFacts,
  ClusterFacts,
  LocalMonitors,
  LocalNode,
  LocalPause,
  LocalSaving,
  LocalSession,
  LocalSubscriptions,
  LocalTracking,
  LocalUsers,
  MemoryFacts,
  Postponed,
  ShutdownMode,
} from '../../commands/local.ts';
import type { LocalObserver } from '../../commands/observer.ts';
import type { LocalGroups } from '../../commands/slots/local-groups.ts';
import { isSensitive } from '../../config/parameters.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import { rewriteFile } from '../../world/rewrite-file.ts';
import type { Access } from '../access/access.ts';
import { CopyWaits } from '../dispatch/copies.ts';
import type { Demotion } from '../dispatch/demotion.ts';
import { missing } from '../errors.ts';
import type { ServerEnd } from '../node/shared.ts';
import { REDACTED } from '../observe/words.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import type { Session } from '../session/session.ts';
import { replicasOf } from '../status/role-status.ts';
import { lifetimeCounters } from '../status/server-status.ts';
import type { Admin } from './admin.ts';
import { clusterFacts } from './cluster-view.ts';
import { infoText, legacyRaftInfo } from './info.ts';
import { type InfoSource, modeOf } from './info-sections.ts';
import { NOT_STOPPED, type Shutdown } from './shutdown.ts';

type Parameters = readonly (readonly [name: string, value: string])[];

/** What WAIT and WAITAOF need. */
export type Waits = Pick<CopyWaits, 'proved' | 'expect' | 'known' | 'wait' | 'end'>;

export interface ViewHost extends InfoSource {
  readonly demotion: Demotion;
  readonly lifecycle: ServerEnd & { readonly shutdown: Shutdown };
}

/** Without sharding, CLUSTER still shows this group, but nothing can change its slots. */
const ONE_GROUP: LocalGroups = {
  isAwaited: false,
  isReplaying: false,
  moves: { list: () => [] },
  shownView: () => null,
  isUnreachable: () => false,
  refuseShardChannels: () => null,
  request: () => missing('sharding'),
  get admin() {
    return missing('sharding');
  },
  get discovery() {
    return missing('sharding');
  },
  get shardGroups() {
    return missing('sharding');
  },
  get migrations() {
    return missing('sharding');
  },
};

/** This node as the local commands see it. */
export class LocalView implements LocalNode {
  readonly admin: Admin;
  readonly version: string = VERSION;
  readonly copies: Waits;
  readonly #server: ViewHost;

  constructor(server: ViewHost, admin: Admin, copies: Waits = new CopyWaits(server)) {
    this.#server = server;
    this.copies = copies;
    this.admin = admin;
  }

  get mode(): LocalNode['mode'] {
    return modeOf(this.#server);
  }

  get answersStrangers(): boolean {
    return false;
  }

  get groups(): LocalGroups {
    return this.#server.services.sharding ?? ONE_GROUP;
  }

  get cursors(): LocalNode['cursors'] {
    return this.#server.services.cursors ?? missing('search');
  }

  get gateways(): LocalNode['gateways'] {
    return this.#server.services.gateways ?? missing('gateways');
  }

  get subscriptions(): LocalSubscriptions {
    return this.#server.pubsub.subscriptions;
  }

  get tracking(): LocalTracking {
    return this.#server.pubsub.tracking;
  }

  get pause(): LocalPause {
    return this.#server.dispatcher.pause;
  }

  get saving(): LocalSaving {
    return this.#server.saving;
  }

  get replication(): LocalNode['replication'] {
    return this.#server.services.replication ?? missing('replication');
  }

  get replicas(): LocalNode['replicas'] {
    return replicasOf(this.#server);
  }

  get observer(): LocalObserver {
    return this.#server.statistics.observer;
  }

  get monitors(): LocalMonitors {
    return this.#server.statistics.observer.monitors;
  }

  memory(): MemoryFacts {
    const { world, facts, clients } = this.#server;
    const { total } = world.process.memory();
    let clientBuffers = 0;
    for (const { queryBufferBytes, socket } of clients.active()) {
      clientBuffers += queryBufferBytes + socket.buffered;
    }
    const databases = (this.keyspace?.databases() ?? [])
      .filter((db) => db.size > 0)
      .map(({ index, size, deadlines }) => ({ index, keys: size, deadlines }));
    const peak = Math.max(facts.memory.peak, total);
    const resident = world.process.resident();
    return { used: total, peak, resident, clients: clients.count, clientBuffers, databases };
  }

  get redisVersion(): string {
    return this.#server.node.redisVersion;
  }

  get keyspace(): Keyspace | null {
    return this.#server.node.replica?.keyspace ?? null;
  }

  setActiveExpire(on: boolean): ErrorReply | null {
    const { replica } = this.#server.node;
    if (replica === null) return this.admin.stateError();
    replica.appender.activeExpire = on;
    return null;
  }

  allowsDebug(session: LocalSession): boolean {
    const allowed = this.#server.settings.enableDebugCommand;
    // RAFT.DEBUG EXEC is itself a test tool.
    if (this.admin.isExecuting || allowed === 'yes') return true;
    if (allowed === 'no') return false;
    // For a gateway's client this is the gateway's host, and the gateway has checked that of its client.
    const { remote } = session as Session;
    const host = this.#server.clients.get(session.id)?.socket.remote.host ?? remote?.host ?? '';
    return (
      host.startsWith('/') ||
      host.startsWith('127.') ||
      host === '::1' ||
      host.startsWith('::ffff:127.')
    );
  }

  after(milliseconds: number, done: () => void): void {
    this.#server.world.timers.after(milliseconds, done);
  }

  timeOffset(): number {
    return this.#server.time.offset;
  }

  wallClock(): number {
    return this.#server.world.clock.wall();
  }

  get databases(): number {
    return this.#server.node.replica?.keyspace.count ?? this.#server.settings.databases;
  }

  get access(): Pick<Access, 'logInLater'> {
    return this.#server.access;
  }

  get users(): LocalUsers {
    return this.#server.access;
  }

  isNodePassword(user: string, password: string): boolean {
    const { raftClusterPassword, raftClusterUser } = this.#server.settings;
    if (user !== 'default' && user !== raftClusterUser) return false;
    return raftClusterPassword !== '' && sameText(password, raftClusterPassword);
  }

  info(sections: readonly string[]): string {
    if (sections.length === 1 && sections[0]?.toLowerCase() === 'replication') {
      this.#server.demotion.roleChecked();
    }
    return infoText(this.#server, sections);
  }

  legacyRaftInfo(): string {
    return legacyRaftInfo(this.#server);
  }

  get role(): 'leader' | 'follower' | 'other' {
    const { replica } = this.#server.node;
    if (replica === null) return 'other';
    return replica.isLeader ? 'leader' : 'follower';
  }

  cluster(isSecure: boolean): ClusterFacts {
    const { node, facts } = this.#server;
    return clusterFacts(node, { healthy: facts.clusterIsHealthy, isSecure });
  }

  followers(): readonly (readonly [string, number, number])[] {
    const { replica } = this.#server.node;
    if (replica === null || !replica.isLeader) return [];
    const rows: [string, number, number][] = [];
    for (const progress of replica.raft.dataProgress()) {
      const member = replica.member(progress.id);
      if (member !== undefined) rows.push([member.host, member.port, progress.match]);
    }
    return rows;
  }

  get sourceLinkState(): string {
    return this.replication.following.linkState;
  }

  get lastApplied(): number {
    return this.#server.node.replica?.applied ?? 0;
  }

  clients(id?: number): readonly ClientFacts[] {
    return this.#server.clients.facts(id);
  }

  killClient(id: number, self: LocalSession): boolean {
    if (id === self.clientId) {
      self.closeAfterReply();
      return true;
    }
    const connection = this.#server.clients.find(id);
    connection?.close();
    return connection !== undefined;
  }

  unblockClient(id: number, how: 'timeout' | 'error'): boolean {
    const session = this.#server.clients.find(id)?.session;
    const blocked = session?.blockedOn ?? null;
    if (session === undefined || blocked === null) return false;
    if (this.copies.end(session, how)) return true;
    if (blocked.state === REPLY_FROM_ELSEWHERE) return this.#server.proxy.unblock(session, how);
    return session.host.unblock(session, how);
  }

  configGet(session: Session, patterns: readonly string[]): Parameters {
    return this.#shown(session, this.#server.config.get(patterns));
  }

  /** Who may look at parameters need not know the passwords among them. */
  #shown(session: Session, parameters: Parameters): Parameters {
    if (this.#server.access.seesSecrets(session)) return parameters;
    return parameters.map(([name, value]) =>
      value !== '' && isSensitive(name) ? [name, REDACTED] : [name, value],
    );
  }

  configSet(
    pairs: readonly (readonly [string, string])[],
    _session?: Session,
  ): ErrorReply | Postponed | null {
    return this.#server.config.set(pairs, this.#configState());
  }

  configRewrite(): ErrorReply | null {
    return rewriteConfig(this.#server);
  }

  #configState(): { initialized: boolean } {
    return { initialized: this.#server.node.state !== 'uninitialized' };
  }

  legacyConfigGet(session: Session, pattern: string): Parameters {
    return this.#shown(session, this.#server.config.legacyGet(pattern));
  }

  legacyConfigSet(name: string, value: string | null): ErrorReply | null {
    return this.#server.config.legacySet(name, value, this.#configState());
  }

  resetStatistics(): void {
    this.#server.statistics.reset(lifetimeCounters(this.#server));
  }

  shutdown(session: Session, mode: ShutdownMode, done: (reply: Reply) => void): void {
    const stop = (): void =>
      this.#server.lifecycle.shutdown.begin(mode.now ? 'now' : 'graceful', { session, done });
    const saved = (failure: string | null): void => {
      if (failure === null || mode.force) stop();
      else done(NOT_STOPPED);
    };
    const outcome = mode.save ? this.saving.save(saved) : 'nothing';
    if (outcome === 'nothing' || outcome === 'blocked') stop();
  }

  abortShutdown(): ErrorReply | null {
    return this.#server.lifecycle.shutdown.abort();
  }
}

/** Compares in a time that depends only on the lengths. */
function sameText(a: string, b: string): boolean {
  let difference = a.length ^ b.length;
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i % b.length);
  return difference === 0;
}

/** CONFIG REWRITE: writes the values chosen since start to the file this node was started with. */
function rewriteConfig({ config, world }: ViewHost): ErrorReply | null {
  const { file } = config;
  if (file === null) return new ErrorReply('ERR The server is running without a config file');
  try {
    rewriteFile(world.files, file, (old) => config.rewrite(old));
    config.rewritten();
  } catch (error) {
    return new ErrorReply(`ERR Rewriting config file: ${String(error)}`);
  }
  return null;
}
