import { assert } from '../../base/assert.ts';
import { FIRST_LEVEL, NEWEST_LEVEL } from '../../base/feature-level.ts';
import { NO_NODE } from '../../base/ids.ts';
import { type FileContext, parseAclFile } from '../../commands/acl/acl-file.ts';
import { FIRST_USERS, REPLACE_USERS, SOURCE_USERS } from '../../commands/acl/internal-users.ts';
import { level5Refusal, withoutLevel5Rules } from '../../commands/acl/level-5-rules.ts';
import { hasUsers, rulesOf } from '../../commands/acl/stored-users.ts';
import { splitRules } from '../../commands/acl/user.ts';
import {
  applySource,
  hasReported,
  isReported,
  type UserSource,
} from '../../commands/acl/user-sources.ts';
import { level1Rules } from '../../commands/level-1/acl-rules.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { hashOfPassword } from '../../world/proof.ts';
import type { Shared } from '../node/shared.ts';
import { aclFilePath, readUserFile, writeUserFile } from './user-file.ts';

export type UsersHost = Pick<Shared, 'config' | 'settings' | 'logger' | 'world' | 'node' | 'table'>;

type Users = UserSource['users'];

/** This node's ACL file or `user` lines, until the cluster has recorded them. */
export class ConfiguredUsers {
  readonly #host: UsersHost;
  /** Null: there is nothing to report. */
  #users: Users | null = null;
  /** The ACL file that the start has found. */
  #path = '';
  #isCompared = false;
  /** It has reported its users without some rules. Their later report counts as an edit of the lines. */
  #owesRules = false;
  /** ACL SAVE wrote the users that are to be reported. */
  isSaved = false;
  /** This process found no log. */
  isNewNode = false;

  constructor(host: UsersHost) {
    this.#host = host;
  }

  get #context(): FileContext {
    const { table, settings } = this.#host;
    return {
      table,
      hash: hashOfPassword,
      openChannels: settings.aclPubsubDefault === 'allchannels',
    };
  }

  /** Reads the users at the start. Returns what is wrong with them. */
  read(): readonly string[] {
    const { config, settings, world } = this.#host;
    if (settings.aclfile !== '') {
      this.#path = aclFilePath(world.files, settings);
      const found = this.#readFile();
      if (Array.isArray(found)) return found;
      // A file that a failed deployment has left empty must not open the whole cluster.
      this.#users = found.size > 0 ? found : null;
    } else if (config.userLines.length > 0) {
      const { users, problems } = parseAclFile(config.userLines.join('\n'), this.#context);
      assert(problems.length === 0, 'the user lines were checked at launch');
      this.#users = users;
    }
    return [];
  }

  #readFile(): Users | string[] {
    const { world } = this.#host;
    return readUserFile(world.files, this.#path, this.#context);
  }

  /** ACL LOAD: the command that replaces the cluster's users. */
  load(): Args | ErrorReply {
    const users = this.#readFile();
    if (Array.isArray(users)) {
      return new ErrorReply(
        `ERR ${users.join('. ')}. WARNING: ACL errors detected, no change to the previously active ` +
          'ACL rules was performed',
      );
    }
    const refusal = this.#levelRefusal(users);
    if (refusal !== null) return refusal;
    // What the file held before must not be reported after this.
    if (this.#users !== null) this.#users = users;
    this.isSaved = false;
    return this.#command({ ...this.#source(users), occasion: 'load' });
  }

  /** ACL SAVE. It is reported, or the next start would take the new lines for edits. */
  save(text: string): ErrorReply | null {
    const { world } = this.#host;
    const error = writeUserFile(world.files, this.#path, text);
    if (error !== null) return error;
    this.#users = parseAclFile(text, this.#context).users;
    this.isSaved = true;
    return null;
  }

  #source(users: Users): UserSource {
    const start = this.isNewNode && !this.#owesRules ? 'join' : 'restart';
    const node = this.#host.node.replica?.self ?? NO_NODE;
    return { occasion: this.isSaved ? 'save' : start, node, users };
  }

  get #isLevel1(): boolean {
    return this.#host.node.replica?.levels.required === FIRST_LEVEL;
  }

  #levelRefusal(users: Users): ErrorReply | null {
    const level = this.#host.node.replica?.levels.required ?? NEWEST_LEVEL;
    return level5Refusal([...users.values()].flatMap(splitRules), level);
  }

  /** Leaves out the rules that the cluster cannot store yet. They are reported when its level has risen. */
  #forLevel(users: Users): Users {
    if (!this.#isLevel1 && this.#levelRefusal(users) === null) return users;
    const storable = (text: string): string => {
      const rules = withoutLevel5Rules(splitRules(text));
      return (this.#isLevel1 ? level1Rules(rules, this.#host.table) : rules).join(' ');
    };
    return new Map([...users].map(([name, text]) => [name, storable(text)]));
  }

  #command({ occasion, node, users }: UserSource): Args {
    const words = [...this.#forLevel(users)].flat();
    if (!this.#isLevel1) return Args.of([SOURCE_USERS, occasion, String(node), ...words]);
    return Args.of([occasion === 'load' ? REPLACE_USERS : FIRST_USERS, ...words]);
  }

  /** The command that `stored` still lacks. Level 1 has one only for a cluster without users. */
  pending(stored: Keyspace): Args | null {
    if (this.#users === null) return null;
    const source = this.#source(this.#forLevel(this.#users));
    const isDone = this.#isLevel1
      ? this.#users.size === 0 || hasUsers(stored)
      : isReported(stored, source);
    return isDone ? null : this.#command(source);
  }

  /** Does to a copy of the users what the pending command will do. */
  preview(copy: Keyspace): void {
    if (this.#users === null) return;
    applySource(copy, this.#source(this.#forLevel(this.#users)), this.#host.table);
  }

  /** Nothing is pending for the cluster's users, `stored`. */
  recorded(stored: Keyspace): void {
    if (!this.#isCompared) this.#compare(stored);
    this.#isCompared = true;
    if (this.#users !== null && this.#levelRefusal(this.#users) !== null) this.#owesRules = true;
    else if (!this.#isLevel1) this.#users = null;
  }

  #compare(stored: Keyspace): void {
    const { logger, settings, node } = this.#host;
    if (this.#users === null) {
      if (!hasReported(stored, node.replica?.self ?? NO_NODE)) return;
      logger.warning(
        'This node no longer has users in an aclfile or in user lines, but they stay valid. ' +
          'Remove them with ACL DELUSER',
      );
      return;
    }
    const names = [...this.#forLevel(this.#users)]
      .filter(([name, rules]) => rulesOf(stored, name) !== rules)
      .map(([name]) => name);
    const [source, remedy] =
      settings.aclfile === ''
        ? ['the user lines', 'Update the lines, or run ACL SETUSER']
        : [this.#path, 'Run ACL LOAD to apply the file, or ACL SAVE to update it'];
    if (names.length === 0) logger.notice(`The ACL users of ${source} are in effect`);
    else {
      logger.warning(
        `ACL users differ from ${source}: ${names.join(', ')}. The cluster's rules and passwords ` +
          `stay in effect. ${remedy}`,
      );
    }
  }
}
