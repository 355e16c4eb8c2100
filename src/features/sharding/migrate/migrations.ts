import { Connection } from '../../../client/connection.ts';
import type { LocalSession } from '../../../commands/local.ts';
import type {
  LocalMigrations,
  MigrateOptions,
  MigrateRequest,
} from '../../../commands/migrate/local-migrations.ts';
import { encryptsLinks } from '../../../replica/links/peer-link.ts';
import { ErrorReply, isError } from '../../../resp/reply.ts';
import { peerSetup } from '../../../server/node/peer-setup.ts';
import type { Session } from '../../../server/session/session.ts';
import { type Definitions, NO_USERS } from '../definitions/definitions.ts';
import type { ShardGroups } from '../external/shard-groups.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { ForwardingPolicy } from '../proxy/policy.ts';
import { slotRefusal } from '../slot-refusal.ts';
import { Migration } from './migration.ts';

const MAX_MIGRATIONS = 1024;
/** Connections are kept for tools that move one key after the other: so many, for so many ms. */
const MAX_CACHED = 64;
const CACHE_TIME = 10_000;
const TOO_MANY = new ErrorReply(
  `TRYAGAIN ${MAX_MIGRATIONS} MIGRATE commands are running on this node`,
);

interface Parts {
  readonly policy: ForwardingPolicy;
  readonly shardGroups: ShardGroups;
  readonly definitions: Definitions;
}

/** The MIGRATE commands of this node's clients. Their steps go to the leader like any command. */
export class Migrations implements LocalMigrations {
  readonly #host: GroupsHost;
  readonly #parts: Parts;
  readonly #running: Set<Migration> = new Set();
  /** By address and login, so that nobody gets the rights of another. */
  readonly #cached: Map<string, { readonly target: Connection; readonly until: number }> =
    new Map();

  constructor(host: GroupsHost, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
    host.events.closing.add(() => {
      for (const { connection } of this.#running) connection?.close();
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

  toServer(session: LocalSession, request: MigrateRequest, done: Done): void {
    const { shardGroups } = this.#parts;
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
    const cached = this.#cached.get(name)?.target;
    this.#cached.delete(name);
    const migration: Migration = new Migration({
      request,
      cached,
      connect: () => this.#connect(request),
      isAsking: this.#host.node.replica?.keyspace.slots !== null,
      run: (words, then) => this.#host.own.run(words, then, { db }),
      done: (reply) => {
        const target = migration.connection;
        this.#running.delete(migration);
        const hasRoom = this.#cached.size < MAX_CACHED && !this.#cached.has(name);
        if (isError(reply) || target?.isOpen !== true || !hasRoom) target?.close();
        else this.#cached.set(name, { target, until: this.#host.now() + CACHE_TIME });
        done(reply);
      },
    });
    this.#running.add(migration);
    migration.start();
  }

  /** The target is any server, so it never gets this node's password. */
  #connect({ target, timeout }: MigrateRequest): Connection {
    const setup = { ...peerSetup(this.#host, timeout), login: [], isPlain: true };
    const connection = new Connection(setup, target);
    if (this.#host.lifecycle.isStopping) connection.close();
    return connection;
  }

  #refusal(session: Session, keys: readonly string[]): ErrorReply | null {
    const { definitions, policy } = this.#parts;
    const keyspace = this.#host.node.replica?.keyspace;
    if (this.#running.size >= MAX_MIGRATIONS) return TOO_MANY;
    if (keyspace === undefined || keyspace.slots === null || keys.length === 0) return null;
    if (definitions.keepsOut(keyspace, keyspace.slots)) return NO_USERS;
    const view = keyspace.slots;
    const slots = keys.map((key) => view.slotOf(session.db, key));
    return slotRefusal(view, session, slots, policy.isPlain(session));
  }

  toImporter(session: LocalSession, options: MigrateOptions, done: Done): void {
    this.#parts.shardGroups.migrate(session, options, done);
  }
}
