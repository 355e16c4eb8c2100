import { changedUser, SET_USER } from '../../commands/acl/internal-users.ts';
import { DEFAULT_USER, findUser, keepUser, rulesOf } from '../../commands/acl/stored-users.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { isError } from '../../resp/reply.ts';
import { hashOfPassword } from '../../world/proof.ts';
import type { UsersHost } from './configured-users.ts';

/**
 * `requirepass` is this node's password for a default user with `nopass`. If that user has passwords
 * of its own, only they count, and CONFIG SET replaces them in the cluster.
 */
export class RequiredPassword {
  readonly #host: UsersHost;
  #value: string;
  /** The change that the cluster may still lack. */
  #command: Args | null = null;
  #isAcknowledged = false;
  #isOverridden = false;

  constructor(host: UsersHost) {
    this.#host = host;
    this.#value = host.settings.requirepass;
  }

  /** After CONFIG SET. Returns whether the value is new. `users`: those in effect, if known. */
  update(users: Keyspace | null): boolean {
    const { requirepass } = this.#host.settings;
    if (requirepass === this.#value) return false;
    this.#value = requirepass;
    const rules =
      requirepass === '' ? ['nopass'] : ['resetpass', `#${hashOfPassword(requirepass)}`];
    // A password that is this node's alone must not reach a cluster that it joins later.
    const isLocal = this.#command === null && users !== null && this.#hasNoPassword(users);
    this.#command = isLocal ? null : Args.of([SET_USER, DEFAULT_USER, ...rules]);
    this.#isAcknowledged = false;
    return true;
  }

  /** The leader has applied a command of this node. */
  acknowledged(command: Args): void {
    if (command === this.#command) this.#isAcknowledged = true;
  }

  /** The command that `stored` still lacks. */
  pending(stored: Keyspace): Args | null {
    if (this.#command === null || this.#isAcknowledged) return null;
    return this.#hasNoPassword(stored) ? null : this.#command;
  }

  #hasNoPassword(users: Keyspace): boolean {
    return findUser(users, DEFAULT_USER, this.#host.table)?.needsNoPassword === true;
  }

  /** Does to a copy of the users what the pending command will do. */
  preview(copy: Keyspace): void {
    const rules = this.pending(copy)?.rest(2).strings();
    if (rules === undefined) return;
    const user = changedUser(rulesOf(copy, DEFAULT_USER), rules, this.#host.table);
    if (!isError(user)) keepUser(copy, DEFAULT_USER, user);
  }

  /** Nothing is pending for the cluster's users, `stored`. */
  recorded(stored: Keyspace): void {
    this.#command = null;
    const user = this.#value === '' ? undefined : findUser(stored, DEFAULT_USER, this.#host.table);
    const isOverridden =
      user?.needsNoPassword === false && !user.passwords.has(hashOfPassword(this.#value));
    if (isOverridden && !this.#isOverridden) {
      this.#host.logger.warning(
        "requirepass does not log clients in: the default user's ACL passwords apply instead. " +
          'Change them with ACL SETUSER default resetpass >password',
      );
    }
    this.#isOverridden = isOverridden;
  }
}
