import { findUser, userNames } from '../../commands/acl/stored-users.ts';
import type { User } from '../../commands/acl/user.ts';
import type { CommandLookup } from '../../commands/command.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';

/** The users of a keyspace, parsed and with what their roles allow. */
export class UserTable {
  readonly #users: Map<string, User> = new Map();
  readonly #limited: Set<string> = new Set();
  /** The users who have each role. */
  readonly #holders: Map<string, Set<string>> = new Map();

  get(name: string): User | undefined {
    return this.#users.get(name);
  }

  has(name: string): boolean {
    return this.#users.has(name);
  }

  /** Whether any user may not do everything: without that, a command costs only a few comparisons. */
  get isLimited(): boolean {
    return this.#limited.size > 0;
  }

  /** Reads the `changed` users again, and those who have them as roles; null: all users. */
  update(keyspace: Keyspace, table: CommandLookup, changed: readonly string[] | null): void {
    const names = new Set(changed ?? [...this.#users.keys(), ...userNames(keyspace)]);
    for (const role of changed ?? [])
      for (const name of this.#holders.get(role) ?? []) names.add(name);
    for (const name of names) {
      this.#forget(name);
      const user = findUser(keyspace, name, table);
      if (user === undefined) continue;
      this.#users.set(name, user);
      if (!user.isUnlimited) this.#limited.add(name);
      for (const role of user.roles)
        this.#holders.set(role, (this.#holders.get(role) ?? new Set<string>()).add(name));
    }
  }

  #forget(name: string): void {
    for (const role of this.#users.get(name)?.roles ?? []) {
      const holders = this.#holders.get(role);
      holders?.delete(name);
      if (holders?.size === 0) this.#holders.delete(role);
    }
    this.#users.delete(name);
    this.#limited.delete(name);
  }
}
