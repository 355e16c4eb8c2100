import type { LocalNode, LoginOutcome, NamedLogin } from '../../../commands/local.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Session } from '../../session/session.ts';
import type { GatewayService, LinkedGateways } from './gateway.ts';
import type { ReplicationService } from './replication.ts';
import type { HostedWitnesses, ShardingService, SlotReadRules, SlotRules } from './sharding.ts';

/** What the server calls in its features. At most one provides each service, and any may be missing. */
export interface Services {
  readonly logins?: ExternalLogins;
  readonly cursors?: LocalNode['cursors'];
  indexMemory?(keyspace: Keyspace): IndexMemory;
  readonly replication?: ReplicationService;
  readonly sharding?: ShardingService;
  readonly slots?: SlotRules;
  readonly slotReads?: SlotReadRules;
  readonly witnesses?: HostedWitnesses;
  /** Only a gateway has this, and only a node has the next. */
  readonly gateway?: GatewayService;
  readonly gateways?: LinkedGateways;
}

/** A service outside the cluster, such as an LDAP directory, that checks the passwords of some users. */
export interface ExternalLogins {
  /** Whether the service decides about this name. */
  decides(name: string): boolean;
  /** Asks the service, and calls `done` later. `address` is the client's host. */
  logIn(
    login: NamedLogin & { address: string; session: Session; done(outcome: LoginOutcome): void },
  ): void;
  /** This node has applied a change of users, which a login may be waiting for. */
  usersChanged(): void;
}

/** The memory of the indexes that this node derives from its keys. It counts for `maxmemory`. */
export interface IndexMemory {
  /** All that is allocated, which includes the space that deletions have left. */
  readonly bytes: number;
  /** The bytes in use, and the part of them that no eviction can free. */
  readonly memory: { readonly usedBytes: number; readonly fixedBytes: number };
  /** Returns the bytes that deleting this key of database 0 would free. */
  bytesOf(key: string): number;
}
