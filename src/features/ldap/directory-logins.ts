import { directoryRoles, SET_DIRECTORY_USER } from '../../commands/acl/directory-users.ts';
import { SPACE } from '../../commands/acl/selector.ts';
import { rulesOf } from '../../commands/acl/stored-users.ts';
import type { LoginOutcome, NamedLogin } from '../../commands/local.ts';
import { parseGroupRoles } from '../../config/formats.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import type { ExternalLogins } from '../../server/node/services/services.ts';
import type { Shared } from '../../server/node/shared.ts';
import type { DirectoryAnswer } from '../../world/directory.ts';
import type { Timer } from '../../world/world.ts';

/** How many people the directory is asked about at once, and how many more wait for that. */
const MAX_QUESTIONS = 8;
const MAX_WAITING_QUESTIONS = 1000;
/** Milliseconds after a wrong login before the next one from the same address: guessing takes for ever. */
const PAUSE_AFTER_REFUSAL = 100;
/** Milliseconds for the cluster to take over what the directory says. */
const WRITE_PATIENCE = 10_000;
/** Milliseconds for which a login that this node has applied waits for the other groups. */
const SPREAD_TIMEOUT = 1000;

const TOO_MANY = new ErrorReply('ERR too many concurrent LDAP logins, try again');
const NO_ANSWER = new ErrorReply('ERR LDAP lookup failed, see the log of this node');
const NOT_WRITTEN = new ErrorReply('TIMEOUT the LDAP user was not replicated in time, try again');

type Parts = Pick<Shared, 'world' | 'settings' | 'table' | 'node' | 'own' | 'complain'>;

interface Login extends NamedLogin {
  /** Where the client is. */
  readonly address: string;
  readonly done: (outcome: LoginOutcome) => void;
}

interface Arrival {
  readonly name: string;
  readonly roles: readonly string[];
  /** The logins that wait for this write. */
  readonly logins: Login['done'][];
  /** The reply to the write has come, so the other groups have it. */
  isAcknowledged: boolean;
  isApplied: boolean;
  timer: Timer;
}

/**
 * Logs people in whom the directory knows. What they may do becomes part of the dataset, as a user without a
 * password: only the directory can let it in.
 */
export class DirectoryLogins implements ExternalLogins {
  readonly #host: Parts;
  #waiting: Login[] = [];
  #asking = 0;
  /** One question at a time for each: nobody can keep others out. */
  readonly #addresses: Set<string> = new Set();
  /** Logged in once this node has what was written, and the groups that it proxies to. */
  readonly #arrivals: Set<Arrival> = new Set();

  constructor(host: Parts) {
    this.#host = host;
  }

  get #keyspace(): Keyspace | null {
    return this.#host.node.replica?.keyspace ?? null;
  }

  decides(name: string): boolean {
    const { settings, table } = this.#host;
    const keyspace = this.#keyspace;
    if (settings.ldapServers === '' || keyspace === null) return false;
    if (name === '' || name.startsWith('(') || SPACE.test(name)) return false;
    return directoryRoles(keyspace, name, table) !== 'local';
  }

  logIn(login: Login): void {
    if (this.#waiting.length >= MAX_WAITING_QUESTIONS) {
      this.#host.world.timers.after(0, () => login.done(TOO_MANY));
      return;
    }
    this.#waiting.push(login);
    this.#next();
  }

  #next(): void {
    while (this.#asking < MAX_QUESTIONS) {
      const at = this.#waiting.findIndex(({ address }) => !this.#addresses.has(address));
      const [login] = at < 0 ? [] : this.#waiting.splice(at, 1);
      if (login === undefined) return;
      this.#ask(login);
    }
  }

  #ask(login: Login): void {
    const { world, settings } = this.#host;
    const { name, password, address } = login;
    const pairs = parseGroupRoles(settings.ldapGroupRoles) ?? [];
    const groups = [...new Set(pairs.map(({ group }) => group))];
    this.#asking++;
    this.#addresses.add(address);
    world.directory.ask(settings, { name, password, groups }, (answer) => {
      this.#asking--;
      const free = (): void => {
        this.#addresses.delete(address);
        this.#next();
      };
      if (answer.kind === 'member') free();
      else world.timers.after(PAUSE_AFTER_REFUSAL, free);
      this.#answered(login, answer, (group) =>
        pairs.filter((pair) => pair.group === group).map(({ role }) => role),
      );
      this.#next();
    });
  }

  #answered(
    login: Login,
    answer: DirectoryAnswer,
    rolesOf: (group: string) => readonly string[],
  ): void {
    const { name, done } = login;
    if (answer.kind === 'member') {
      this.#enter(login, [...new Set(answer.groups.flatMap(rolesOf))]);
      return;
    }
    this.#host.complain(`LDAP login of '${name}' failed: ${answer.reason}`);
    if (answer.kind === 'stranger') this.#forget(name);
    done(answer.kind === 'failed' || answer.kind === 'incomplete' ? NO_ANSWER : 'refused');
    if (answer.kind !== 'failed') return;
    // The others would wait as long, one after the other.
    const others = this.#waiting;
    this.#waiting = [];
    for (const other of others) other.done(NO_ANSWER);
  }

  /** Who has left the directory, or all groups, loses what was written about him, and his connections. */
  #forget(name: string): void {
    if (this.#rolesOf(name) !== null) this.#host.own.run([SET_DIRECTORY_USER, name], () => {});
  }

  #enter({ name, done }: Login, wanted: readonly string[]): void {
    const keyspace = this.#keyspace;
    const exists = (role: string): boolean =>
      keyspace !== null && rulesOf(keyspace, role) !== undefined;
    const roles = wanted.filter(exists);
    if (roles.length < wanted.length) {
      const missing = wanted.filter((role) => !exists(role)).join(', ');
      this.#host.complain(`ldap.group_roles names users that do not exist: ${missing}`);
    }
    if (roles.length === 0) {
      this.#forget(name);
      done('refused');
    } else if (this.#has(name, roles)) {
      const spreading = [...this.#arrivals].findLast((one) => one.name === name && one.isApplied);
      if (spreading === undefined) done('accepted');
      else spreading.logins.push(done);
    } else this.#write(name, roles, done);
  }

  /** The roles that were written for a user of the directory; null: there is no such user. */
  #rolesOf(name: string): ReadonlySet<string> | null {
    const keyspace = this.#keyspace;
    const found = keyspace === null ? null : directoryRoles(keyspace, name, this.#host.table);
    return found instanceof Set ? found : null;
  }

  #has(name: string, roles: readonly string[]): boolean {
    const found = this.#rolesOf(name);
    return found?.size === roles.length && roles.every((one) => found.has(one));
  }

  #write(name: string, roles: readonly string[], done: (outcome: LoginOutcome) => void): void {
    const arrival: Arrival = {
      name,
      roles,
      logins: [done],
      isAcknowledged: false,
      isApplied: false,
      timer: this.#host.world.timers.after(WRITE_PATIENCE, () =>
        this.#finish(arrival, NOT_WRITTEN),
      ),
    };
    this.#arrivals.add(arrival);
    const receive = (reply: Reply): void => {
      if (arrival.isApplied) this.#accept(arrival);
      else if (isError(reply)) this.#finish(arrival, reply);
      else arrival.isAcknowledged = true;
    };
    this.#host.own.run([SET_DIRECTORY_USER, name, ...roles], receive);
  }

  usersChanged(): void {
    for (const arrival of [...this.#arrivals]) {
      if (arrival.isApplied || !this.#has(arrival.name, arrival.roles)) continue;
      arrival.isApplied = true;
      arrival.timer.cancel();
      if (arrival.isAcknowledged) this.#accept(arrival);
      else
        arrival.timer = this.#host.world.timers.after(SPREAD_TIMEOUT, () => this.#accept(arrival));
    }
  }

  /** While the login waited, its user may have been deleted, or replaced by a local one. */
  #accept(arrival: Arrival): void {
    this.#finish(arrival, this.#rolesOf(arrival.name) === null ? 'refused' : 'accepted');
  }

  #finish(arrival: Arrival, outcome: LoginOutcome): void {
    arrival.timer.cancel();
    if (!this.#arrivals.delete(arrival)) return;
    for (const done of arrival.logins) done(outcome);
  }
}
