import { assert } from '../../base/assert.ts';
import { NO_NODE } from '../../base/ids.ts';
import type { Logger } from '../../base/logger.ts';
import { readUsers } from '../../commands/acl/acl-commands.ts';
import { FIRST_USERS, putUsers } from '../../commands/acl/internal-users.ts';
import {
  DEFAULT_USER,
  findUser,
  hasUsers,
  rulesOf,
  userNames,
} from '../../commands/acl/stored-users.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import type { LocalUsers } from '../../commands/local.ts';
import { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { isError } from '../../resp/reply.ts';
import { OwnSession, type OwnSessionHost } from '../dispatch/own-session.ts';
import type { Node } from '../node/node.ts';

interface Host extends OwnSessionHost {
  readonly logger: Logger;
  readonly table: CommandTable;
  readonly node: Node;
}

/**
 * The `user` lines of the configuration. They guard this node from its start, and become the users of
 * a cluster that has none. From then on those in the log count.
 */
export class ConfiguredUsers {
  readonly #host: Host;
  /** Names and rules, in turns. */
  readonly #words: readonly string[];
  readonly #keyspace = new Keyspace(1);
  readonly #own: OwnSession;
  #state: 'unused' | 'in force' | 'replaced' = 'unused';
  #isOffered = false;
  #isCompared = false;
  /** Whether strangers may not do everything. */
  readonly limitsDefault: boolean;

  constructor(host: Host, users: LocalUsers, lines: readonly string[]) {
    const words = readUsers(lines.join('\n'), users, host.table);
    assert(!isError(words), 'the users of the configuration were checked at launch');
    this.#host = host;
    this.#words = words;
    this.#own = new OwnSession(host, () => {
      this.#isOffered = false;
    });
    putUsers(this.#keyspace, words, host.table);
    const user = findUser(this.#keyspace, DEFAULT_USER, host.table);
    this.limitsDefault = !(user?.isOn && user.needsNoPassword && user.isUnlimited);
  }

  /**
   * A keyspace with these users, while `stored` has none; otherwise null. `isComplete`: no part of the
   * log, which may have deleted them, is still to be read.
   */
  inForce(stored: Keyspace | null, isComplete: boolean): Keyspace | null {
    if (this.#state === 'replaced') return null;
    if (stored !== null && hasUsers(stored)) this.#state = 'replaced';
    else if (isComplete) this.#state = 'in force';
    return this.#state === 'in force' ? this.#keyspace : null;
  }

  /** Whether a login that `before` has allowed proves nothing in `now`: its user is another there. */
  isReplaced(name: string, before: Keyspace | null, now: Keyspace): boolean {
    return before === this.#keyspace && rulesOf(before, name) !== rulesOf(now, name);
  }

  /** Called periodically once the log is read: gives them to the cluster, or tells that it has others. */
  offer(): void {
    const { replica } = this.#host.node;
    if (replica === null || replica.leader === NO_NODE || this.#isOffered || this.#isCompared)
      return;
    if (this.inForce(replica.keyspace, true) !== null) {
      this.#isOffered = true;
      this.#host.logger.notice(
        'If the cluster has no users yet, it gets those of this configuration',
      );
      this.#own.run(Args.of([FIRST_USERS, ...this.#words]));
      return;
    }
    this.#isCompared = true;
    for (const name of userNames(this.#keyspace)) {
      if (rulesOf(this.#keyspace, name) === rulesOf(replica.keyspace, name)) continue;
      this.#host.logger.warning(
        `The user ${name} is not as the configuration says: the users of the cluster count. Change them with ACL SETUSER`,
      );
    }
  }
}
