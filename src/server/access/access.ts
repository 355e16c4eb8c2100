import { NO_NODE } from '../../base/ids.ts';
import type { Logger } from '../../base/logger.ts';
import { readUsers } from '../../commands/acl/acl-commands.ts';
import { AS_READER, AS_USER, FIRST_USERS, GONE } from '../../commands/acl/internal-users.ts';
import type { Denial } from '../../commands/acl/selector.ts';
import { DEFAULT_USER, findUser, hasUsers, userNames } from '../../commands/acl/stored-users.ts';
import { User } from '../../commands/acl/user.ts';
import type { Command } from '../../commands/command.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import type { LocalUsers, LoginOutcome, NamedLogin } from '../../commands/local.ts';
import { EXEC_READ, EXEC_WRITE, refusedStep } from '../../commands/transactions/exec.ts';
import { exec } from '../../commands/transactions/multi.ts';
import type { Config } from '../../config/config.ts';
import type { Settings } from '../../config/settings.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { findMember } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { hashOfPassword, isSameProof } from '../../world/proof.ts';
import { randomDigits } from '../../world/random-digits.ts';
import type { World } from '../../world/world.ts';
import { OwnSession, type OwnSessionHost } from '../dispatch/own-session.ts';
import { LOADING } from '../errors.ts';
import type { Node } from '../node/node.ts';
import type { Clients } from '../session/clients.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { ConfiguredUsers } from './configured-users.ts';
import { Denials } from './denials.ts';
import { DirectoryLogins } from './directory-logins.ts';
import { Door } from './door.ts';
import { whenAllKnow } from './news.ts';
import { readUserFile, writeUserFile } from './user-file.ts';

const REFUSALS = {
  key: new ErrorReply('NOPERM No permissions to access a key'),
  channel: new ErrorReply('NOPERM No permissions to access a channel'),
} as const;
const LIMITED_MEANWHILE = new ErrorReply(
  'NOPERM the rights of this user have changed while the command waited',
);
/** For clients whose user has just been deleted. */
const NOBODY = new User();
const DIGITS_PER_WORD = 8;
/** A follower hears of a new user, or another password, this many ms late at most, unless it is busy. */
const NEWS_DELAY = 100;
/** How long a login waits, in ms, for a node to learn who its users are. */
const USERS_PATIENCE = 10_000;
const LISTENING = ['channel', 'pattern', 'shard'] as const;

interface AccessHost extends OwnSessionHost {
  readonly config: Config;
  readonly logger: Logger;
  readonly world: World;
  readonly settings: Settings;
  readonly table: CommandTable;
  readonly clients: Clients;
  readonly node: Node;
  /** Clients of other nodes. */
  readonly relayed: ReadonlySet<Session>;
  complain(text: string): void;
}

/**
 * Who may do what on this node. The users are part of the dataset, so they are the same on every node; who
 * is logged in as whom, and who was refused, is known only here.
 */
export class Access implements LocalUsers {
  readonly #host: AccessHost;
  readonly #denials: Denials;
  readonly #door: Door;
  readonly #own: OwnSession;
  readonly #directory: DirectoryLogins;
  readonly #configured: ConfiguredUsers | null;
  #keyspace: Keyspace | null = null;
  #version = -1;
  /** It has known all its users before. */
  #informed: Replica | null = null;
  readonly #users: Map<string, User> = new Map();
  /** Whether any user may not do everything: without that, a command costs only a few comparisons. */
  #isLimited = false;

  constructor(host: AccessHost) {
    this.#host = host;
    this.#denials = new Denials(host.world, host.settings);
    this.#door = new Door(host.world.files, () => host.settings.dir);
    this.#own = new OwnSession(host, () => {});
    const { userLines } = host.config;
    this.#configured = userLines.length === 0 ? null : new ConfiguredUsers(host, this, userLines);
    this.#directory = new DirectoryLogins({
      world: host.world,
      settings: host.settings,
      table: host.table,
      get keyspace() {
        return host.node.replica?.keyspace ?? null;
      },
      complain: (text) => host.complain(text),
      newSession: (transport) => host.newSession(transport),
      dispatchOwn: (session, args, receive) => host.dispatchOwn(session, args, receive),
    });
  }

  /**
   * What the client may do; null: everything. The leader asks this again for relayed commands: the
   * other node may not know yet that a right was taken away.
   */
  rights(session: Session): User | null {
    this.refresh();
    const { kind } = session.transport;
    if (session.isNode) return null;
    // A connection that is closing may be that of a deleted user.
    const isPresent = !session.closing || session.user === DEFAULT_USER;
    if (kind === 'socket' && !this.#isLimited && isPresent) return null;
    // Until then it may know less than the other node; the command waits, and comes here again.
    if (kind === 'proxy' && this.#host.node.replica?.servesReads !== true) return null;
    const user = this.#users.get(session.user) ?? NOBODY;
    return user.isUnlimited ? null : user;
  }

  refuse(session: Session, command: Command, args: Args): ErrorReply | null {
    const rights = this.rights(session);
    return rights === null ? null : this.#refuse(rights, session, command, args);
  }

  /** The same for a command that was to be relayed, and runs here because this node leads by now. */
  refuseLate({ session, user, command }: PendingReply, args: Args): ErrorReply | null {
    this.refresh();
    const rights = this.#users.get(user) ?? NOBODY;
    if (user === '' || rights.isUnlimited) return null;
    if (command.kind !== 'local' && command.runsOthers === true && !carriesUser(command))
      return LIMITED_MEANWHILE;
    return this.#refuse(rights, session, command, args);
  }

  #refuse(rights: User, session: Session, command: Command, args: Args): ErrorReply | null {
    if (this.#host.table.isInternal(command)) {
      return rights === NOBODY ? GONE : this.#refuseInternal(rights, session, command, args);
    }
    // Where the leader is may know whoever has logged in.
    const isQuestion = session.transport.isForSentinel === true && !command.flags.includes('admin');
    if (isQuestion) return null;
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
    if (carriesUser(command)) {
      const carried = args.rest(2);
      const inner = table.resolveInternal(carried);
      return isError(inner) ? inner : this.#refuse(rights, session, inner, carried);
    }
    if (command.name === EXEC_WRITE || command.name === EXEC_READ) {
      return refusedStep(table, args, (step, words) => this.#refuse(rights, session, step, words));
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

  /** For ACL LOG. */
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

  /** Rights may have been taken away since the commands of a transaction were queued. */
  #deniedInside(rights: User, { transaction }: Session, command: Command): Denial | null {
    if (command !== exec || transaction === null) return null;
    for (const queued of transaction.commands) {
      const denial = rights.check(queued.command, queued.args);
      if (denial !== null) return denial;
    }
    return null;
  }

  /** Called periodically, so that {@link Door} knows it before the node stops. */
  settle(): boolean {
    if (this.knowsUsers) this.#configured?.offer();
    return this.isOpen;
  }

  /** Takes over changes, and ends the connections of users that are gone. */
  refresh(): void {
    const { replica } = this.#host.node;
    // A snapshot that is being loaded has only some of the users.
    if (replica?.snapshots.isLoading === true) return;
    const stored = replica?.keyspace ?? null;
    const keyspace = this.#configured?.inForce(stored, this.knowsUsers) ?? stored;
    if (keyspace === this.#keyspace && (keyspace?.usersVersion ?? -1) === this.#version) return;
    this.#takeOver(keyspace);
  }

  #takeOver(keyspace: Keyspace | null): void {
    const before = this.#keyspace;
    this.#keyspace = keyspace;
    this.#version = keyspace?.usersVersion ?? -1;
    this.#users.clear();
    this.#isLimited = false;
    if (keyspace === null) return;
    for (const name of userNames(keyspace)) {
      const user = findUser(keyspace, name, this.#host.table) ?? NOBODY;
      this.#users.set(name, user);
      if (!user.isUnlimited) this.#isLimited = true;
    }
    for (const { session } of [...this.#host.clients.all()]) {
      const user = this.#users.get(session.user);
      // A new user of the same name is somebody else. The default user is always there.
      const isGone = session.user !== DEFAULT_USER && keyspace.goneUsers.has(session.user);
      const isOther =
        !session.isNode && this.#configured?.isReplaced(session.user, before, keyspace) === true;
      const mayStay = user !== undefined && !isGone && !isOther && mayWait(user, session);
      if (!mayStay || !this.#mayListen(user, session)) this.#end(session);
    }
    for (const session of this.#host.relayed) {
      if (session.blockedOn === null || session.isNode) continue;
      if (mayWait(this.#users.get(session.user) ?? NOBODY, session)) continue;
      this.#host.node.replica?.blocked.end(session.blockedOn.index, 'error');
    }
    keyspace.goneUsers.clear();
    this.#directory.usersChanged();
  }

  /** Who has deleted himself still hears that it worked. Who waits for something hears no more. */
  #end(session: Session): void {
    if (session.blockedOn === null && session.subscriptions === null) session.closeAfterReply();
    else this.#host.clients.kill(session.id);
  }

  /** Whether the client may still subscribe to all that it has subscribed to. */
  #mayListen(user: User, { subscriptions }: Session): boolean {
    if (subscriptions === null || user.isUnlimited) return true;
    return LISTENING.every((kind) =>
      [...subscriptions[kind]].every((name) => user.opensChannel(name, kind === 'pattern')),
    );
  }

  /** The first leader of a cluster that has no users takes them from its file. */
  leadershipChanged(leads: boolean): void {
    if (leads) this.#configured?.offer();
    const keyspace = this.#host.node.replica?.keyspace;
    const mayBeFirst = leads && keyspace !== undefined && !hasUsers(keyspace);
    const text = mayBeFirst ? this.readFile() : null;
    if (text === null || text === '') return;
    const words = isError(text) ? text : readUsers(text, this, this.#host.table);
    if (isError(words))
      this.#host.logger.warning(`The users of aclfile are not there: ${words.text}`);
    else this.#own.run(Args.of([FIRST_USERS, ...words]));
  }

  /** A new connection may do something without a password. */
  get isOpen(): boolean {
    this.refresh();
    const { knowsUsers } = this;
    const user = this.#users.get(DEFAULT_USER);
    const isOpen = user === undefined || (user.isOn && user.needsNoPassword);
    // A node that starts cannot limit anybody before it knows its users.
    if (knowsUsers) this.#door.set(isOpen && user?.isUnlimited !== false);
    // Until a starting node has applied its log, it holds to what it knew before.
    return (knowsUsers ? isOpen : this.#wasOpen) && this.#host.settings.requirepass === '';
  }

  get #wasOpen(): boolean {
    return this.#door.isOpen && this.#configured?.limitsDefault !== true;
  }

  /** Not yet, if it has not read its log, or has joined and not received that of the others. */
  get knowsUsers(): boolean {
    const { replica, state } = this.#host.node;
    if (replica === null) return state !== 'loading';
    if (this.#informed === replica) return true;
    const { raft, applied, self, snapshots, store } = replica;
    const isMember = findMember(raft.configuration, self) !== undefined;
    const last = Math.max(raft.configurationIndex, store.log.recovered.lastIndex);
    if (snapshots.isLoading || !isMember || applied < last) return false;
    this.#informed = replica;
    return true;
  }

  /** Whether strangers may do everything: a node that joins must know it before it knows the users. */
  get isForAll(): boolean {
    this.refresh();
    const user = this.#users.get(DEFAULT_USER);
    return user === undefined || (user.isOn && user.needsNoPassword && user.isUnlimited);
  }

  /** This node joins others whose clients must log in, and so must those that are here already. */
  close(): void {
    this.#door.set(false);
    for (const { session } of [...this.#host.clients.all()]) {
      session.authenticated = false;
      // The one that has asked this node to join waits for the answer.
      if (session.pending === 0) this.#host.clients.kill(session.id);
    }
  }

  /** Whether this is the password of a user who may log in. */
  accepts(name: string, password: string): boolean {
    this.refresh();
    // It lets in only who can do everything without a password, too.
    const isSure = this.knowsUsers || (name === DEFAULT_USER && this.#wasOpen);
    return isSure && this.#isRight(name, password);
  }

  #isRight(name: string, password: string): boolean {
    const { requirepass } = this.#host.settings;
    const user = this.#users.get(name);
    const isDefault = name === DEFAULT_USER;
    if (user === undefined ? !isDefault : !user.isOn) return false;
    const hash = hashOfPassword(password);
    if (isDefault && requirepass !== '' && isSameProof(hash, hashOfPassword(requirepass)))
      return true;
    if (user === undefined || user.needsNoPassword) return !isDefault || this.isOpen;
    return user.passwords.has(hash);
  }

  mayKnowLater(name: string): boolean {
    return this.#isFollower || !this.knowsUsers || this.#directory.decides(name);
  }

  get #isFollower(): boolean {
    const { replica } = this.#host.node;
    return replica !== null && !replica.isLeader;
  }

  logInLater(session: Session, login: NamedLogin, done: (outcome: LoginOutcome) => void): void {
    const { name, password } = login;
    const { clock, timers } = this.#host.world;
    const end = clock.monotonic() + USERS_PATIENCE;
    const judge = (): void => {
      const address = this.#host.clients.get(session.id)?.socket.remote.host ?? '';
      if (!this.knowsUsers && clock.monotonic() < end) timers.after(NEWS_DELAY, judge);
      else if (!this.knowsUsers) done(this.#isKnownAlone(login) ? 'accepted' : LOADING);
      else if (this.accepts(name, password)) done('accepted');
      else if (this.#directory.decides(name)) this.#directory.logIn({ ...login, address, done });
      else done('refused');
    };
    if (this.#isFollower || !this.knowsUsers) timers.after(NEWS_DELAY, judge);
    else judge();
  }

  /** Without the others a node never learns what the end of its log is worth: what it knows must do. */
  #isKnownAlone({ name, password }: NamedLogin): boolean {
    const { replica } = this.#host.node;
    const isAlone = replica?.leader === NO_NODE && !replica.snapshots.isLoading;
    return isAlone && name !== DEFAULT_USER && this.#isRight(name, password);
  }

  /** The client has a valid certificate. One for `raft.cluster-user` is as good as its password. */
  identify(session: Session, name: string): void {
    const { tlsAuthClientsUser, raftClusterUser } = this.#host.settings;
    if (tlsAuthClientsUser === 'off') return;
    this.refresh();
    const isNode = name === raftClusterUser && name !== DEFAULT_USER;
    if (!isNode && !this.knowsUsers) {
      // It would stay somebody else for as long as it is connected.
      this.#host.complain(`client ${session.id} closed: this node does not know its users yet`);
      this.#host.clients.kill(session.id);
      return;
    }
    const user = this.#users.get(name);
    // Only the directory knows whether somebody of its people is still there.
    if (!isNode && (user?.isOn !== true || user.isOfDirectory)) return;
    session.authenticated = true;
    session.user = isNode ? DEFAULT_USER : name;
    session.isNode = isNode;
  }

  /** Who may change parameters may know them all. */
  seesSecrets(session: Session): boolean {
    const args = Args.of(['config', 'set', 'requirepass', '']);
    const command = this.#host.table.resolve(args);
    return isError(command) || (this.rights(session)?.check(command, args) ?? null) === null;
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

  readFile(): string | ErrorReply | null {
    return this.hasFile ? readUserFile(this.#host.world.files, this.#host.settings.aclfile) : null;
  }

  writeFile(text: string): ErrorReply | null {
    return writeUserFile(this.#host.world.files, this.#host.settings.aclfile, text);
  }
}

function carriesUser({ name }: Command): boolean {
  return name === AS_USER || name === AS_READER;
}

/** Whether a client that waits for data, perhaps for days, might still send its command. */
function mayWait(user: User, { blockedOn }: Session): boolean {
  if (blockedOn === null || blockedOn.sent === null || user.isUnlimited) return true;
  const { command, sent } = blockedOn;
  const args = new Args();
  parseCommand(sent, 0, sent.length, args);
  return user.check(command, args) === null;
}
