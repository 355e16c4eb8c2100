import type { LocalSession } from '../../../commands/local.ts';
import type {
  LocalMigrations,
  MigrateOptions,
  MigrateRequest,
} from '../../../commands/migrate/local-migrations.ts';
import { encryptsLinks } from '../../../replica/links/peer-link.ts';
import { ErrorReply, isError } from '../../../resp/reply.ts';
import type { Session } from '../../session/session.ts';
import type { OwnCommands } from '../calls/own-commands.ts';
import { type Definitions, NO_USERS } from '../definitions/definitions.ts';
import type { ShardGroups } from '../external/shard-groups.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { GroupProxy } from '../proxy/group-proxy.ts';
import { slotRefusal } from '../slot-refusal.ts';
import { Migration } from './migration.ts';
import { Target } from './target.ts';

const MAX_MIGRATIONS = 1024;
/** Connections are kept for tools that move one key after the other: so many, for so many ms. */
const MAX_CACHED = 64;
const CACHE_TIME = 10_000;
const TOO_MANY = new ErrorReply(
  `TRYAGAIN ${MAX_MIGRATIONS} MIGRATE commands are running on this node`,
);

interface MigrationParts {
  readonly own: OwnCommands;
  readonly proxy: GroupProxy;
  readonly shardGroups: ShardGroups;
  readonly definitions: Definitions;
}

/** The MIGRATE commands of this node's clients. Their steps go to the leader like any command. */
export class Migrations implements LocalMigrations {
  readonly #host: GroupsHost;
  readonly #parts: MigrationParts;
  readonly #targets: Set<Target> = new Set();
  /** By address and login, so that nobody gets the rights of another. */
  readonly #cached: Map<string, { readonly target: Target; readonly until: number }> = new Map();

  constructor(host: GroupsHost, parts: MigrationParts) {
    this.#host = host;
    this.#parts = parts;
    host.events.closing.add(() => {
      for (const target of this.#targets) target.close();
      for (const { target } of this.#cached.values()) target.close();
    });
    host.events.tick.add(() => {
      for (const [name, { target, until }] of this.#cached) {
        if (target.isOpen && host.now() < until) continue;
        this.#cached.delete(name);
        target.close();
      }
    });
  }

  get cachedSockets(): number {
    return this.#cached.size;
  }

  #open(name: string, { target: address, timeout }: MigrateRequest): Target {
    const target = this.#cached.get(name)?.target;
    this.#cached.delete(name);
    target?.reuse(timeout);
    return target?.isOpen === true ? target : new Target(this.#host, address, timeout);
  }

  toServer(session: LocalSession, request: MigrateRequest, done: Done): void {
    const { own, shardGroups } = this.#parts;
    const refusal = shardGroups.unavailable ?? this.#refusal(session as Session, request.keys);
    if (refusal !== null) {
      done(refusal);
      return;
    }
    const { db } = session;
    const name = JSON.stringify([
      request.target,
      request.login,
      encryptsLinks(this.#host.settings),
    ]);
    const target = this.#open(name, request);
    this.#targets.add(target);
    new Migration({
      request,
      target,
      isAsking: this.#host.node.replica?.keyspace.slots !== null,
      run: (words, then) => own.run(words, db, then),
      done: (reply) => {
        this.#targets.delete(target);
        const hasRoom = this.#cached.size < MAX_CACHED && !this.#cached.has(name);
        if (isError(reply) || !target.isOpen || !hasRoom) target.close();
        else this.#cached.set(name, { target, until: this.#host.now() + CACHE_TIME });
        done(reply);
      },
    }).start();
  }

  #refusal(session: Session, keys: readonly string[]): ErrorReply | null {
    const { definitions, proxy } = this.#parts;
    const keyspace = this.#host.node.replica?.keyspace;
    if (this.#targets.size >= MAX_MIGRATIONS) return TOO_MANY;
    if (keyspace === undefined || keyspace.slots === null || keys.length === 0) return null;
    if (definitions.keepsOut(keyspace, keyspace.slots)) return NO_USERS;
    return slotRefusal(keyspace.slots, session, keys, proxy.isPlain(session));
  }

  toImporter(session: LocalSession, options: MigrateOptions, done: Done): void {
    this.#parts.shardGroups.migrate(session, options, done);
  }
}
