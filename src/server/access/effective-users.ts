import { NO_NODE } from '../../base/ids.ts';
import { copyUsers } from '../../commands/acl/stored-users.ts';
import { Keyspace } from '../../keyspace/keyspace.ts';
import { findMember } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { LOADING } from '../errors.ts';
import type { Shared } from '../node/shared.ts';
import { ConfiguredUsers, type UsersHost } from './configured-users.ts';
import type { Door } from './door.ts';
import { LogUsers } from './log-users.ts';
import { RequiredPassword } from './required-password.ts';

/**
 * The users that this node enforces. Normally these are the replicated ones. Until the log is applied
 * they are those at its end, and changes of this node's configuration hold here before they are
 * committed. Both are worked out on a copy.
 */
export class EffectiveUsers {
  readonly #host: UsersHost & Pick<Shared, 'own'>;
  readonly #door: Door;
  readonly #configured: ConfiguredUsers;
  readonly #password: RequiredPassword;
  readonly #none: Keyspace = new Keyspace(1);
  #isApplied = false;
  #reader: LogUsers | null = null;
  #ofLog: Keyspace | null = null;
  /** What {@link #current} was made from; null: it is out of date. */
  #base: Keyspace | null = null;
  #baseVersion = 0;
  #current: Keyspace = this.#none;
  /** The next change for the cluster, and the one that awaits its reply. */
  #pending: Args | null = null;
  #sent: Args | null = null;
  #mustWait = false;
  #level = 0;

  constructor(host: UsersHost & Pick<Shared, 'own'>, door: Door) {
    this.#host = host;
    this.#door = door;
    this.#configured = new ConfiguredUsers(host);
    this.#password = new RequiredPassword(host);
    host.config.onChange(() => {
      if (this.#password.update(this.isKnown ? this.current() : null)) this.#changed();
    });
  }

  /** Reads the ACL file or the `user` lines. Returns what is wrong with them. */
  readConfigured(): readonly string[] {
    const problems = this.#configured.read();
    this.#rebuild(this.#none);
    return problems;
  }

  loadFile(): Args | ErrorReply {
    this.#base = null;
    return this.#configured.load();
  }

  saveFile(text: string): ErrorReply | null {
    const isBusy = this.#pending !== null && !this.#configured.isSaved;
    if (!this.#isApplied || (isBusy && this.#sent === null)) return LOADING;
    const error = this.#configured.save(text);
    this.#changed();
    return error;
  }

  /** False until a member has applied its own log, and what the cluster had when it joined. */
  get isComplete(): boolean {
    if (this.#isApplied) return true;
    const { replica, state, isAboutToInit, commitAtJoin } = this.#host.node;
    if (commitAtJoin > 0) this.#door.keepClosedUntil(commitAtJoin);
    if (replica === null) {
      if (state === 'loading' && !isAboutToInit) return false;
      this.#configured.isNewNode = true;
      return commitAtJoin === 0;
    }
    if (replica.snapshots.isLoading) return false;
    const { raft, applied, store } = replica;
    // A leader may have replaced the end of the log by fewer entries.
    const hasOwnLog = applied >= Math.min(store.log.recovered.lastIndex, raft.last);
    if (!replica.servesReads && !(hasOwnLog && this.#coversJoin(replica, applied))) return false;
    this.#isApplied = true;
    this.#reader = null;
    this.#ofLog = null;
    this.#base = null;
    return true;
  }

  /** Whether the log up to `index` holds all that preceded this node's membership. */
  #coversJoin({ raft, self, storage }: Replica, index: number): boolean {
    // A damaged log may have lost a change of the users.
    if (raft.floor !== null || index < Math.min(storage.restoredIndex, raft.last)) return false;
    const { commitAtJoin } = this.#host.node;
    const needed = Math.max(raft.configurationIndex, commitAtJoin, this.#door.closedUntil);
    return index >= needed && findMember(raft.configuration, self) !== undefined;
  }

  /** Whether logins can be checked. */
  get isKnown(): boolean {
    return this.isComplete || this.#ofLog !== null;
  }

  /** Reads a slice of the log, if that helps to know the users. */
  learn(): 'known' | 'reading' | 'unknown' {
    if (this.isKnown) return 'known';
    const { node, table, world } = this.#host;
    const { replica } = node;
    if (replica === null || replica.snapshots.isLoading) return 'unknown';
    if (!this.#coversJoin(replica, replica.raft.last)) return 'unknown';
    this.#reader ??= new LogUsers(replica, table);
    this.#ofLog = this.#reader.read(world.clock);
    return this.#ofLog === null ? 'reading' : 'known';
  }

  /** A keyspace that holds the users. */
  current(): Keyspace {
    const { replica } = this.#host.node;
    // A snapshot that is being loaded has only some of the users.
    if (replica?.snapshots.isLoading === true) return this.#current;
    const base = (this.isComplete ? replica?.keyspace : this.#ofLog) ?? this.#none;
    if (base !== this.#base || base.usersVersion !== this.#baseVersion) this.#rebuild(base);
    return this.#current;
  }

  #rebuild(base: Keyspace): void {
    this.#base = base;
    this.#baseVersion = base.usersVersion;
    const ofSource = this.#configured.pending(base);
    this.#pending = ofSource ?? this.#password.pending(base);
    this.#current = this.#pending === null ? base : copyUsers(base);
    if (ofSource !== null) this.#configured.preview(this.#current);
    else if (this.#isApplied) this.#configured.recorded(base);
    if (this.#pending !== null) this.#password.preview(this.#current);
    else if (this.#isApplied) this.#password.recorded(base);
  }

  #changed(): void {
    this.#base = null;
    this.#mustWait = false;
    this.current();
    this.propose();
  }

  /** Sends the pending change to the leader. Called before a client's command, which may depend on it. */
  propose(): void {
    if (this.#pending === null || this.#sent !== null || this.#mustWait || !this.#isApplied) return;
    const { replica } = this.#host.node;
    if (replica === null || replica.leader === NO_NODE || replica.snapshots.isLoading) return;
    if (replica.isLeader && !replica.servesReads) return;
    this.#sent = this.#pending;
    this.#host.own.run(this.#sent, (reply) => this.#answered(reply));
  }

  #answered(reply: Reply): void {
    if (!isError(reply) && this.#sent !== null) this.#password.acknowledged(this.#sent);
    // A follower that has yet to apply the change must not repeat it with every command.
    this.#mustWait = isError(reply) || this.#sent === this.#pending;
    this.#sent = null;
    this.#base = null;
  }

  /** Periodic work: retries, and reports again once the feature level has risen. */
  turn(): void {
    const { level } = this.#host.node;
    if (level !== this.#level) this.#base = null;
    this.#level = level;
    this.#mustWait = false;
    this.current();
    this.propose();
  }
}
