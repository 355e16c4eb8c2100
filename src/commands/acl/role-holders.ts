import type { Keyspace } from '../../keyspace/keyspace.ts';

/** With more changes that nobody has asked about, reading all users again is as good. */
const MAX_UNREAD = 1024;

/** How the stored users are read. */
export interface StoredRoles {
  names(): Iterable<string>;
  /** None for a user that does not exist. */
  rolesOf(name: string): readonly string[];
}

/** Who has each role. It is derived from the stored users when needed, and no result depends on it. */
class RoleHolders {
  /** The keyspace's `usersVersion` that this covers, together with {@link unread}. */
  version: number;
  readonly level: number;
  readonly unread: Set<string>;
  readonly #holders: Map<string, Set<string>> = new Map();
  readonly #roles: Map<string, readonly string[]> = new Map();

  constructor({ usersVersion, level }: Keyspace, names: Iterable<string>) {
    this.version = usersVersion;
    this.level = level;
    this.unread = new Set(names);
  }

  of(roles: Iterable<string>, stored: StoredRoles): string[] {
    for (const name of this.unread) this.#set(name, stored.rolesOf(name));
    this.unread.clear();
    const names = [...roles].flatMap((role) => [...(this.#holders.get(role) ?? [])]);
    return [...new Set(names)].sort();
  }

  #set(name: string, roles: readonly string[]): void {
    for (const role of this.#roles.get(name) ?? []) {
      const holders = this.#holders.get(role);
      holders?.delete(name);
      if (holders?.size === 0) this.#holders.delete(role);
    }
    if (roles.length === 0) this.#roles.delete(name);
    else this.#roles.set(name, roles);
    for (const role of roles)
      this.#holders.set(role, (this.#holders.get(role) ?? new Set<string>()).add(name));
  }
}

const indexes: WeakMap<Keyspace, RoleHolders> = new WeakMap();

/** Called after `usersVersion` has risen by one for this user. Any other rise voids the index. */
export function noteRoleChange(keyspace: Keyspace, name: string): void {
  const index = indexes.get(keyspace);
  if (index === undefined) return;
  index.version++;
  index.unread.add(name);
  if (index.unread.size > MAX_UNREAD) indexes.delete(keyspace);
}

/** The users who have any of these roles, in the order of their names. */
export function holdersOf(
  keyspace: Keyspace,
  roles: Iterable<string>,
  stored: StoredRoles,
): string[] {
  // What is read under a journal may be rolled back without notice, so it is not kept.
  const mayKeep = keyspace.programs.journal === undefined;
  const known = mayKeep ? indexes.get(keyspace) : undefined;
  const isValid = known?.version === keyspace.usersVersion && known.level === keyspace.level;
  const index = isValid ? known : new RoleHolders(keyspace, stored.names());
  if (mayKeep) indexes.set(keyspace, index);
  return index.of(roles, stored);
}
