import type { Reply } from '../../resp/reply.ts';
import type { HostPort, LocalSession } from '../local.ts';

export interface MigrateOptions {
  readonly keys: readonly string[];
  /** The arguments of AUTH; empty: there is no login. */
  readonly login: readonly string[];
  readonly copies: boolean;
  readonly replaces: boolean;
}

export interface MigrateRequest extends MigrateOptions {
  readonly target: HostPort;
  readonly db: number;
  /** Milliseconds that the target may be silent. */
  readonly timeout: number;
}

export interface LocalMigrations {
  toServer(session: LocalSession, request: MigrateRequest, done: (reply: Reply) => void): void;
  /** With `raft.external-sharding`: to the group that imports the slot of the keys. */
  toImporter(session: LocalSession, options: MigrateOptions, done: (reply: Reply) => void): void;
}
