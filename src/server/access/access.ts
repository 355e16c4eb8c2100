import { NO_NODE } from '../../base/ids.ts';
import { GONE } from '../../commands/acl/internal-users.ts';
import type { Denial } from '../../commands/acl/selector.ts';
import { DEFAULT_USER } from '../../commands/acl/stored-users.ts';
import type { User } from '../../commands/acl/user.ts';
import type { Command } from '../../commands/command.ts';
import { isPart } from '../../commands/cross-group/format.ts';
import { commandsOfPart } from '../../commands/cross-group/part-reader.ts';
import type { LocalUsers, LoginOutcome, NamedLogin } from '../../commands/local.ts';
import { isExec, refusedStep } from '../../commands/transactions/exec.ts';
import { exec } from '../../commands/transactions/multi.ts';
import { ConfigError } from '../../config/directives.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { hashOfPassword, isSameProof } from '../../world/proof.ts';
import { randomDigits } from '../../world/random-digits.ts';
import { LOADING } from '../errors.ts';
import type { Shared } from '../node/shared.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { Denials } from './denials.ts';
import { Door } from './door.ts';
import { EffectiveUsers } from './effective-users.ts';
import { whenAllKnow } from './news.ts';
import { NOBODY, revokeSessions } from './revocation.ts';
import { mirroredUsers, type UserSource } from './user-source.ts';
import { UserTable } from './user-table.ts';

const REFUSALS = {
  key: new ErrorReply('NOPERM No permissions to access a key'),
  channel: new ErrorReply('NOPERM No permissions to access a channel'),
} as const;
const DIGITS_PER_WORD = 8;
/** Milliseconds for which a follower delays a failed login, in case a change of users is on its way. */
const NEWS_DELAY = 100;
/** How long a login waits, in ms, for a node to learn who its users are. */
const USERS_PATIENCE = 10_000;
/** Milliseconds between two checks of a waiting login. */
const LOGIN_INTERVAL = 10;

/**
 * Who may do what on this node. The users are part of the dataset, so they are the same on every node; who
 * is logged in as whom, and who was refused, is known only here.
 */
export class Access implements LocalUsers {
  readonly #host: Shared;
  readonly #denials: Denials;
  readonly #door: Door;
  readonly #effective: UserSource;
  #keyspace: Keyspace | null = null;
  #version = -1;
  /** The users in effect date from before this node had applied its log, so they may be wrong. */
  #isProvisional = true;
  readonly #users: UserTable = new UserTable();

  constructor(host: Shared) {
    this.#host = host;
    this.#denials = new Denials(host.world, host.settings);
    this.#door = new Door(host.world.files, () => host.settings.dir);
    const { mirror } = host.node;
    this.#effective =
      mirror === null ? new EffectiveUsers(host, this.#door) : mirroredUsers(mirror);
    host.events.tick.add(() => this.settle());
    host.events.turnEnded.add(() => this.refresh());
  }

  /** Reads the configured users, before any port opens. Returns why the node must not start, or null. */
  load(): Error | null {
    const { logger, settings } = this.#host;
    const problems = this.#effective.readConfigured();
    const texts = problems.map((problem) => Buffer.from(problem, 'latin1').toString());
    for (const text of texts) logger.warning(text);
    if (problems.length === 0) return null;
    return new ConfigError(
      `aclfile ${settings.aclfile} cannot be used: ${texts[0]}. Correct the path or the file`,
    );
  }

  /**
   * Returns the user whose permissions limit the client, or null if nothing does. The leader checks proxied
   * commands again, because the other node may not know yet that a permission was revoked.
   */
  rights(session: Session): User | null {
    this.refresh();
    const { kind } = session.transport;
    if (session.isNode) return null;
    // A connection that is closing may be that of a deleted user.
    const isPresent = !session.closing || session.user === DEFAULT_USER;
    if (kind === 'socket' && !this.#users.isLimited && isPresent) return null;
    // Until this node serves reads, its users may be older than the sender's. The command waits anyway.
    if (kind === 'proxy' && this.#host.node.replica?.servesReads !== true) return null;
    const user = this.#users.get(session.user) ?? NOBODY;
    return user.isUnlimited ? null : user;
  }

  refuse(session: Session, command: Command, args: Args): ErrorReply | null {
    const rights = this.rights(session);
    this.#effective.propose();
    return rights === null ? null : this.#refuse(rights, session, command, args);
  }

  /** Like {@link refuse}, for a command that runs later than it arrived. The user of that time counts. */
  refuseLate({ session, user, command }: PendingReply, args: Args): ErrorReply | null {
    this.refresh();
    const rights = this.#users.get(user) ?? NOBODY;
    if (user === '' || rights.isUnlimited) return null;
    return this.#refuse(rights, session, command, args);
  }

  /** Whether the commands inside this script or transaction must be checked one by one. */
  restricts({ session, user }: Pick<PendingReply, 'session' | 'user'>): boolean {
    if (user === '') return false;
    if (user === session.user && !session.isNode) return this.rights(session) !== null;
    return this.#users.get(user)?.isUnlimited !== true;
  }

  #refuse(rights: User, session: Session, command: Command, args: Args): ErrorReply | null {
    if (this.#host.table.isInternal(command)) {
      return rights === NOBODY ? GONE : this.#refuseInternal(rights, session, command, args);
    }
    if (session.port.isPublic(command)) return null;
    const denial = rights.check(command, args) ?? this.#deniedInside(rights, session, command);
    if (denial === null) return null;
    const context = session.transaction === null ? 'toplevel' : 'multi';
    this.#denials.note({ ...denial, context, session });
    if (denial.reason !== 'command') return REFUSALS[denial.reason];
    return new ErrorReply(
      `NOPERM User ${session.user} has no permissions to run the '${denial.object}' command`,
    );
  }

  /** Checks the client's commands that an internal one carries or stands for. */
  #refuseInternal(rights: User, session: Session, command: Command, args: Args): ErrorReply | null {
    const { table } = this.#host;
    if (isExec(command.name)) {
      return refusedStep(table, args, (step, words) => this.#refuse(rights, session, step, words));
    }
    if (isPart(command.name)) {
      for (const words of commandsOfPart(table, args)) {
        const step = table.resolveInternal(words);
        const refusal = isError(step) ? step : this.#refuse(rights, session, step, words);
        if (refusal !== null) return refusal;
      }
    }
    const name = command.kind === 'write' ? command.changesUsersFor : undefined;
    const typed = name === undefined ? undefined : table.get(name);
    return typed === undefined ? null : this.#refuse(rights, session, typed, args);
  }

  /** Answers a command that has changed users, once the change holds on the other nodes too. */
  acknowledge(pending: PendingReply, reply: Reply): void {
    const { world, node } = this.#host;
    const answer = (): void => pending.session.finish(pending, reply);
    if (node.replica === null || isError(reply)) answer();
    else whenAllKnow(world, node.replica, pending.index, answer);
  }

  /** Records in ACL LOG that a script was denied this command. */
  deniedInScript(session: Session, command: Command, args: Args): void {
    const denial = this.#users.get(session.user)?.check(command, args) ?? null;
    if (denial !== null) this.#denials.note({ ...denial, context: 'lua', session });
  }

  get denialCounts(): Readonly<Denials['counts']> {
    return this.#denials.counts;
  }

  has(name: string): boolean {
    this.refresh();
    return name === DEFAULT_USER || this.#users.has(name);
  }

  find(name: string): User | undefined {
    this.refresh();
    return this.#users.get(name);
  }

  /** Rights may have been taken away since the commands of a transaction were queued. */
  #deniedInside(rights: User, { transaction }: Session, command: Command): Denial | null {
    if (command !== exec || transaction === null) return null;
    for (const queued of transaction.commands) {
      const denial = rights.check(queued.command, queued.args);
      if (denial !== null) return denial;
    }
    return null;
  }

  /** Does the periodic work on the users, and keeps {@link Door} current for the next start. */
  settle(): boolean {
    this.#effective.turn();
    return this.isOpen;
  }

  /** Puts changed users into effect, and closes the connections of deleted ones. */
  refresh(): void {
    const keyspace = this.#effective.current();
    if (keyspace === this.#keyspace && keyspace.usersVersion === this.#version) return;
    const { replica } = this.#host.node;
    // A snapshot that is being loaded has only some of the users.
    if (keyspace !== replica?.keyspace || !replica.snapshots.isLoading) this.#takeOver(keyspace);
  }

  get keyspace(): Keyspace {
    return this.#effective.current();
  }

  #takeOver(keyspace: Keyspace): void {
    const stored = this.#host.node.keyspace ?? undefined;
    // A login against provisional users proves nothing if its user turns out to be different.
    const assumed = this.#isProvisional ? this.#keyspace : null;
    // Replaying the log deletes users of the past, not those who have logged in since the start.
    const gone = assumed === null ? stored?.goneUsers : undefined;
    this.#isProvisional = stored === undefined || !this.knowsUsers;
    const changed = keyspace.changedUsers.splice(0);
    const areAllNamed =
      keyspace === this.#keyspace && keyspace.usersVersion === this.#version + changed.length;
    this.#keyspace = keyspace;
    this.#version = keyspace.usersVersion;
    this.#users.update(keyspace, this.#host.table, areAllNamed ? changed : null);
    const change = {
      users: this.#users,
      keyspace,
      gone,
      keepsLogins:
        areAllNamed && gone?.size === 0 && changed.every((name) => this.#users.has(name)),
      assumed: stored === undefined ? null : assumed,
    };
    revokeSessions(this.#host, change);
    stored?.goneUsers.clear();
    this.#host.services.logins?.usersChanged();
  }

  /** Whether a new connection is logged in as the default user without a password. */
  get isOpen(): boolean {
    const isKnown = this.#effective.learn() === 'known';
    this.refresh();
    if (this.knowsUsers && this.#host.node.mirror === null) {
      this.#door.set(this.isForAll);
      const mark = this.#host.node.replica?.store.mark;
      if (mark) mark.needsLogin = !this.#door.isOpen;
    }
    const user = this.#users.get(DEFAULT_USER) ?? NOBODY;
    const isOpen = isKnown ? user.isOn && user.needsNoPassword : this.#wasOpen;
    return isOpen && this.requirepass === '';
  }

  /** Whether no password was needed before the restart. That holds until this node has read its log. */
  get #wasOpen(): boolean {
    return this.#door.isOpen && !this.#host.node.replica?.store.mark?.needsLogin && this.isForAll;
  }

  get requirepass(): string {
    return this.#host.settings.requirepass;
  }

  /** False until this node has applied its own log, and what the cluster had when the node joined. */
  get knowsUsers(): boolean {
    return this.#effective.isComplete;
  }

  /** Whether anyone may do everything without a password. A joining node learns this before the users. */
  get isForAll(): boolean {
    this.refresh();
    const user = this.#users.get(DEFAULT_USER);
    return user === undefined || (user.isOn && user.needsNoPassword && user.isUnlimited);
  }

  /** Logs all clients out, because this node joins a cluster that requires a login. */
  close(): void {
    this.#door.set(false);
    for (const { session } of [...this.#host.clients.all()]) {
      session.authenticated = false;
      // The client that has asked this node to join still waits for the answer.
      if (session.pending === 0) this.#host.clients.kill(session.id);
    }
  }

  /** Whether this is the password of a user who may log in. */
  accepts(name: string, password: string): boolean {
    const state = this.#effective.learn();
    this.refresh();
    // A node that cannot know its users yet accepts only the default user, and only if that was open.
    const isSure = state === 'unknown' ? name === DEFAULT_USER && this.#wasOpen : state === 'known';
    return isSure && this.#isRight(name, password);
  }

  #isRight(name: string, password: string): boolean {
    const { requirepass } = this;
    const user = this.#users.get(name);
    if (user?.isOn !== true) return false;
    const hash = hashOfPassword(password);
    if (!user.needsNoPassword) return user.passwords.has(hash);
    if (name !== DEFAULT_USER || requirepass === '') return true;
    return isSameProof(hash, hashOfPassword(requirepass));
  }

  mayKnowLater(name: string): boolean {
    if (this.#isFollower || !this.knowsUsers) return true;
    return this.#host.services.logins?.decides(name) === true;
  }

  get #isFollower(): boolean {
    const { replica } = this.#host.node;
    return replica !== null && !replica.isLeader;
  }

  /** Decides a login that {@link accepts} could not. `address` is for a session without a connection. */
  logInLater(
    session: Session,
    login: NamedLogin & { readonly address?: string },
    done: (outcome: LoginOutcome) => void,
  ): void {
    const { name, password } = login;
    const { clock, timers } = this.#host.world;
    const { logins } = this.#host.services;
    const end = clock.monotonic() + USERS_PATIENCE;
    const judge = (): void => {
      const address = this.#host.clients.get(session.id)?.socket.remote.host ?? '';
      if (this.accepts(name, password)) done('accepted');
      else if (!this.knowsUsers) wait();
      else if (logins?.decides(name)) logins.logIn({ address, ...login, session, done });
      else done('refused');
    };
    const wait = (): void => {
      if (session.gone || clock.monotonic() >= end) done(LOADING);
      else if (this.#decidesAlone(name)) done('refused');
      else timers.after(LOGIN_INTERVAL, judge);
    };
    if (!this.knowsUsers) timers.after(LOGIN_INTERVAL, judge);
    else if (this.#isFollower) timers.after(NEWS_DELAY, judge);
    else judge();
  }

  /** No leader has turned up that could tell of newer passwords, so this node's log decides. */
  #decidesAlone(name: string): boolean {
    const { node, world, settings, startedAt } = this.#host;
    const hasWaited = world.clock.monotonic() >= startedAt + settings.raftElectionTimeout;
    const isLocal = settings.ldapServers === '' || this.#users.get(name)?.isOfDirectory === false;
    return hasWaited && isLocal && node.replica?.leader === NO_NODE && this.#effective.isKnown;
  }

  /** The client has a valid certificate. One for `raft.cluster-user` is as good as its password. */
  identify(session: Session, name: string): void {
    const { tlsAuthClientsUser, raftClusterUser } = this.#host.settings;
    if (tlsAuthClientsUser === 'off') return;
    this.refresh();
    const isNode = name === raftClusterUser && name !== DEFAULT_USER;
    if (!isNode && !this.#effective.isKnown) {
      // The client must not act as the default user, but stays: it may be the leader, which brings the users.
      session.authenticated = false;
      session.isUnidentified = true;
      return;
    }
    const user = this.#users.get(name);
    // Only the LDAP directory knows whether one of its users still exists.
    if (!isNode && (user?.isOn !== true || user.isOfDirectory)) return;
    session.authenticated = true;
    session.user = isNode ? DEFAULT_USER : name;
    session.isNode = isNode;
  }

  /** Whether the client may see secret parameters. It may if it is allowed to change them. */
  seesSecrets(session: Session): boolean {
    // They would pass through a gateway, which may have made up its client's user.
    if (session.remote !== null) return false;
    const args = Args.of(['config', 'set', 'requirepass', '']);
    const command = this.#host.table.resolve(args);
    return isError(command) || (this.rights(session)?.check(command, args) ?? null) === null;
  }

  /** Whether this user may run the command, without running it. */
  allows(name: string, words: readonly string[]): boolean {
    this.refresh();
    const args = Args.of(words);
    const command = this.#host.table.resolve(args);
    const user = this.#users.get(name);
    return !isError(command) && user?.isOn === true && user.check(command, args) === null;
  }

  refusedLogin(session: Session, name: string): void {
    this.#denials.note({ reason: 'auth', object: 'auth', context: 'toplevel', session, name });
  }

  hash(password: string): string {
    return hashOfPassword(password);
  }

  randomDigits(count: number): string {
    const { random } = this.#host.world;
    return randomDigits(random, Math.ceil(count / DIGITS_PER_WORD)).slice(0, count);
  }

  get openChannels(): boolean {
    return this.#host.settings.aclPubsubDefault === 'allchannels';
  }

  denials(count: number): Reply {
    return this.#denials.reply(count);
  }

  forgetDenials(): void {
    this.#denials.clear();
  }

  get hasFile(): boolean {
    return this.#host.settings.aclfile !== '';
  }

  readFile(): Args | ErrorReply | null {
    return this.hasFile ? this.#effective.loadFile() : null;
  }

  writeFile(text: string): ErrorReply | null {
    return this.#effective.saveFile(text);
  }
}
