import type { MonotonicMs } from '../../base/ids.ts';
import type { Logger } from '../../base/logger.ts';
import type { HostPort } from '../../commands/local.ts';
import type { Config } from '../../config/config.ts';
import type { Settings } from '../../config/settings.ts';
import type { World } from '../../world/world.ts';
import type { Clients } from '../session/clients.ts';
import type { WaitReason } from '../session/wait.ts';
import type { Statistics } from '../statistics.ts';
import type { ServerEvents } from './events.ts';
import type { Node } from './node.ts';
import type { OwnCommands } from './own-commands.ts';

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

/** What the parts of a server share. Each part declares what else it needs. */
export interface Shared {
  readonly world: World;
  readonly config: Config;
  readonly settings: Settings;
  readonly logger: Logger;
  readonly events: ServerEvents;
  readonly node: Node;
  readonly time: AdvancingTime;
  readonly clients: Clients;
  /** Whoever ends a cause of waiting says so here: see `dispatch/waiting.ts`. */
  readonly waiting: { wake(reason: WaitReason): void; count(...reasons: WaitReason[]): number };
  readonly own: OwnCommands;
  readonly statistics: Statistics;
  readonly runId: string;
  readonly startedAt: MonotonicMs;
  /** By the monotonic clock. */
  now(): MonotonicMs;
  /** Replies were written, or the node has something to do: a turn must end. */
  touch(): void;
  /** The address at which this node says it can be reached. */
  address(): HostPort;
}
