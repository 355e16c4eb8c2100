import type { MonotonicMs } from '../../base/ids.ts';
import type { Logger } from '../../base/logger.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import type { Place } from '../../config/address.ts';
import type { Config } from '../../config/config.ts';
import type { Settings } from '../../config/settings.ts';
import type { ReplicaEvents } from '../../replica/replica-setup.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import type { World } from '../../world/world.ts';
import type { Clients } from '../session/clients.ts';
import type { WaitReason } from '../session/wait.ts';
import type { Statistics } from '../statistics.ts';
import type { ServerEvents } from './events.ts';
import type { Node } from './node.ts';
import type { OwnCommands } from './own-commands.ts';
import type { Services } from './services/services.ts';

/** How far `advanceTime()` has moved the time: see `owner/time-advance.ts`. */
export interface AdvancingTime {
  /** The sum of all advances that this node has applied, in milliseconds. */
  readonly offset: number;
  /** The same, with the advances that it has been told of and has yet to apply. */
  readonly target: number;
  /** They are called after the time has jumped on this node. */
  readonly listeners: Set<() => void>;
  /** Every node gets this order, and whichever leads appends the entry. Repeating it changes nothing. */
  advanceTo(offset: number): void;
}

/** The ways in which a server ends. `lifecycle.ts` implements them. */
export interface ServerEnd extends Pick<ReplicaEvents, 'removed' | 'unfit' | 'reopen'> {
  /** A shutdown has begun, so nothing new is proxied or started. */
  readonly isStopping: boolean;
  /** This node would go on as an empty server if it were removed now. */
  readonly restartsEmpty: boolean;
}

/** What any part of a server may use. A part picks from this, and declares the other parts that it needs. */
export interface Shared {
  readonly world: World;
  readonly config: Config;
  readonly settings: Settings;
  readonly logger: Logger;
  readonly table: CommandTable;
  readonly events: ServerEvents;
  readonly node: Node;
  readonly time: AdvancingTime;
  readonly clients: Clients;
  /** Whoever ends a cause of waiting says so here: see `dispatch/waiting.ts`. */
  readonly waiting: { wake(reason: WaitReason): void; count(...reasons: WaitReason[]): number };
  readonly own: OwnCommands;
  readonly statistics: Statistics;
  readonly lifecycle: ServerEnd;
  readonly services: Services;
  readonly runId: string;
  readonly startedAt: MonotonicMs;
  /** Reads the monotonic clock. */
  now(): MonotonicMs;
  /** Calls back at the end of this turn of the event loop. */
  later(callback: () => void): void;
  /** Requests the end of a turn, at which written replies and proxied commands are sent. */
  touch(): void;
  /** Returns the address at which this node says it can be reached. */
  address(): Place;
  /** Logs a line about a client. The rate is limited, so that clients cannot fill the disk. */
  complain(text: string): void;
  /** Logs what a command has thrown, and returns the error for its client. */
  onBug(command: string, error: unknown): ErrorReply;
}
